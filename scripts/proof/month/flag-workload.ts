/**
 * Every server mirrors the flags, and changes three of them in one batch. No mirror may show half of a batch, and every
 * mirror must receive each acknowledged change.
 */

import type { Mirror, WriteOptions } from '../../../src/client/index.ts'
import { until } from '../../support/until.ts'
import { CallLoops, type StepOutcome } from '../upgrade/call-loops.ts'
import { type Caller, PATIENCE_MS, type Workload } from '../upgrade/workload.ts'

/** These two always change together, to the same value. */
const PAIR = ['flags/checkout', 'flags/payment'] as const

export class FlagWorkload implements Workload {
  readonly name = 'flags'
  readonly #options: WriteOptions
  readonly #mirrors: ReadonlyMap<Caller, Mirror<unknown>>
  /** Each server counts its changes in a flag of its own. These are the acknowledged counts, by their keys. */
  readonly #acknowledged = new Map<string, number>()
  readonly #loops: CallLoops<Caller>
  #fault: string | undefined

  constructor(callers: readonly Caller[], options: WriteOptions) {
    this.#options = options
    this.#mirrors = new Map(callers.map((caller) => [caller, this.#follow(caller)]))
    this.#loops = new CallLoops(callers, (caller, turn) => this.#change(caller, turn))
  }

  async exercise(): Promise<void> {
    await this.#loops.exercise()
    await this.#untilMirrorsAreCurrent()
  }

  async judge(): Promise<string> {
    const outcomes = await this.#loops.finish()
    await this.#untilMirrorsAreCurrent()
    return `${outcomes}; every mirror is current, and none showed half of a batch`
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#loops.stop()
    for (const mirror of this.#mirrors.values()) mirror.close()
  }

  #follow({ name, client }: Caller): Mirror<unknown> {
    const mirror = client.mirror('flags/')
    mirror.subscribe(() => {
      const [first, second] = PAIR.map((key) => mirror.get(key))
      if (first !== second) this.#fault ??= `the mirror of ${name} showed half of a batch: ${first} and ${second}`
    })
    return mirror
  }

  async #change({ name, client }: Caller, turn: number): Promise<StepOutcome> {
    const ownKey = `flags/changes-by-${name}`
    const pair = PAIR.map((key) => ({ type: 'put', key, value: `${name}/${turn}` }) as const)
    await client.batch([...pair, { type: 'put', key: ownKey, value: turn }], this.#options)
    this.#acknowledged.set(ownKey, turn)
    return 'ok'
  }

  async #untilMirrorsAreCurrent(): Promise<void> {
    const expected = [...this.#acknowledged]
    for (const [{ name, isSwitchedOff }, mirror] of this.#mirrors) {
      if (isSwitchedOff?.()) continue
      const isCurrent = (): boolean => expected.every(([key, turn]) => Number(mirror.get(key)) >= turn)
      await until(`the mirror of ${name} has all acknowledged flags`, PATIENCE_MS, isCurrent)
    }
    if (this.#fault !== undefined) throw new Error(this.#fault)
  }
}
