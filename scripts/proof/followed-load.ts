/**
 * Calls of one client with several lanes, and a watch of the same client. Each lane writes each of its keys once or
 * twice, so a missing event shows at the end. Reports the outcomes and latencies of the calls, and judges the final
 * state of the store, the reads and the watch.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Store } from '../../src/client/index.ts'
import { quantile } from '../bench/rounds.ts'
import { Counts } from '../chaos/counts.ts'
import { Ledger } from '../chaos/ledger.ts'
import { startLanes } from '../support/lanes.ts'
import type { Say } from '../support/part.ts'
import { contentsOf } from '../support/served-node.ts'
import { until } from '../support/until.ts'
import { WatchedCopy } from './watched-copy.ts'

/** Calls in flight. */
const LANES = 4
const VALUE_BYTES = 64
const TIMEOUT_MS = 10_000
const CATCH_UP_MS = 30_000

/** The calls that it makes, which are the same in all versions. */
export type LoadedStore = Pick<Store<string>, 'get' | 'put' | 'delete' | 'scan' | 'watch'>

export class FollowedLoad {
  readonly stop: () => Promise<void>
  readonly #store: LoadedStore
  readonly #ledger = new Ledger(TIMEOUT_MS)
  readonly #copy = new WatchedCopy()
  /** Reads that missed a write of this client although no call failed with `ERR_BEHIND`. */
  readonly #wrongReads: string[] = []
  readonly #outcomes = new Counts()
  readonly #tookMs: number[] = []
  readonly #beganMs = performance.now()

  /** `pauseMs`: the pause of a lane after each key. */
  constructor(store: LoadedStore, pauseMs = 0) {
    this.#store = store
    void this.#copy.follow(store)
    this.stop = startLanes(LANES, async (at, lane) => {
      await this.#use(`${lane}/${at}`, at)
      if (pauseMs > 0) await sleep(pauseMs)
    })
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop()
  }

  /** Number of successful writes. */
  get acknowledged(): number {
    return this.#ledger.acknowledged
  }

  /** Number of failed calls. */
  get failed(): number {
    return this.#tookMs.length - (this.#outcomes.get('ok') ?? 0)
  }

  /** Number of failed writes that a node may have applied. */
  get unknown(): number {
    const unknown = [...this.#outcomes].filter(([outcome]) => outcome.includes('maybe applied'))
    return unknown.reduce((sum, [, times]) => sum + times, 0)
  }

  /** Reports all figures. Throws if a write, a read or an event is wrong. */
  async judge(say: Say): Promise<void> {
    say(`calls: ${this.#words()}`)
    const found = await contentsOf(this.#store)
    const copy = this.#copy
    // Late events may still arrive; missed ones never do.
    await until('the watch catches up', CATCH_UP_MS, () => copy.gaps(found).length === 0).catch(() => {})
    const gaps = copy.gaps(found)
    const faults = this.#ledger.judge(found, false)
    say(
      `watch: ${copy.events} events, ${gaps.length} missed, ${copy.repeated} repeated, ${copy.fallen} with an older version, ${copy.resets} resets`,
    )
    say(`wrong writes: ${faults.length} of ${this.#ledger.issued}; wrong reads: ${this.#wrongReads.length}`)
    const wrong = [...gaps.map((key) => `missed event of ${key}`), ...faults, ...this.#wrongReads].slice(0, 5)
    if (copy.repeated + copy.fallen > 0) wrong.push('the watch repeated an event or returned to an older version')
    if (copy.end !== undefined) wrong.push(`the watch ended: ${copy.end}`)
    if (wrong.length > 0) throw new Error(wrong.join('; '))
  }

  #words(): string {
    const calls = this.#tookMs.length
    const perSecond = (1_000 * calls) / (performance.now() - this.#beganMs)
    const part = (share: number): string => `${quantile(this.#tookMs, share).toFixed(1)} ms`
    return `${calls} (${Math.round(perSecond)}/s), ${this.failed} failed, ${this.unknown} with unknown outcome (${this.#outcomes}); p50 ${part(0.5)}, p99.9 ${part(0.999)}, longest ${part(1)}`
  }

  async #use(key: string, at: number): Promise<void> {
    const toldBehind = this.#outcomes.get('ERR_BEHIND')
    const onFault = (fault: string): void => {
      if (toldBehind === this.#outcomes.get('ERR_BEHIND')) this.#wrongReads.push(fault)
    }
    await this.#timed(() => this.#ledger.write(this.#store, key, VALUE_BYTES))
    await this.#timed(() => this.#ledger.read(this.#store, key, onFault))
    if (at % 4 === 0) await this.#timed(() => this.#ledger.write(this.#store, key))
    if (at % 4 === 2) await this.#timed(() => this.#ledger.write(this.#store, key, VALUE_BYTES))
  }

  async #timed(call: () => Promise<string>): Promise<void> {
    const beganMs = performance.now()
    this.#outcomes.add(await call())
    this.#tookMs.push(performance.now() - beganMs)
  }
}
