/** Tracks the initial delay that the connected node announces in its hellos. */

import type { Clock } from '../../core/ports.ts'
import type { NodeHello } from '../../wire/client/messages.ts'
import type { InitialDelay } from '../calls/deadline.ts'

export class AnnouncedDelay implements InitialDelay {
  readonly clock: Clock
  #endMs: number | undefined

  constructor(clock: Clock) {
    this.clock = clock
  }

  initialDelayEndMs(): number | undefined {
    return this.#endMs
  }

  /** `hello` is `undefined` when the link has broken, which ends the delay too. */
  update(hello: NodeHello | undefined): void {
    const nowMs = this.clock.monoMs()
    if (hello?.initialDelayMs !== undefined) this.#endMs = nowMs + hello.initialDelayMs
    else if (this.#endMs !== undefined) this.#endMs = Math.min(this.#endMs, nowMs)
  }
}
