/**
 * All callers change one counter, one map, one set and one ranking. In the end, every caller must find each acknowledged
 * increment once, each added element, and no deleted one.
 */

import type { WriteOptions } from '../../../src/client/index.ts'
import { CallLoops, type StepOutcome } from './call-loops.ts'
import { Tally } from './tally.ts'
import { type Caller, PATIENCE_MS, type Workload } from './workload.ts'

/** The expected presence of each element by its name. An element is missing here while its last change is uncertain. */
type Expected = Map<string, boolean>

export class MergedWorkload implements Workload {
  readonly name = 'merged values'
  readonly #callers: readonly Caller[]
  readonly #options: WriteOptions
  readonly #count = new Tally()
  readonly #score = new Tally()
  /** The map and the set have the same elements. */
  readonly #elements: Expected = new Map()
  readonly #loops: CallLoops<Caller>

  constructor(callers: readonly Caller[], options: WriteOptions = {}) {
    this.#callers = callers
    this.#options = options
    this.#loops = new CallLoops(callers, (caller, turn) => this.#change(caller, turn))
  }

  exercise(): Promise<void> {
    return this.#loops.exercise()
  }

  async judge(): Promise<string> {
    const outcomes = await this.#loops.finish()
    // A node that has the last write of each caller also has all earlier ones.
    const options = { ack: 'all', timeout: PATIENCE_MS } as const
    await Promise.all(this.#callers.map(({ name, client }) => client.put(`merged/last/${name}`, true, options)))
    for (const caller of this.#callers) await this.#check(caller)
    return `${outcomes}; ${this.#elements.size} fields and as many members checked`
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#loops.stop()
  }

  async #change({ name, client }: Caller, turn: number): Promise<StepOutcome> {
    const map = client.map('merged/map')
    const set = client.set('merged/set')
    const element = `${name}/${turn}`
    await this.#count.record(client.counter('merged/counter').add(1, this.#options))
    await this.#score.record(client.ranking('merged/ranking').add('shared', 1, this.#options))
    // The calls of a set take no options. The map's call follows immediately, and its `ack` covers both.
    await Promise.all([set.add(element), map.set(element, element, this.#options)])
    this.#elements.set(element, true)
    if (turn % 3 === 0) {
      this.#elements.delete(element)
      await Promise.all([set.delete(element), map.delete(element, this.#options)])
      this.#elements.set(element, false)
    }
    return 'ok'
  }

  async #check({ name, client }: Caller): Promise<void> {
    this.#count.check(`the counter of ${name}`, await client.counter('merged/counter').get())
    const ranking = new Map(await client.ranking('merged/ranking').top())
    this.#score.check(`the score of ${name}`, ranking.get('shared') ?? 0)
    const fields = await client.map('merged/map').entries()
    checkElements(`the map of ${name}`, this.#elements, fields)
    const altered = [...fields].find(([field, value]) => field !== value)
    if (altered !== undefined) throw new Error(`the map of ${name} has a wrong value: ${JSON.stringify(altered)}`)
    checkElements(`the set of ${name}`, this.#elements, await client.set('merged/set').values())
  }
}

function checkElements(what: string, expected: Expected, found: { has(element: string): boolean }): void {
  for (const [element, isExpected] of expected) {
    if (found.has(element) === isExpected) continue
    throw new Error(isExpected ? `${what} lacks ${element}` : `${what} still has the deleted ${element}`)
  }
}
