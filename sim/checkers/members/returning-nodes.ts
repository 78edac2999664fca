/**
 * Part of I19: a node that restarts with entries and gets no link serves them after `joinTimeoutMs`, whatever answers its
 * dials. If a seed has just refused it, it is not ready then. Times are those of the node's own ticks, so neither a pause
 * nor a slow disk needs an exemption.
 */

import type { Effect, Input, Now } from '../../../src/core/protocol/step.ts'
import type { Replica } from '../../../src/core/replica.ts'

/** The manual promises that a refusal counts for two minutes. */
const REFUSAL_MS = 120_000

interface Return {
  firstTickMs?: number
  refusedMs?: number
}

export class ReturningNodes {
  /** The processes that started with entries, and have neither served nor had a link. */
  readonly #waiting = new WeakMap<Replica, Return>()

  started(replica: Replica): void {
    if (replica.store.heldCount > 0) this.#waiting.set(replica, {})
  }

  /** Returns the finding if this step breaks the rule. */
  check(replica: Replica, { monoMs }: Now, input: Input, effects: readonly Effect[]): string | undefined {
    if (input.kind === 'linkUp') this.#waiting.delete(replica)
    const waiting = this.#waiting.get(replica)
    if (waiting === undefined) return undefined
    const { name, joinTimeoutMs } = replica.options
    if (input.kind === 'seedDialled' && input.outcome.kind === 'refused') waiting.refusedMs = monoMs
    if (effects.some(({ kind }) => kind === 'ready')) {
      this.#waiting.delete(replica)
      const isRefused = waiting.refusedMs !== undefined && monoMs < waiting.refusedMs + REFUSAL_MS
      return isRefused && replica.startup.isReady ? `${name} is ready, although a seed refuses it` : undefined
    }
    // The simulator reports the start as a tick too, but the node's own ticks begin only once its origin is durable.
    const hasBegun = waiting.firstTickMs !== undefined || replica.run.isDurable
    if (input.kind !== 'tick' || !hasBegun) return undefined
    waiting.firstTickMs ??= monoMs
    const waitedMs = Math.round(monoMs - waiting.firstTickMs)
    return waitedMs > joinTimeoutMs
      ? `${name} has returned with data, but serves nothing after ${waitedMs} ms`
      : undefined
  }
}
