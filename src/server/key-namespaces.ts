/**
 * Idempotency keys include the name of the client's token, but only on a node that has a secret. When a running node
 * gets its first secret or loses its last one, it therefore stops recognizing earlier writes, and no client can tell.
 */

import type { Secrets } from '../access/secret.ts'
import type { Clock } from '../core/ports.ts'

/** Allows for the time that a retry has spent in transit. */
const MARGIN_MS = 5_000

export class KeyNamespaces {
  readonly #clock: Clock
  /** `undefined` until the first client. */
  #areUsed: boolean | undefined
  #changedMs = Number.NEGATIVE_INFINITY

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Called whenever a session has authenticated its client, and so has chosen its namespace. */
  admitted(secrets: Secrets): void {
    const areUsed = secrets.all.length > 0
    if (this.#areUsed !== undefined && areUsed !== this.#areUsed) this.#changedMs = this.#clock.monoMs()
    this.#areUsed = areUsed
  }

  /** Whether a write that was first sent this long ago may have had another idempotency key then. */
  haveChangedWithin(ms: number): boolean {
    return this.#clock.monoMs() - this.#changedMs <= ms + MARGIN_MS
  }
}
