/**
 * Dials with TLS-PSK, using a key that both sides derive from the cluster's secret. This authenticates both sides and
 * encrypts the link without a certificate. The dialler allows only one TLS 1.2 cipher suite, because with TLS 1.3 it
 * would also accept a server that has a certificate but not the secret.
 */

import { connect as connectTcp, type Socket, type TcpNetConnectOpts } from 'node:net'
import { connect as connectTls, getCiphers } from 'node:tls'
import type { ClientOptions } from 'ws'
import type { Secret, Secrets } from '../access/secret.ts'
import { FOREIGN_TLS, OTHER_SECRET, PLAIN_ANSWER } from '../core/membership/dial-reasons.ts'
import { REFUSED } from '../core/ports.ts'
import { NO_TLS } from './close-reasons.ts'
import type { DialDeadline } from './dial-deadline.ts'
import { isHandshakeError } from './failure-causes.ts'

export const KEYED_SUITE = 'ECDHE-PSK-CHACHA20-POLY1305'
/** Deno lacks all suites with a pre-shared key. */
export const HAS_KEYED_LINKS: boolean = getCiphers().includes(KEYED_SUITE.toLowerCase())
export const NO_KEYED_LINKS: string = `${'deno' in process.versions ? 'Deno' : 'This build of Node.js'} cannot authenticate with a secret on ws:// links (TLS-PSK).`
const USE_TOKEN = 'Pass `token`, which `hearsay token` makes, in place of `secret`'

type Connect = NonNullable<ClientOptions['createConnection']>

/** One dial to a node whose address begins with `ws:`. */
export class KeyedDial {
  readonly #secrets: Secrets
  readonly #place: TcpNetConnectOpts
  readonly #deadline: DialDeadline
  #socket: Socket | undefined
  /** The shared secret; `undefined` if the link is unencrypted. */
  #used: Secret | undefined

  constructor(secrets: Secrets, place: TcpNetConnectOpts, deadline: DialDeadline) {
    this.#deadline = deadline
    this.#place = place
    this.#secrets = secrets
  }

  get secretId(): string | undefined {
    return this.#used?.id
  }

  /** Aborts a handshake that is still in progress. */
  cancel(): void {
    this.#socket?.destroy()
  }

  /**
   * Creates the connection for the upgrade request. Falls back to plain TCP only if links without a secret are allowed.
   */
  readonly connect: Connect = ((_: unknown, done: (error: Error | undefined, socket?: Socket) => void) => {
    const secrets = this.#secrets
    const place = this.#place
    if (!HAS_KEYED_LINKS) {
      if (secrets.acceptsNone) done(undefined, connectTcp(place))
      else done(new Error(`${REFUSED}${NO_KEYED_LINKS} ${USE_TOKEN}`))
      return
    }
    let isReached = false
    let isNode = false
    const socket = connectTls({
      ...place,
      ciphers: KEYED_SUITE,
      minVersion: 'TLSv1.2',
      maxVersion: 'TLSv1.2',
      // There is no certificate, and so no host name to verify.
      checkServerIdentity: () => undefined,
      pskCallback: (hint) => {
        isNode = true
        this.#deadline.progressed()
        // Follows the node's order of preference, because its last secret is the next one to be removed.
        for (const known of (hint ?? '').split(' ')) this.#used ??= secrets.all.find(({ id }) => id === known)
        return this.#used === undefined ? null : { psk: this.#used.linkKey, identity: this.#used.id }
      },
    })
    this.#deadline.watchSocket(socket)
    this.#socket = socket
    const failed = (error: Error & { code?: string }): void => {
      this.#used = undefined
      if (isReached && secrets.acceptsNone) {
        this.#socket = connectTcp(place)
        done(undefined, this.#socket)
      } else done(isReached && isHandshakeError(error.code) ? new Error(REFUSED + refusalOf(error, isNode)) : error)
    }
    socket.once('connect', () => {
      isReached = true
    })
    socket.once('error', failed)
    socket.once('secureConnect', () => {
      socket.off('error', failed)
      done(undefined, socket)
    })
  }) as unknown as Connect
}

/** `isNode`: the other side has offered pre-shared keys. */
function refusalOf({ message }: Error, isNode: boolean): string {
  if (isNode) return OTHER_SECRET
  return NO_TLS.test(message) ? PLAIN_ANSWER : FOREIGN_TLS
}
