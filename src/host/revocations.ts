/** The revocations of tokens as access checks see them, including those that have arrived ahead of the other data. */

import type { Timers } from '../core/ports.ts'
import type { Now } from '../core/protocol/step.ts'
import type { Replica } from '../core/replica.ts'

interface RevocationsPorts {
  replica(): Replica
  now(): Now
  /** The value that readers see. */
  stored(key: string): Uint8Array | undefined
  readonly timers: Pick<Timers, 'afterTurn'>
}

export class Revocations {
  /** Each is called after a turn in which `changes` has risen. */
  readonly listeners: Set<() => void> = new Set()
  readonly #ports: RevocationsPorts
  #notifiedChanges = 0
  #isScheduled = false

  constructor(ports: RevocationsPorts) {
    this.#ports = ports
  }

  /** Returns the value of a key under `REVOKED_PREFIX`. */
  readonly read = (key: string): Uint8Array | undefined => {
    const replica = this.#ports.replica()
    return replica.revocations.earlyValue(key, replica.readMs(this.#ports.now())) ?? this.#ports.stored(key)
  }

  /** A token must be checked again when this number has changed. */
  get changes(): number {
    return this.#ports.replica().revocations.changes
  }

  /** Whether this starting node has reached a member, and does not have its revocations yet. */
  get areAwaited(): boolean {
    return this.#ports.replica().startup.awaitsRevocations
  }

  /** Called after each step. */
  notifyIfChanged(): void {
    if (this.listeners.size === 0 || this.#isScheduled || this.changes === this.#notifiedChanges) return
    this.#isScheduled = true
    this.#ports.timers.afterTurn(() => {
      this.#isScheduled = false
      this.#notifiedChanges = this.changes
      for (const listener of [...this.listeners]) if (this.listeners.has(listener)) listener()
    })
  }
}
