/** The first caller keeps raising a number. A read with `maxStaleness` must find every write that is older than that. */

import type { WriteOptions } from '../../../src/client/index.ts'
import { CallLoops, type StepOutcome } from '../upgrade/call-loops.ts'
import type { Caller, Workload } from '../upgrade/workload.ts'

const KEY = 'staleness/number'

export class StalenessWorkload implements Workload {
  readonly name = 'reads with maxStaleness'
  readonly #durable: WriteOptions
  readonly #maxStaleness: number
  readonly #untilPromised: () => Promise<void>
  readonly #written: { readonly number: number; readonly acknowledgedMs: number }[] = []
  readonly #writes: CallLoops<Caller>
  readonly #reads: CallLoops<Caller>

  /** `untilPromised` resolves when the manual promises again that such reads succeed. They must never be wrong. */
  constructor(
    callers: readonly Caller[],
    durable: WriteOptions,
    maxStaleness: number,
    untilPromised: () => Promise<void> = async () => {},
  ) {
    this.#durable = durable
    this.#maxStaleness = maxStaleness
    this.#untilPromised = untilPromised
    this.#writes = new CallLoops(callers.slice(0, 1), (caller, turn) => this.#write(caller, turn + 1))
    this.#reads = new CallLoops(callers, (caller) => this.#read(caller))
  }

  async exercise(): Promise<void> {
    await this.#untilPromised()
    await Promise.all([this.#writes.exercise(), this.#reads.exercise()])
  }

  async judge(): Promise<string> {
    const [outcomes] = await Promise.all([this.#reads.finish(), this.#writes.finish()])
    return `${outcomes}; none was staler than ${this.#maxStaleness} ms`
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.#writes.stop(), this.#reads.stop()])
  }

  async #write({ client }: Caller, number: number): Promise<StepOutcome> {
    await client.put(KEY, number, this.#durable)
    this.#written.push({ number, acknowledgedMs: performance.now() })
    return 'ok'
  }

  async #read({ client }: Caller): Promise<StepOutcome> {
    const boundMs = performance.now() - this.#maxStaleness
    const least = this.#written.findLast(({ acknowledgedMs }) => acknowledgedMs < boundMs)?.number ?? 0
    const found = Number((await client.get(KEY, { maxStaleness: this.#maxStaleness })) ?? 0)
    if (found < least) throw new Error(`a read returned ${found}, although ${least} is older than its bound`)
    return 'ok'
  }
}
