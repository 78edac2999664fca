/**
 * One client that writes pages at a fixed rate. Beside them it writes, deletes, touches and expires small records and
 * changes a map, all outside the cache, and remembers what every node must show of these in the end.
 */

import { deepStrictEqual } from 'node:assert'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Client } from '../../../src/client/index.ts'
import { startLanes } from '../../support/lanes.ts'
import { contentsOf } from '../../support/served-node.ts'

export const PAGE_PREFIX = 'page/'
export const PAGE_BYTES = 10_000
/** Holds the time of the latest turn, by `performance.now()`. It tells how far a node is behind. */
export const CLOCK_KEY = 'clock'

const PAGE = 'p'.repeat(PAGE_BYTES)
const PAGES_PER_BATCH_MAX = 40
const TURN_MS = 100
/** One more than a multiple of the number of changes, so each record goes through them in their order. */
const RECORDS = 28
const BRIEF_TTL_MS = 200
const LONG_TTL_MS = 3_600_000
const CHANGES = [
  'put',
  'setField',
  'delete',
  'putLong',
  'prolong',
  'shorten',
  'put',
  'deleteField',
  'putBrief',
] as const

export class SteadyLoad {
  pagesWritten = 0
  readonly #client: Client<string>
  readonly #pageKeys: number
  readonly #records = new Map<string, string>()
  readonly #fields = new Map<string, string>()
  #turns = 0
  #stopLane = async (): Promise<void> => {}
  #failure: unknown

  /** After `pageKeys` pages the load overwrites the first one. For a cache, that number is infinite. */
  constructor(client: Client<string>, pageKeys: number) {
    this.#client = client
    this.#pageKeys = pageKeys
  }

  /** Writes as fast as the node allows. */
  async fill(bytes: number): Promise<void> {
    const pages = this.pagesWritten + bytes / PAGE_BYTES
    while (this.pagesWritten < pages) await this.#turn(PAGES_PER_BATCH_MAX)
  }

  start(bytesPerSecond: number): void {
    const beganMs = performance.now()
    const pagesBefore = this.pagesWritten
    this.#stopLane = startLanes(1, async () => {
      const duePages = pagesBefore + ((performance.now() - beganMs) * bytesPerSecond) / 1_000 / PAGE_BYTES
      const turn = this.#turn(Math.min(Math.floor(duePages - this.pagesWritten), PAGES_PER_BATCH_MAX))
      const settled = turn.catch((error) => {
        this.#failure ??= error
      })
      await Promise.all([settled, sleep(TURN_MS)])
    })
  }

  /** Resolves when the brief records have expired. Throws the error of the first write that failed. */
  async stop(): Promise<void> {
    await this.#stopLane()
    if (this.#failure !== undefined) throw this.#failure
    await sleep(BRIEF_TTL_MS)
  }

  /** Throws if the node of this client has lost or revived a record or a field. */
  async check(client: Client<string>): Promise<void> {
    deepStrictEqual(await contentsOf(client.sub('record/')), this.#records)
    deepStrictEqual(new Map(await client.map('fields').entries()), this.#fields)
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stopLane()
  }

  async #turn(pages: number): Promise<void> {
    const keys = Array.from({ length: pages }, (_, at) => PAGE_PREFIX + ((this.pagesWritten + at) % this.#pageKeys))
    const puts = keys.map((key) => ({ type: 'put' as const, key, value: PAGE }))
    await this.#client.batch([...puts, { type: 'put', key: CLOCK_KEY, value: String(performance.now()) }])
    this.pagesWritten += pages
    await this.#changeRecord(this.#turns++)
  }

  async #changeRecord(turn: number): Promise<void> {
    const records = this.#client.sub('record/')
    const key = String(turn % RECORDS)
    const value = `turn ${turn}`
    const change = CHANGES[turn % CHANGES.length]
    switch (change) {
      case 'put':
      case 'putLong':
        await records.put(key, value, change === 'put' ? {} : { ttl: LONG_TTL_MS })
        this.#records.set(key, value)
        break
      case 'putBrief':
        await records.put(key, value, { ttl: BRIEF_TTL_MS })
        this.#records.delete(key)
        break
      case 'shorten':
        await records.touch(key, { ttl: BRIEF_TTL_MS })
        this.#records.delete(key)
        break
      case 'prolong':
        await records.touch(key, { ttl: 2 * LONG_TTL_MS })
        break
      case 'delete':
        await records.delete(key)
        this.#records.delete(key)
        break
      case 'setField':
        await this.#client.map('fields').set(key, value)
        this.#fields.set(key, value)
        break
      case 'deleteField':
        await this.#client.map('fields').delete(key)
        this.#fields.delete(key)
    }
  }
}
