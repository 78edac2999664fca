/**
 * Authenticates and authorizes a client, by its token or else by the secret of its link, unless the node is open to all. The
 * session repeats the check periodically, since tokens expire, names are revoked, and the secrets of the node change.
 */

import { issueToken } from '../access/delegation.ts'
import { type PageRule, refusalOfPage } from '../access/pages.ts'
import { isRevoked, revokedUntil } from '../access/revocation.ts'
import { AGREED_READ, ALL_RIGHTS, NO_RIGHTS, notAllowed, type Rights } from '../access/rights.ts'
import { accepts } from '../access/secret.ts'
import { checkToken, isSignedInPlaceOfSecret, shortNameOf, type Token } from '../access/token.ts'
import { HearsayError } from '../core/errors.ts'
import type { Clock, Link, Logger } from '../core/ports.ts'
import type { HostApi } from '../host/host-api.ts'
import type { Request } from '../wire/client/messages.ts'
import { REQUESTS } from '../wire/client/requests.ts'
import { allows } from './request-rights.ts'

/** The maximum delay of a timer. `leftMs` may be longer. */
export const TIMER_MS_MAX: number = 2 ** 31 - 1
/** How far a client without `admin` may move the clock of the node ahead of its machine's, in ms. */
const AHEAD_MS_MAX = 1_000
/** The calls that send these variants of a request. */
const CALL_NAMES: Partial<Record<Request['kind'], string>> = { watchChanges: 'watch', typedScan: 'scan' }
const TOKEN_BESIDE_SECRET = '; to use the rights of the secret, omit the token (HEARSAY_TOKEN)'

interface SessionAccessOptions {
  readonly api: HostApi
  readonly link: Pick<Link, 'remote' | 'secretId' | 'page'>
  readonly clock: Pick<Clock, 'wallMs'>
  readonly logger: Logger
  readonly pageRule: PageRule
  /** Authenticates the client again, and ends its session if that fails. */
  readonly changed: () => void
}

export class SessionAccess {
  readonly #options: SessionAccessOptions
  #text: string | undefined
  #token: Token | undefined
  #rights: Rights = NO_RIGHTS
  /**
   * A prefix for the client's idempotency keys, which keeps clients with different tokens from using each other's keys.
   */
  namespace = ''
  /** The node had not read all revocations when it admitted the client. */
  #isEarly = false
  #isClosed = false
  readonly #unsubscribe: (() => void) | undefined
  /** The number of changes of the revocations at the latest check. */
  #revocationChanges = 0

  constructor(options: SessionAccessOptions) {
    this.#options = options
    this.#unsubscribe = options.api.access.subscribe?.(options.changed)
  }

