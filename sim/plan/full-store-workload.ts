/**
 * Generates writes that fill a store and then keep it full. They are paced by the replication traffic that they cause.
 */

import type { Rng } from '../../src/core/model/rng.ts'
import { anyOf, between } from '../faults/family/draw.ts'
import type { Operation } from '../history/operation.ts'

export const CACHE_PREFIX = 'cache/'

const VALUE_BYTES = 600
const DURABLE_VALUE_BYTES = 40
/** In half of the caches the durable keys take a quarter of the limit, so that eviction must make room for their transfer. */
const LONG_DURABLE_VALUE_BYTES = 1_200
/** The memory that an entry needs in addition to its value. */
const ENTRY_BYTES = 80
/** The network overhead of a write: its key and the header of its push. */
const PUSH_BYTES = 185
/** The average traffic of the eviction that each new key in a cache causes. */
const EVICTION_BYTES = 130
/** The fraction of the memory limit that a table's values use, excluding durable keys, maps and garbage. */
const TABLE_SHARE = 0.8
const FILL_EVERY_MS = 15

const DURABLE_KEYS = 16
const HOT_KEYS = 4
/** The number of most recently written keys from which a client picks one to touch. */
const RECENT_KEYS = 40
const TABLE_MAPS = 4
/** The number of new keys after which a cache starts a new map, so that the old maps are evicted. */
const KEYS_PER_MAP = 30
const FIELDS = ['fa', 'fb', 'fc', 'fd'] as const
const TTL_MS = [1_000, 20_000] as const

type Kind = 'plain' | 'durable' | 'hot' | 'expiring' | 'touch' | 'map' | 'delete'

/** Repetition gives a kind more weight. Each seed uses the basic kinds, and about half of the optional groups. */
const BASIC_KINDS: readonly Kind[] = [...Array<Kind>(12).fill('plain'), 'durable']
const OPTIONAL_KINDS: readonly (readonly Kind[])[] = [
  Array<Kind>(5).fill('hot'),
  Array<Kind>(3).fill('expiring'),
  ['touch', 'touch'],
  ['map', 'map'],
  ['delete'],
]

type Caller = Pick<Operation, 'atMs' | 'client'>

export class FullStoreWorkload {
  readonly #rng: Rng
  /** A cache gets new keys all the time. A table has a fixed set of keys. */
  readonly #isCache: boolean
  readonly #prefix: string
  /** The number of keys that fill the store. */
  readonly #capacity: number
  readonly #kinds: readonly Kind[]
  readonly #durableBytes: number
  #keysWritten = 0

  constructor(rng: Rng, store: 'cache' | 'table', limitBytes: number) {
    this.#rng = rng
    this.#isCache = store === 'cache'
    this.#prefix = this.#isCache ? CACHE_PREFIX : 'table/'
    this.#capacity = Math.floor(((this.#isCache ? 1 : TABLE_SHARE) * limitBytes) / (VALUE_BYTES + ENTRY_BYTES))
    const optional = OPTIONAL_KINDS.filter(() => rng() < 0.5).flat()
    const hasLongDurables = this.#isCache && rng() < 0.5
    this.#durableBytes = hasLongDurables ? LONG_DURABLE_VALUE_BYTES : DURABLE_VALUE_BYTES
    this.#kinds = [...BASIC_KINDS, ...optional, ...Array<Kind>(hasLongDurables ? 5 : 0).fill('durable')]
  }

  /** Writes all durable keys, and fills the store. */
  fill(client: string, fromMs: number): readonly Operation[] {
    return Array.from({ length: DURABLE_KEYS + this.#capacity }, (_, at) => {
      const caller = { client, atMs: fromMs + at * FILL_EVERY_MS }
      return at < DURABLE_KEYS ? put(caller, `durable/${at}`, this.#durableBytes) : put(caller, this.#nextKey())
    })
  }

  /** Generates writes whose pushes use about `bytesPerSecond` in total. */
  steady(clients: readonly string[], fromMs: number, untilMs: number, bytesPerSecond: number): readonly Operation[] {
    const operations: Operation[] = []
    let atMs = fromMs
    while (atMs < untilMs) {
      const keysBefore = this.#keysWritten
      const operation = this.#draw({ client: anyOf(this.#rng, clients), atMs: Math.round(atMs) })
      operations.push(operation)
      const evicts = this.#isCache && this.#keysWritten > keysBefore
      const bytes = linkBytesOf(operation) + (evicts ? EVICTION_BYTES : 0)
      atMs += (between(this.#rng, 500, 1_500) * bytes) / bytesPerSecond
    }
    return operations
  }

  #draw(caller: Caller): Operation {
    switch (anyOf(this.#rng, this.#kinds)) {
      case 'plain':
        return put(caller, this.#nextKey())
      case 'hot':
        return put(caller, this.#keyOf(this.#below(HOT_KEYS)))
      case 'expiring':
        return { ...put(caller, this.#nextKey()), ttlMs: this.#ttlMs() }
      case 'touch':
        return { kind: 'batch', ...caller, changes: [{ key: this.#recentKey(), ttlMs: this.#ttlMs() }] }
      case 'delete':
        return { kind: 'delete', ...caller, key: this.#recentKey() }
      case 'map':
        return this.#changeMap(caller)
      case 'durable': {
        const key = `durable/${this.#below(DURABLE_KEYS)}`
        return this.#rng() < 0.25 ? { kind: 'delete', ...caller, key } : put(caller, key, this.#durableBytes)
      }
    }
  }

  #changeMap(caller: Caller): Operation {
    const map = this.#isCache ? Math.floor(this.#keysWritten / KEYS_PER_MAP) : this.#below(TABLE_MAPS)
    const how = anyOf(this.#rng, ['put', 'put', 'add', 'remove'] as const)
    const element = anyOf(this.#rng, FIELDS)
    return { kind: 'change', ...caller, how, key: `${this.#prefix}map/${map}`, element, number: 1 + this.#below(50) }
  }

  #nextKey(): string {
    return this.#keyOf(this.#keysWritten++)
  }

  #recentKey(): string {
    return this.#keyOf(this.#keysWritten - 1 - this.#below(RECENT_KEYS))
  }

  #keyOf(index: number): string {
    return `${this.#prefix}${this.#isCache ? index : index % this.#capacity}`
  }

  #ttlMs(): number {
    return Math.round(between(this.#rng, ...TTL_MS))
  }

  #below(count: number): number {
    return Math.floor(this.#rng() * count)
  }
}

function put(caller: Caller, key: string, valueBytes: number = VALUE_BYTES): Operation & { kind: 'put' } {
  return { kind: 'put', ...caller, key, value: `${key} at ${caller.atMs}`.padEnd(valueBytes, '.') }
}

function linkBytesOf(operation: Operation): number {
  if (operation.kind === 'put') return PUSH_BYTES + operation.value.length
  // The only batches in this workload are touches, which send the value again.
  return operation.kind === 'batch' ? PUSH_BYTES + VALUE_BYTES : PUSH_BYTES
}
