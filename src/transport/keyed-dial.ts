/**
 * Dials with TLS-PSK, using a key that both sides derive from the cluster's secret. This authenticates both sides and
 * encrypts the link without a certificate. A dial is a series of attempts, each on a new connection:
 *
 * 1. TLS 1.2, which every node accepts unless its TLS policy forbids it. The node lists its secrets in the handshake.
 * 2. TLS 1.3, once for each secret, because it has no such list.
 * 3. Plain TCP, if links without a secret are allowed.
 */

import { connect as connectTcp, type LookupFunction, type Socket, type TcpNetConnectOpts } from 'node:net'
import tls, { type ConnectionOptions } from 'node:tls'
import type { Secret, Secrets } from '../access/secret.ts'
import {
  FOREIGN_TLS,
  NODE_TLS_POLICY,
  OTHER_SECRET,
  OWN_TLS_POLICY,
  PLAIN_ANSWER,
} from '../core/membership/dial-reasons.ts'
import { REFUSED } from '../core/ports.ts'
import { nextTick } from '../platform/real-timers.ts'
import { NO_TLS } from './close-reasons.ts'
import type { DialDeadline } from './dial-deadline.ts'
import { isTlsError } from './failure-causes.ts'
import { HAS_KEYED_LINKS, isKeyed, NO_KEYED_LINKS, TLS12_SUITE, TLS13_PREFIX, TLS13_SUITES } from './keyed-tls.ts'

const USE_TOKEN = 'Pass `token`, which `hearsay token` makes, in place of `secret`'

/** What OpenSSL reports when its own configuration leaves nothing to offer. */
const NOTHING_TO_OFFER = /no.(cipher.match|(ciphers|protocols).available)/i
const REFUSED_VERSION = /alert.protocol.version/i
/** The alerts with which OpenSSL rejects a wrong key in TLS 1.3. */
const WRONG_KEY = /alert.(decrypt.error|illegal.parameter)/i

type Attempt =
  { readonly kind: 'tls12' } | { readonly kind: 'tls13'; readonly secret: Secret } | { readonly kind: 'plain' }

/** One dial to a node whose address begins with `ws:`. */
export class KeyedDial {
  readonly #secrets: Secrets
  readonly #place: TcpNetConnectOpts
  readonly #deadline: DialDeadline
  /** The first one is in progress. */
  #attempts: readonly Attempt[]
  #socket: Socket | undefined
  #progress: 'connecting' | 'connected' | 'hinted' | 'authenticated' = 'connecting'
  /** The secret of the current attempt. Only a completed handshake proves that the node has it. */
  #offered: Secret | undefined
  #refusal: string | undefined

