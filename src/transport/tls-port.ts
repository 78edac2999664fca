/**
 * Serves a plaintext protocol and TLS on one port, distinguished by the first byte of each connection. TLS either
 * authenticates both sides with the cluster's secret, or presents a certificate to browsers and other clients without
 * the secret.
 */

import { constants, randomBytes } from 'node:crypto'
import { createServer as createTcpServer, type Server, type Socket } from 'node:net'
import { createServer, DEFAULT_CIPHERS, getCiphers, type TLSSocket, type Server as TlsServer } from 'node:tls'
import { RepeatedWarnings } from '../access/repeated-warnings.ts'
import type { Access, Secrets } from '../access/secret.ts'
import type { Clock, Logger } from '../core/ports.ts'
import { nextTick } from '../platform/real-timers.ts'
import type { Certificate } from './certificate.ts'
import { HAS_KEYED_LINKS, isKeyed, NO_KEYED_LINKS, TLS12_SUITE, TLS13_PREFIX } from './keyed-tls.ts'
import { http } from './node-http.ts'

/** The secrets and the certificate. Both may change while the port is listening. */
export interface TlsOptions extends Access {
  readonly certificate: Certificate | undefined
}

/** The usual suites for certificates, and one with a pre-shared key, which FIPS mode lacks. */
const CIPHERS = getCiphers().includes(TLS12_SUITE.toLowerCase())
  ? `${DEFAULT_CIPHERS.replace('!PSK', '-PSK')}:${TLS12_SUITE}`
  : DEFAULT_CIPHERS
/** The first byte of a TLS connection; no HTTP method and no Redis command begins with it. */
const HANDSHAKE = 0x16
/** The timeout for the handshake, and also for the first byte unless `mayBeSilent` is set. */
const HANDSHAKE_TIMEOUT_MS = 15_000
const HANDSHAKE_TIMEOUT = 'ERR_TLS_HANDSHAKE_TIMEOUT'
const NO_USABLE_SUITE = 'ERR_SSL_NO_CIPHER_MATCH'
/** The fatal alert `handshake_failure`, as a TLS record. */
const HANDSHAKE_FAILURE = Uint8Array.of(21, 3, 3, 0, 2, 2, 40)
const KEY_BYTES = 32
const CLOCK: Clock = { wallMs: () => Date.now(), monoMs: () => performance.now() }

export class TlsPort {
  readonly #options: TlsOptions
  readonly #warnings: RepeatedWarnings
  readonly #serve: (socket: Socket) => void
  readonly #firstByteTimeoutMs: number
  /** All connections, including those that have not been passed to the wrapped server yet. */
  readonly #sockets = new Set<Socket>()
  /** The secret that each connection claims to have. Only a completed handshake proves the claim. */
  readonly #named = new WeakMap<object, string>()
  /** The secret that each connection has proved in its first handshake. */
  readonly #proved = new WeakMap<object, string>()
  /** The server that must listen. */
  readonly listener: Server
  #current: { readonly server: TlsServer; readonly secrets: Secrets; readonly certificate: unknown } | undefined

  /**
   * Intercepts the connections of a server, and passes each one on after detecting plaintext or completing the TLS
   * handshake. With `mayBeSilent`, there is no timeout for the first byte.
   */
  constructor(server: Server, options: TlsOptions, logger: Logger, mayBeSilent = false) {
    this.#firstByteTimeoutMs = mayBeSilent ? 0 : HANDSHAKE_TIMEOUT_MS
    this.#options = options
    this.#warnings = new RepeatedWarnings(logger, CLOCK)
    const listeners = server.listeners('connection')
    this.#serve = (socket) => {
      for (const listener of listeners) listener.call(server, socket)
    }
    if (!HAS_KEYED_LINKS && options.secrets().all.length > 0)
      logger.error({}, `${NO_KEYED_LINKS} This node accepts clients with a token, but no connections from other nodes`)
    // In Bun, the connections of an HTTP server cannot be intercepted, but it accepts connections from another server.
    this.listener = 'bun' in process.versions && server instanceof http.Server ? createTcpServer() : server
    this.listener.removeAllListeners('connection')
    this.listener.on('connection', (socket: Socket) => this.#accept(socket))
  }

  /** The id of the secret with which the connection has authenticated. */
  secretOf(socket: Socket): string | undefined {
    return this.#proved.get(socket)
  }

