/**
 * The changes of one call on one merged value. A later step of the call finds what the earlier ones have changed, and the
 * node makes all changes together.
 */

import { type LiveEntry, liveEntry, valueVersionOf } from '../model/entry.ts'
import type { ComputedChange } from '../model/entry-change.ts'
import * as keys from '../model/hidden-key.ts'
import { compareKeys } from '../model/key.ts'
import type { VectorEntries } from '../model/version-vector.ts'
import { keyBytesOf } from '../store/table/key-bytes.ts'
import { type Counter, type ElementEntries, isThere, type RunShard } from './counter.ts'
import { type CounterShard, encodeShard } from './counter-shard.ts'
import { type End, type Marker, NO_END } from './markers.ts'
import type { ValueIndex } from './value-index.ts'

/** The node that makes a call. */
export interface Writer {
  /** The random letters of its run. */
  readonly run: string
  /** Its clock, HLC. All writes of this step are above it. */
  readonly now: number
  /** Gets the changes of all values of the call, in the order in which the node makes them. */
  readonly changes: ComputedChange[]
  readonly node: {
    /** Whether a value with so many entries gets markers. */
    isLarge(entries: number): boolean
    hasOlderMember(): boolean
    /** The time up to which the node has the writes of an origin. */
    seenOf(origin: string): number
  }
}

const NOTHING: ElementEntries = { entry: undefined, shards: [] }

export class Transaction {
  readonly run: string
  readonly now: number
  readonly node: Writer['node']
  readonly index: ValueIndex
  /** Unix ms at which the value ends. */
  expiresAt: number | undefined
  /** Whether a marker tells that, so that the hidden entries need no expiry. */
  hasExpiryMarker: boolean
  /** HLC of the latest delete marker. */
  deletedAt: number
  readonly #changes: ComputedChange[]
  /** The changes that `#elements` lacks. Only the next read notes them, so a call with one change never does. */
  readonly #unnoted: ComputedChange[] = []
  /** Those that the call has changed, and by how much that changes the number of each type. */
  #elements: Map<string, ElementEntries> | undefined
  #counts: Map<keys.ValueType, number> | undefined
  /** A delete marker of this call hides all that the index has. */
  #isCleared = false

  constructor(index: ValueIndex, writer: Writer) {
    this.run = writer.run
    this.now = writer.now
    this.node = writer.node
    this.index = index
    this.expiresAt = index.expiry.expiresAt
    this.hasExpiryMarker = index.markers.expiry !== undefined
    this.deletedAt = index.markers.deletedAt
    this.#changes = writer.changes
  }

  element(element: string): ElementEntries {
    return this.#changed()?.get(element) ?? this.#former(element)
  }

