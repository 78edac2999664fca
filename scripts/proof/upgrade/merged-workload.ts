/**
 * All callers change one counter, one map, one set and one ranking. In the end, every caller must find each acknowledged
 * increment once, each added element, and no deleted one.
 */

import { CallLoops, type StepOutcome } from './call-loops.ts'
import { Tally } from './tally.ts'
import { type Caller, PATIENCE_MS, type Workload } from './workload.ts'

/** The expected presence of each element by its name. An element is missing here while its last change is uncertain. */
type Expected = Map<string, boolean>

export class MergedWorkload implements Workload {
  readonly name = 'merged values'
  readonly #callers: readonly Caller[]
  readonly #count = new Tally()
  readonly #score = new Tally()
  readonly #fields: Expected = new Map()
  readonly #members: Expected = new Map()
  readonly #loops: CallLoops<Caller>

  constructor(callers: readonly Caller[]) {
    this.#callers = callers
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
    return `${outcomes}; ${this.#fields.size} fields and ${this.#members.size} members checked`
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#loops.stop()
  }

  async #change({ name, client }: Caller, turn: number): Promise<StepOutcome> {
    const map = client.map('merged/map')
    const set = client.set('merged/set')
    const element = `${name}/${turn}`
    await this.#count.record(client.counter('merged/counter').add(1))
    await this.#score.record(client.ranking('merged/ranking').add('shared', 1))
    await map.set(element, element)
    this.#fields.set(element, true)
    await set.add(element)
    this.#members.set(element, true)
    if (turn % 3 === 0) {
      await remove(this.#fields, element, map.delete(element))
      await remove(this.#members, element, set.delete(element))
    }
    return 'ok'
  }

  async #check({ name, client }: Caller): Promise<void> {
    this.#count.check(`the counter of ${name}`, await client.counter('merged/counter').get())
    const ranking = new Map(await client.ranking('merged/ranking').top())
    this.#score.check(`the score of ${name}`, ranking.get('shared') ?? 0)
    const fields = await client.map('merged/map').entries()
    checkElements(`the map of ${name}`, this.#fields, fields)
    const altered = [...fields].find(([field, value]) => field !== value)
    if (altered !== undefined) throw new Error(`the map of ${name} has a wrong value: ${JSON.stringify(altered)}`)
    checkElements(`the set of ${name}`, this.#members, await client.set('merged/set').values())
  }
}

async function remove(expected: Expected, element: string, deletion: Promise<unknown>): Promise<void> {
  expected.delete(element)
  await deletion
  expected.set(element, false)
}

function checkElements(what: string, expected: Expected, found: { has(element: string): boolean }): void {
  for (const [element, isExpected] of expected) {
    if (found.has(element) === isExpected) continue
    throw new Error(isExpected ? `${what} lacks ${element}` : `${what} still has the deleted ${element}`)
  }
}
