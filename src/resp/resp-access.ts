/**
 * Decides whether a Redis client may use the node, and for how long. Clients log in with a token, so the secret is
 * never sent.
 */

import { LOCAL_PAGES } from '../access/pages.ts'
import type { Rights } from '../access/rights.ts'
import type { HearsayError } from '../core/errors.ts'
import { SessionAccess, TIMER_MS_MAX } from '../server/session-access.ts'
import type { RespShared } from './resp-shared.ts'

export class RespAccess {
  readonly #access: SessionAccess
  readonly #shared: RespShared
  readonly #ended: () => void
  #cancelTimer: () => void = () => {}
  isAdmitted = false

  /** `ended` is called when the client loses its access. */
  constructor(shared: RespShared, remote: string, ended: () => void) {
    this.#shared = shared
    this.#ended = ended
    // The client cannot be a web page, because the parser closes connections that begin like HTTP.
    const link = { remote, secretId: undefined, page: undefined }
    this.#access = new SessionAccess({ ...shared, link, pageRule: LOCAL_PAGES, changed: () => this.#checkAgain() })
    this.logIn(undefined)
  }

  /** Whether the node has no secret, so that every client has all rights. */
  get isOpen(): boolean {
    return this.#shared.api.access.secrets().all.length === 0
  }

  get rights(): Rights {
    return this.#access.rights
  }

  /** Set while the node cannot tell whether the client's token is revoked. */
  get notReady(): HearsayError | undefined {
    return this.#access.notReady
  }

  /** Whether the client may see other clients and the size of the store. */
  get seesStatus(): boolean {
    const { status, admin } = this.rights
    return (status || admin) && this.notReady === undefined
  }

  /** Returns whether the client may use the node. */
  logIn(token: string | undefined): boolean {
    this.isAdmitted = this.#access.admit(token) === undefined
    this.#setTimer()
    return this.isAdmitted
  }

  close(): void {
    this.isAdmitted = false
    this.#setTimer()
    this.#access.close()
  }

  /**
   * Checks the token again when it expires. This needs a timer, because a subscriber may never send another command.
   */
  #setTimer(): void {
    this.#cancelTimer()
    const { leftMs } = this.#access
    if (!this.isAdmitted || leftMs === Number.POSITIVE_INFINITY) return
    const ms = Math.min(Math.max(1, leftMs), TIMER_MS_MAX)
    this.#cancelTimer = this.#shared.timers.after(ms, () => this.#checkAgain())
  }

  #checkAgain(): void {
    if (!this.isAdmitted) return
    this.isAdmitted = this.#access.admitAgain() === undefined
    this.#setTimer()
    if (!this.isAdmitted) this.#ended()
  }
}
