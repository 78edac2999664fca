/**
 * One port for a plain protocol and for TLS. The first byte of a connection tells which one it is. TLS proves the
 * secret of the cluster, or shows a certificate to browsers and other clients that have no secret.
 */

import { constants } from 'node:crypto'
import { Server as HttpServer } from 'node:http'
import { createServer as createTcpServer, type Server, type Socket } from 'node:net'
import { nextTick, versions } from 'node:process'
import { createServer, DEFAULT_CIPHERS, type TLSSocket, type Server as TlsServer } from 'node:tls'
import { RepeatedWarnings } from '../access/repeated-warnings.ts'
import type { Access, Secrets } from '../access/secret.ts'
import type { Clock, Logger } from '../core/ports.ts'
import type { Certificate } from './certificate.ts'
import { HAS_KEYED_LINKS, KEYED_SUITE, NO_KEYED_LINKS } from './keyed-dial.ts'

/** The port needs these for TLS. Both may change while it listens. */
export interface TlsOptions extends Access {
  readonly certificate: Certificate | undefined
}

/** The usual suites for certificates, and one with a pre-shared key. */
const CIPHERS = HAS_KEYED_LINKS ? `${DEFAULT_CIPHERS.replace('!PSK', '-PSK')}:${KEYED_SUITE}` : DEFAULT_CIPHERS
/** The first byte of a TLS connection; no HTTP method and no Redis command begins with it. */
const HANDSHAKE = 0x16
/** Time for the first byte, unless clients may be silent, and for the handshake. */
const HANDSHAKE_TIMEOUT_MS = 15_000
const CLOCK: Clock = { wallMs: () => Date.now(), monoMs: () => performance.now() }

export class TlsPort {
  readonly #options: TlsOptions
  readonly #warnings: RepeatedWarnings
  readonly #serve: (socket: Socket) => void
  readonly #firstByteTimeoutMs: number
  /** All connections. The server does not know them before they speak its protocol. */
  readonly #sockets = new Set<Socket>()
  /** The secret that a connection has named. Only the end of its handshake proves it. */
  readonly #named = new WeakMap<object, string>()
  /** The server that must listen. */
  readonly listener: Server
  #present: { readonly server: TlsServer; readonly secrets: Secrets; readonly certificate: unknown } | undefined

  /**
   * Takes over the connections of a server, and passes them on when they speak its protocol. `mayBeSilent`: clients may
   * wait before their first byte.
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
    // An HTTP server of Bun does not hand over its connections, but takes those of another server.
    this.listener = 'bun' in versions && server instanceof HttpServer ? createTcpServer() : server
    this.listener.removeAllListeners('connection')
    this.listener.on('connection', (socket: Socket) => this.#accept(socket))
  }

  /** The id of the secret that the connection has proved. */
  secretOf(socket: Socket): string | undefined {
    // A handshake may name a secret and then continue with a certificate.
    const isKeyed = 'encrypted' in socket && (socket as TLSSocket).getCipher()?.name === KEYED_SUITE
    return isKeyed ? this.#named.get(socket) : undefined
  }

  /** Ends every connection at once. */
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
      if (head[0] === HANDSHAKE) this.#tlsServer().emit('connection', socket)
      else {
        socket.off('error', end)
        this.#serve(socket)
      }
      nextTick(() => socket.resume())
    })
  }

  /** A server that holds the present secrets and the present certificate. It listens nowhere itself. */
  #tlsServer(): TlsServer {
    const { certificate } = this.#options
    const secrets = this.#options.secrets()
    if (this.#present?.secrets === secrets && this.#present.certificate === certificate) return this.#present.server
    const server = createServer(
      {
        cert: certificate?.pem,
        key: certificate?.pem,
        ciphers: CIPHERS,
        handshakeTimeout: HANDSHAKE_TIMEOUT_MS,
        // A resumed session would not name its secret.
        secureOptions: constants.SSL_OP_NO_TICKET,
        ...(HAS_KEYED_LINKS &&
          secrets.all.length > 0 && {
            // The dialler chooses the secret that fits.
            pskIdentityHint: secrets.all.map(({ id }) => id).join(' '),
            pskCallback: (socket: TLSSocket, id: string) => {
              const secret = secrets.all.find((one) => one.id === id)
              if (secret === undefined) return null
              this.#named.set(socket, id)
              return secret.linkKey
            },
          }),
      },
      this.#serve,
    )
    server.on('tlsClientError', ({ code }: Error & { code?: string }, { remoteAddress: remote = '' }) =>
      this.#warnings.warn(
        remote,
        { code, remote },
        'Refused a TLS connection: it lacks a secret of this node, or the certificate',
      ),
    )
    this.#present = { server, secrets, certificate }
    return server
  }
}
