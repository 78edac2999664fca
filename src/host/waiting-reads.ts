/**
 * Queues callers until their read is cheap. Regardless of their number, the node does one slice of preparation per turn
 * of the event loop. Callers are served round-robin, so a long preparation does not block a short one.
 */

import type { Timers } from '../core/ports.ts'
import type { ReadScope } from '../core/protocol/step.ts'

interface WaitingPorts {
  readonly timers: Pick<Timers, 'afterTurn'>
  isReadable(scope: ReadScope): boolean
  /** Does a slice of the work for this scope. */
  prepare(scope: ReadScope): void
}

interface WaitingRead {
  readonly scope: ReadScope
  readonly done: () => void
}

export class WaitingReads {
  readonly #ports: WaitingPorts
  #waiting: WaitingRead[] = []

  constructor(ports: WaitingPorts) {
    this.#ports = ports
  }

  add(read: WaitingRead): void {
    if (this.#waiting.length === 0) this.#ports.timers.afterTurn(() => this.#advance())
    this.#waiting.push(read)
  }

  #advance(): void {
    const { isReadable, prepare } = this.#ports
    const waiting = this.#waiting
    this.#waiting = []
    const served = waiting.find(({ scope }) => !isReadable(scope))
    if (served !== undefined) prepare(served.scope)
    for (const read of waiting) if (read !== served) this.#finishOrKeep(read)
    if (served !== undefined) this.#finishOrKeep(served)
  }

  #finishOrKeep(read: WaitingRead): void {
    if (this.#ports.isReadable(read.scope)) read.done()
    else this.add(read)
  }
}