  /** The elements with an entry or a shard. Only a small value may list them all. */
  elements(former?: Iterable<string>): readonly string[] {
    const all = new Set([
      '',
      ...(this.#isCleared ? [] : (former ?? this.index.elements())),
      ...(this.#changed()?.keys() ?? []),
    ])
    return [...all].filter((element) => !isMarker(element))
  }

  /** The entries of a small value. Those of a large one that may have an expiry. */
  entries(isLarge: boolean): readonly LiveEntry[] {
    const { index } = this
    const former = isLarge ? Array.from(index.expiries.keys(), (row) => index.elementAt(row)) : undefined
    return this.elements(former).flatMap((element) => {
      const { entry, shards } = this.element(element)
      return entry === undefined ? shards : [entry, ...shards]
    })
  }

  count(type: keys.ValueType): number {
    this.#changed()
    return (this.#counts?.get(type) ?? 0) + (this.#isCleared ? 0 : this.index.count(type))
  }

  /** Whether readers find a value. */
  get exists(): boolean {
    return keys.VALUE_TYPES.some((type) => this.count(type) > 0)
  }

  get isLarge(): boolean {
    const elements = keys.COLLECTION_TYPES.reduce((sum, type) => sum + this.count(type), 0)
    return this.node.isLarge(Math.max(elements, this.#isCleared ? 0 : this.index.size))
  }

  make(change: ComputedChange): void {
    this.#changes.push(change)
    this.#unnoted.push(change)
  }

  /** Ends the version that the node has seen. */
  remove({ key }: Pick<LiveEntry, 'key'>): void {
    this.make({ kind: 'removeVersion', key })
  }

  /** Writes an entry that ends with the value. */
  put(key: string, value: Uint8Array): void {
    const expiresAt = this.hasExpiryMarker && key !== this.index.key ? undefined : this.expiresAt
    this.make({ kind: 'putUntil', key, value, expiresAt })
  }

  /** The shard in which this run counts. */
  ownShard(element: string, { shards }: Counter): RunShard {
    const { run, now, index } = this
    const own = shards.find((one) => one.run === run)
    return own ?? { key: keys.shardPrefixOf(index.key, element) + run, run, shard: { since: now, at: 0, count: 0 } }
  }

  /** Writes that shard again, with these fields changed. */
  putShard(element: string, counter: Counter, fields?: Partial<CounterShard>): void {
    const { key, shard } = this.ownShard(element, counter)
    this.put(key, encodeShard({ ...shard, ...fields }))
  }

  putMarker(element: string, marker: Partial<Marker>, run: string = this.run, expiresAt?: number): void {
    const value = keyBytesOf(JSON.stringify(marker))
    this.make({ kind: 'putUntil', key: keys.shardPrefixOf(this.index.key, element) + run, value, expiresAt })
  }

  /** The writes that the node has seen, of all authors of the value. */
  seen(): VectorEntries {
    return Array.from(this.index.origins, (origin) => [origin, this.node.seenOf(origin)])
  }

  /** The marker hides these writes, and all that other markers have deleted. */
  putDeleteMarker(seen: VectorEntries, since: End = NO_END): void {
    const all = new Map(this.index.markers.deleted)
    for (const [origin, time] of seen) all.set(origin, Math.max(time, all.get(origin) ?? 0))
    this.putMarker(keys.DELETE_MARKER, { seen: [...all], since, deletedAt: this.deletedAt })
  }

  /** Hides all that the node has seen of the value, but for the plain entry. */
  hide(): void {
    // The entries of this call are in no version vector yet, so each needs a removal.
    for (const [element, { entry, shards }] of [...(this.#changed() ?? [])])
      for (const one of isMarker(element) ? [] : [entry, ...shards])
        if (one?.origin === this.run && one.key !== this.index.key) this.remove(one)
    const { entry } = this.element('')
    const markers = [...(this.#elements ?? [])].filter(([element]) => isMarker(element))
    this.#elements = new Map([...markers, ['', { entry, shards: [] }]])
    this.#counts = new Map([['plain', Number(entry !== undefined)]])
    this.#isCleared = true
    this.deletedAt = Math.max(this.now, this.deletedAt + 1)
    this.putDeleteMarker(this.seen(), this.index.markers.end)
  }

  #former(element: string): ElementEntries {
    if (!isMarker(element)) return this.#isCleared ? NOTHING : this.index.element(element)
    return { entry: undefined, shards: this.index.markers.entries.filter(({ key }) => keys.elementOf(key) === element) }
  }

  #changed(): ReadonlyMap<string, ElementEntries> | undefined {
    if (this.#unnoted.length > 0) for (const change of this.#unnoted.splice(0)) this.#note(change)
    return this.#elements
  }

  #note(change: ComputedChange): void {
    const { key } = change
    const element = key === this.index.key ? '' : keys.elementOf(key)
    const before = this.#elements?.get(element) ?? this.#former(element)
    const { entry, shards } = before
    const isShard = key !== this.index.key && keys.isShardKey(key)
    const next = this.#entryAfter(change, isShard ? shards.find((one) => one.key === key) : entry)
    const others = (): LiveEntry[] => shards.filter((one) => one.key !== key)
    const after = isShard
      ? { entry, shards: next === undefined ? others() : [...others(), next].sort((a, b) => compareKeys(a.key, b.key)) }
      : { entry: next, shards }
    this.#elements ??= new Map()
    this.#elements.set(element, after)
    const added = isMarker(element) ? 0 : Number(isThere(after)) - Number(isThere(before))
    if (added === 0) return
    const type = keys.typeOf(element)
    this.#counts ??= new Map()
    this.#counts.set(type, (this.#counts.get(type) ?? 0) + added)
  }

  #entryAfter(change: ComputedChange, before: LiveEntry | undefined): LiveEntry | undefined {
    const { key } = change
    if (change.kind === 'putUntil') return liveEntry(key, this.now, this.run, change.value, 0, change.expiresAt)
    if (change.kind !== 'touchUntil' || before === undefined) return undefined
    return liveEntry(key, this.now, this.run, before.value, 0, change.expiresAt, valueVersionOf(before))
  }
}

function isMarker(element: string): boolean {
  return element === keys.DELETE_MARKER || element === keys.EXPIRY_MARKER
}
