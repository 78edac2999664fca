/**
 * All callers increment one key with `update`. No two of them may get the same number, an agreed read must find every
 * update that ended before it began, and the final number must match the outcomes.
 */

import { CallLoops, type StepOutcome } from './call-loops.ts'
import { Tally } from './tally.ts'
import type { Caller, Workload } from './workload.ts'

const KEY = 'agreed/number'

export class AgreedWorkload implements Workload {
  readonly name = 'agreed writes'
  readonly #callers: readonly Caller[]
  readonly #tally = new Tally()
  readonly #taken = new Set<number>()
  readonly #loops: CallLoops<Caller>
  #highest = 0

  constructor(callers: readonly Caller[]) {
    this.#callers = callers
    this.#loops = new CallLoops(callers, (caller) => this.#increment(caller))
  }

  exercise(): Promise<void> {
    return this.#loops.exercise()
  }

  async judge(): Promise<string> {
    const outcomes = await this.#loops.finish()
    for (const caller of this.#callers) this.#tally.check(`the number of ${caller.name}`, await agreedNumber(caller))
    return `${outcomes}; ${this.#taken.size} numbers, each taken once`
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#loops.stop()
  }

  async #increment(caller: Caller): Promise<StepOutcome> {
    const least = this.#highest
    const read = await agreedNumber(caller)
    if (read < least) throw new Error(`an agreed read returned ${read} after ${least} was acknowledged`)
    const update = caller.client.update(KEY, (number = 0) => Number(number) + 1)
    const number = Number(await this.#tally.record(update))
    if (this.#taken.has(number)) throw new Error(`two updates returned ${number}`)
    this.#taken.add(number)
    this.#highest = Math.max(this.#highest, number)
    return 'ok'
  }
}

async function agreedNumber({ client }: Caller): Promise<number> {
  const value = await client.get(KEY, { agree: true })
  return Number(value ?? 0)
}