  /** Throws if no attempt is possible. */
  constructor(secrets: Secrets, place: TcpNetConnectOpts & { lookup: LookupFunction }, deadline: DialDeadline) {
    this.#deadline = deadline
    this.#place = { ...place, lookup: lookUpOnce(place.lookup) }
    this.#secrets = secrets
    this.#attempts = attemptsFor(secrets)
    if (this.#attempts.length === 0)
      throw new Error(REFUSED + (HAS_KEYED_LINKS ? OWN_TLS_POLICY : `${NO_KEYED_LINKS} ${USE_TOKEN}`))
    if (HAS_KEYED_LINKS && this.#attempts[0]?.kind !== 'tls12') this.#refusal = OWN_TLS_POLICY
  }

  /** Why the handshakes have failed; `undefined` if the error of the last attempt says it better. */
  get refusal(): string | undefined {
    return this.#refusal
  }

  /** Creates the connection of the current attempt. */
  readonly connect = (): Socket => {
    const [attempt] = this.#attempts
    this.#progress = 'connecting'
    this.#offered = undefined
    if (attempt?.kind === 'plain') {
      this.#socket = connectTcp(this.#place)
      return this.#socket
    }
    const options = attempt?.kind === 'tls13' ? this.#tls13Options(attempt.secret) : this.#tls12Options()
    const socket = tls.connect({ ...this.#place, ...options })
    socket.once('connect', () => {
      if (this.#progress === 'connecting') this.#progress = 'connected'
    })
    // Libraries that intercept sockets emit `secureConnect` before the handshake has begun.
    socket.once('secure', () => {
      if (isKeyed(socket)) this.#progress = 'authenticated'
    })
    this.#socket = socket
    return socket
  }

  /**
   * Examines the socket that is about to carry the link. Returns the secret with which it has authenticated, `plain`
   * after a permitted fallback, or `undefined` if the link must not be used.
   */
  resultOn(socket: Socket): Secret | 'plain' | undefined {
    if (socket !== this.#socket) return undefined
    if (this.#attempts[0]?.kind === 'plain') return 'plain'
    return isKeyed(socket) ? this.#offered : undefined
  }

  /** Ends the current attempt. Returns whether another one follows. */
  fail(error: Error): boolean {
    const [attempt, ...later] = this.#attempts
    const isOwnFault = NOTHING_TO_OFFER.test(error.message)
    const isInHandshake = isOwnFault || this.#progress === 'connected' || this.#progress === 'hinted'
    if (attempt?.kind === 'plain' || !isInHandshake) {
      this.#refusal = undefined
      return false
    }
    const refusal = isOwnFault ? OWN_TLS_POLICY : this.#refusalOf(error)
    const isConclusive = refusal === OTHER_SECRET || refusal === PLAIN_ANSWER
    // A failure of TLS 1.3 rarely says more than the reason why TLS 1.2 was not used.
    const keepsRefusal = refusal !== undefined && !isConclusive && this.#refusal !== undefined
    if (!keepsRefusal) this.#refusal = refusal
    const mayTls13Succeed =
      attempt?.kind === 'tls13' ? refusal === OTHER_SECRET : refusal !== undefined && !isConclusive
    this.#attempts = later.filter(({ kind }) => mayTls13Succeed || kind === 'plain')
    return this.#attempts.length > 0
  }

  #refusalOf(error: Error): string | undefined {
    if (!isTlsError(error)) return undefined
    if (NO_TLS.test(error.message)) return PLAIN_ANSWER
    if (this.#attempts[0]?.kind === 'tls13') return WRONG_KEY.test(error.message) ? OTHER_SECRET : FOREIGN_TLS
    if (this.#progress === 'hinted') return OTHER_SECRET
    return REFUSED_VERSION.test(error.message) ? NODE_TLS_POLICY : FOREIGN_TLS
  }

  #tls12Options(): ConnectionOptions {
    return {
      ciphers: TLS12_SUITE,
      minVersion: 'TLSv1.2',
      maxVersion: 'TLSv1.2',
      // There is no certificate, and so no host name to verify.
      checkServerIdentity: () => undefined,
      pskCallback: (hint) => {
        this.#progress = 'hinted'
        this.#deadline.progressed()
        // Follows the node's order of preference, because its last secret is the next one to be removed.
        for (const known of (hint ?? '').split(' ')) this.#offered ??= this.#secrets.all.find(({ id }) => id === known)
        // If this side gave up instead, the node would not learn why.
        this.#offered ??= this.#secrets.all[0]
        return this.#offered === undefined ? null : { psk: this.#offered.linkKey, identity: this.#offered.id }
      },
    }
  }

  #tls13Options(secret: Secret): ConnectionOptions {
    this.#offered = secret
    return {
      ciphers: TLS13_SUITES.join(':'),
      minVersion: 'TLSv1.3',
      maxVersion: 'TLSv1.3',
      // Also under NODE_TLS_REJECT_UNAUTHORIZED=0, a certificate must end this attempt.
      rejectUnauthorized: true,
      // Node.js calls this only if the server has ignored the key, and has shown a valid certificate instead.
      checkServerIdentity: () => Object.assign(new Error(FOREIGN_TLS), { code: 'CERT_REJECTED' }),
      pskCallback: () => ({ psk: secret.tls13LinkKey, identity: TLS13_PREFIX + secret.id }),
    }
  }
}

/** Omits the versions of TLS that the operator has excluded. An application may change them at any time. */
function attemptsFor({ all, acceptsNone }: Secrets): Attempt[] {
  const allows = (version: string): boolean =>
    HAS_KEYED_LINKS && tls.DEFAULT_MIN_VERSION <= version && version <= tls.DEFAULT_MAX_VERSION
  const attempts: Attempt[] = []
  if (allows('TLSv1.2')) attempts.push({ kind: 'tls12' })
  if (allows('TLSv1.3')) for (const secret of all) attempts.push({ kind: 'tls13', secret })
  if (acceptsNone) attempts.push({ kind: 'plain' })
  return attempts
}

/** Keeps all attempts at one machine, although each lookup of a name rotates its addresses. */
function lookUpOnce(lookup: LookupFunction): LookupFunction {
  let answer: Parameters<Parameters<LookupFunction>[2]> | undefined
  return (name, options, done) => {
    const known = answer
    if (known !== undefined) return nextTick(() => done(...known))
    lookup(name, options, (...found) => {
      answer = found
      done(...found)
    })
  }
}