  /** Closes all connections immediately. */
  endConnections(): void {
    for (const socket of this.#sockets) socket.destroy()
  }

  #accept(socket: Socket): void {
    const end = (): void => void socket.destroy()
    this.#sockets.add(socket)
    socket.once('close', () => this.#sockets.delete(socket))
    socket.on('error', end)
    socket.on('end', end)
    socket.setTimeout(this.#firstByteTimeoutMs, end)
    socket.once('data', (head: Buffer) => {
      socket.setTimeout(0)
      socket.off('timeout', end)
      socket.off('end', end)
      socket.pause()
      socket.unshift(head)
      if (head[0] === HANDSHAKE) this.#shakeHands(socket)
      else {
        socket.off('error', end)
        this.#serve(socket)
      }
      nextTick(() => socket.resume())
    })
  }

  #shakeHands(socket: Socket): void {
    try {
      this.#tlsServer().emit('connection', socket)
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException
      if (code !== NO_USABLE_SUITE) throw error
      const { remoteAddress: remote = '' } = socket
      this.#warnings.warn(remote, { code, remote }, handshakeFailureOf(code))
      socket.end(HANDSHAKE_FAILURE, () => socket.destroy())
    }
  }

  /** Decides once, because during a renegotiation a socket reports a suite and a secret that nobody has proved yet. */
  #secured(socket: TLSSocket): void {
    // A handshake may name a secret and then continue with a certificate.
    const id = isKeyed(socket) ? this.#named.get(socket) : undefined
    if (id !== undefined) this.#proved.set(socket, id)
    this.#serve(socket)
  }

  #keyFor(socket: TLSSocket, identity: string, secrets: Secrets): Buffer | null {
    const isTls13 = identity.startsWith(TLS13_PREFIX)
    const id = isTls13 ? identity.slice(TLS13_PREFIX.length) : identity
    const secret = secrets.all.find((one) => one.id === id)
    // Without a key, TLS 1.3 would continue with the certificate. A wrong key tells the dialler to try its next secret.
    if (secret === undefined) return isTls13 ? randomBytes(KEY_BYTES) : null
    this.#named.set(socket, id)
    return isTls13 ? secret.tls13LinkKey : secret.linkKey
  }

  /** Returns a TLS server for the current secrets and certificate. It only performs handshakes, and does not listen. */
  #tlsServer(): TlsServer {
    const { certificate } = this.#options
    const secrets = this.#options.secrets()
    if (this.#current?.secrets === secrets && this.#current.certificate === certificate) return this.#current.server
    const server = createServer(
      {
        cert: certificate?.pem,
        key: certificate?.pem,
        ciphers: CIPHERS,
        handshakeTimeout: HANDSHAKE_TIMEOUT_MS,
        // A resumed session would not name its secret, and a connection never changes what it has proved.
        secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
        ...(HAS_KEYED_LINKS &&
          secrets.all.length > 0 && {
            // The hint lets the dialler choose a secret that both sides have.
            pskIdentityHint: secrets.all.map(({ id }) => id).join(' '),
            pskCallback: (socket: TLSSocket, identity: string) => this.#keyFor(socket, identity, secrets),
          }),
      },
      (socket) => this.#secured(socket),
    )
    server.on('tlsClientError', ({ code }: Error & { code?: string }, socket) => {
      const { remoteAddress: remote = '' } = socket
      this.#warnings.warn(remote, { code, remote }, handshakeFailureOf(code))
      // Node.js only reports the timeout, and leaves the connection open.
      if (code === HANDSHAKE_TIMEOUT) socket.destroy()
    })
    this.#current = { server, secrets, certificate }
    return server
  }
}

function handshakeFailureOf(code: string | undefined): string {
  if (code === HANDSHAKE_TIMEOUT) return 'Refused a TLS connection: its handshake took too long'
  const isLost = code === 'ECONNRESET' || code === 'EPIPE'
  if (isLost) return 'A TLS connection was closed or reset by the other side during its handshake'
  if (code === 'ERR_SSL_UNSUPPORTED_PROTOCOL')
    return 'Refused a TLS connection: the TLS policy of this node excludes its version. For a secret, 0.9.0 needs TLS 1.2, and later releases retry with TLS 1.3'
  if (code === NO_USABLE_SUITE)
    return 'Refused a TLS connection: the TLS policy of this node excludes pre-shared keys; check --tls-cipher-list'
  if (code === 'ERR_SSL_NO_SHARED_CIPHER')
    return 'Refused a TLS connection: it expects a secret or a certificate that this node lacks, or a TLS policy excludes pre-shared keys'
  return 'Refused a TLS connection: it lacks a secret of this node, or the certificate'
}