  /** Returns the reason if the client may not use this node. `text`: its token, if it has one. */
  admit(text: string | undefined): string | undefined {
    const { api, clock, link, logger } = this.#options
    const secrets = api.access.secrets()
    this.#text = text
    this.#token = undefined
    this.#rights = NO_RIGHTS
    this.namespace = ''
    this.#isEarly = api.notReady !== undefined
    this.#revocationChanges = api.revocations.changes
    const hasSecret = this.#hasSecret()
    // A token does not save a link whose secret has been removed, because that secret may have leaked.
    const hasLostSecret = link.secretId !== undefined && !hasSecret
    const standsInForSecret = hasSecret && text !== undefined && isSignedInPlaceOfSecret(text)
    const usesToken = text !== undefined && secrets.all.length > 0 && !standsInForSecret
    if (!usesToken || hasLostSecret) {
      const refusal = this.#refusalWithoutToken()
      if (refusal === undefined) this.#rights = ALL_RIGHTS
      return refusal
    }
    const checked = checkToken(text, api.cluster, secrets, clock.wallMs())
    const reason = 'refused' in checked ? checked.refused : this.#refusalOf(checked.token)
    if (reason !== undefined || 'refused' in checked) {
      logger.debug({ client: link.remote, reason }, 'Refused a token')
      return `the token is not valid here: ${reason}${this.#advice}`
    }
    this.#token = checked.token
    this.#rights = checked.token
    // The namespace must be equal on all nodes with a secret, even while `none` is listed, because a client may retry a
    // write on any of them. On a link with the secret it stays empty, as on nodes of 0.9.0.
    if (!hasSecret) this.namespace = `${shortNameOf(checked.token)}:`
    if (!this.#isClosed) api.revocations.listeners.add(this.#options.changed)
    return undefined
  }

  /** Like `admit`, with the token of the hello. */
  admitAgain(): string | undefined {
    return this.admit(this.#text)
  }

  /** Time until the token expires, in ms. */
  get leftMs(): number {
    return this.#token === undefined
      ? Number.POSITIVE_INFINITY
      : this.#token.expiresAt * 1_000 - this.#options.clock.wallMs()
  }

  /** `ERR_NOT_READY` while the node cannot tell whether the client's token is revoked. Every port must ask. */
  get notReady(): HearsayError | undefined {
    const { api } = this.#options
    if (this.#token === undefined || !api.revocations.areAwaited) return undefined
    return api.notReady ?? new HearsayError('ERR_NOT_READY', 'the node is still learning which tokens are revoked')
  }

  get tokenName(): string | undefined {
    return this.#rights.name
  }

  /** The current rights of the client. */
  get rights(): Rights {
    if (this.#rights === ALL_RIGHTS) return this.#rights
    // After a pause of this process, requests arrive before timers fire.
    const isOver = this.leftMs <= 0 || (this.#isEarly && this.#options.api.notReady === undefined)
    const mayBeRevoked = this.#revocationChanges !== this.#options.api.revocations.changes
    if (isOver || mayBeRevoked) this.#options.changed()
    return this.#rights
  }

  /** Throws `ERR_NOT_ALLOWED` or `ERR_NOT_READY`. */
  check(request: Request): void {
    // The fast path, for nearly every request.
    if (this.#rights === ALL_RIGHTS) return
    const { notReady } = this
    const { right, isAnsweredAlways } = REQUESTS[request.kind]
    const isHousekeeping = right === 'none' && isAnsweredAlways
    if (notReady !== undefined && !isHousekeeping) throw notReady
    if (allows(this.rights, request)) return
    if (request.kind === 'getAgreed') throw notAllowed(AGREED_READ + this.#advice)
    throw notAllowed(`this request: ${CALL_NAMES[request.kind] ?? request.kind}${this.#advice}`)
  }

  /** How far the client may advance the node's clock; `undefined` selects the host's default. */
  get aheadMsMax(): number | undefined {
    return this.#rights.admin ? undefined : AHEAD_MS_MAX
  }

  /** Issues a token. The client must have authenticated with a token or the secret. */
  issue(wish: string): string {
    const { api, clock } = this.#options
    if (this.#token === undefined && !this.#hasSecret())
      throw new HearsayError('ERR_NOT_ALLOWED', 'issuing a token requires a client with a secret or a token')
    return issueToken(wish, this.#token, {
      cluster: api.cluster,
      secrets: api.access.secrets(),
      nowMs: clock.wallMs(),
      revokedUntil: (name) => revokedUntil(name, api.revocations.read),
    })
  }

  close(): void {
    this.#unsubscribe?.()
    this.#isClosed = true
    this.#options.api.revocations.listeners.delete(this.#options.changed)
  }

  /** Ends the message of a refusal that the token has caused. */
  get #advice(): string {
    return this.#hasSecret() ? TOKEN_BESIDE_SECRET : ''
  }

  #hasSecret(): boolean {
    const { api, link } = this.#options
    return link.secretId !== undefined && accepts(api.access.secrets(), link.secretId)
  }

  #refusalWithoutToken(): string | undefined {
    const { api, link, pageRule } = this.#options
    if (this.#hasSecret()) return undefined
    if (!accepts(api.access.secrets(), link.secretId)) return 'this node needs a secret or a token'
    return link.page && refusalOfPage(link.page, pageRule)
  }

  #refusalOf(token: Token): string | undefined {
    if (token.peer) return 'it is for nodes'
    return isRevoked(token, this.#options.api.revocations.read) ? 'it is revoked' : undefined
  }
}
