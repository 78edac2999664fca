/**
 * Clients that fail over keep many increments and new fields in flight while a fault strikes. Every acknowledged increment
 * must count once, and every field must be there. A call that fails with an unknown outcome may count or not.
 */

import type { Client } from '../../../../src/client/index.ts'
import { storeErrorOf } from '../../../chaos/ledger.ts'
import { inLanes } from '../../../support/lanes.ts'
import { Tally } from '../../upgrade/tally.ts'
import type { Caller, Workload } from '../../upgrade/workload.ts'
import { untilEqual, writeAtEach } from '../waits.ts'

/** The calls of one rush. */
const INCREMENTS = 50_000
const FIELDS = 5_000
/** Calls in flight of each client. */
const LANES = 64
const CALL_MS = 60_000
const COUNTER = 'rush/visits'

export class RushWorkload implements Workload {
  readonly name = 'rushes'
  readonly #writers: readonly Client[]
  readonly #readers: readonly Caller[]
  readonly #increments = new Tally()
  /** By the key of the map, of which each rush has its own. */
  readonly #fields = new Map<string, Tally>()

  constructor(writers: readonly Client[], readers: readonly Caller[]) {
    this.#writers = writers
    this.#readers = readers
  }

  async run(ack: 1 | 'majority'): Promise<void> {
    const options = { ack, timeout: CALL_MS }
    const key = `rush/${this.#fields.size}`
    const fields = new Tally()
    this.#fields.set(key, fields)
    const repeat = (count: number, tally: Tally, call: (n: number) => Promise<unknown>): Promise<void> =>
      inLanes(LANES, count / this.#writers.length, (n) => tally.record(call(n)).catch(storeErrorOf))
    const loads = this.#writers.flatMap((client, at) => [
      repeat(INCREMENTS, this.#increments, () => client.counter(COUNTER).add(1, options)),
      repeat(FIELDS, fields, (n) => client.map(key).set(`${at}/${n}`, n, options)),
    ])
    await Promise.all(loads)
  }

  async exercise(): Promise<void> {
    await this.judge()
  }

  async judge(): Promise<string> {
    await writeAtEach(this.#readers, 'all')
    const total = await this.#check(COUNTER, this.#increments, (client) => client.counter(COUNTER).get())
    let fields = 0
    for (const [key, tally] of this.#fields) fields += await this.#check(key, tally, (client) => client.map(key).size())
    return `every node has the same ${total} increments and ${fields} fields`
  }

  async [Symbol.asyncDispose](): Promise<void> {}

  /** The writes of a node's previous run may arrive after those of its current one. */
  async #check(key: string, tally: Tally, read: (client: Client) => Promise<number>): Promise<number> {
    let found = 0
    await untilEqual(`all nodes agree on ${key}`, 1, async () => {
      const counts = await Promise.all(this.#readers.map(({ client }) => read(client)))
      found = counts[0] ?? 0
      return new Set(counts).size
    })
    tally.check(key, found)
    return found
  }
}
