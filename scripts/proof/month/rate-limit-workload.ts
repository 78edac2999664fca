/**
 * Every server counts requests with the store for express-rate-limit. The hits of one user at all servers must add up on
 * every node, and the user's window must end in time.
 */

import { RateLimitStore } from '../../../src/adapters/rate-limit.ts'
import { until } from '../../support/until.ts'
import { CallLoops, type StepOutcome } from '../upgrade/call-loops.ts'
import { type Actor, type Caller, PATIENCE_MS, switchedOn, type Workload } from '../upgrade/workload.ts'

const WINDOW_MS = 60_000
/** The manual allows a wrong clock to move an expiry by this much. */
const CLOCK_ERROR_MS = 2_000
const REGULAR_USERS = 20

interface Limiter extends Actor {
  readonly store: RateLimitStore
}

/** A user who sends one request to each server, and never returns. */
interface Visitor {
  readonly key: string
  readonly windowEndMs: number
}

export class RateLimitWorkload implements Workload {
  readonly name = 'rate limits'
  readonly #limiters: readonly Limiter[]
  readonly #visitors: Visitor[] = []
  readonly #loops: CallLoops<Limiter>

  constructor(callers: readonly Caller[]) {
    this.#limiters = callers.map((caller) => ({ ...caller, store: new RateLimitStore(caller.client) }))
    for (const { store } of this.#limiters) store.init({ windowMs: WINDOW_MS })
    this.#loops = new CallLoops(this.#limiters, hitAsRegularUser)
  }

  async exercise(): Promise<void> {
    await this.#loops.exercise()
    await this.#visit()
    await this.#checkEndedWindows()
  }

  async judge(): Promise<string> {
    const outcomes = await this.#loops.finish()
    return `${outcomes}; the hits of ${this.#visitors.length} visitors added up on every node`
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#loops.stop()
  }

  async #visit(): Promise<void> {
    const key = `visitor-${this.#visitors.length}`
    const limiters = switchedOn(this.#limiters)
    await Promise.all(limiters.map(({ store }) => store.increment(key)))
    this.#visitors.push({ key, windowEndMs: performance.now() + WINDOW_MS + CLOCK_ERROR_MS })
    const hits = limiters.length
    for (const { name, store } of limiters)
      await until(`${name} counts ${hits} hits`, PATIENCE_MS, async () => (await store.get(key))?.totalHits === hits)
  }

  async #checkEndedWindows(): Promise<void> {
    const nowMs = performance.now()
    for (const { key } of this.#visitors.filter(({ windowEndMs }) => windowEndMs < nowMs)) {
      for (const { name, store } of switchedOn(this.#limiters))
        if ((await store.get(key)) !== undefined) throw new Error(`the window of ${key} has not ended for ${name}`)
    }
  }
}

async function hitAsRegularUser({ store }: Limiter, turn: number): Promise<StepOutcome> {
  await store.increment(`user-${turn % REGULAR_USERS}`)
  return 'ok'
}
