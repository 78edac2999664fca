/**
 * Calls that wait until this node has the writes that their client has met at other nodes. The node answers once
 * has them, or at the deadline. The clock moves up to them at once, so that later writes here are newer. If a missing
 * write lies too far ahead for that, the call fails at once, before the node answers any write of that client.
 */

import { nameOf, type OriginId } from '../model/origin.ts'
import { WAIT_MS_MAX } from '../model/write-request.ts'
import type { Input, Now } from '../protocol/step.ts'
import type { Effects } from './effects.ts'
import type { ReplicaState } from './replica-state.ts'

interface WaitingCall {
  readonly op: number
  /** Writes not found here yet. `settle` removes them from the end. */
  readonly missing: (readonly [origin: OriginId, time: number])[]
  readonly untilMs: number
}

export class CausalWaits {
  readonly #state: ReplicaState
  readonly #effects: Effects
  #calls: WaitingCall[] = []

  constructor(state: ReplicaState, effects: Effects) {
    this.#state = state
    this.#effects = effects
  }

  get isWaiting(): boolean {
    return this.#calls.length > 0
  }

  begin({ op, seen, withinMs, aheadMsMax }: Extract<Input, { kind: 'awaitCoverage' }>, now: Now): void {
    const { clock, coverage } = this.#state
    const limit = clock.limitFor(aheadMsMax, now.wallMs)
    const ahead = seen.find(([origin, time]) => time > limit && !coverage.versionVector.covers({ origin, time }))
    for (const [, time] of seen) clock.observe(time, now.wallMs, limit)
    if (ahead !== undefined) {
      this.#effects.refuse(op, 'ERR_BEHIND', `writes of ${nameOf(ahead[0])} are too far ahead of this node's clock`)
      return
    }
    this.#calls.push({ op, missing: [...seen], untilMs: now.monoMs + Math.min(withinMs, WAIT_MS_MAX) })
  }

  /** Answers the calls whose writes are here by now. Called after the version vector has changed. */
  settle(now: Now): void {
    const { versionVector } = this.#state.coverage
    this.#calls = this.#calls.filter(({ op, missing, untilMs }) => {
      let last = missing.at(-1)
      while (last !== undefined && versionVector.covers({ origin: last[0], time: last[1] })) {
        missing.pop()
        last = missing.at(-1)
      }
      if (last === undefined) this.#effects.done(op)
      else if (now.monoMs < untilMs) return true
      else this.#effects.refuse(op, 'ERR_BEHIND', `this node does not have all writes of ${nameOf(last[0])} yet`)
      return false
    })
  }
}
