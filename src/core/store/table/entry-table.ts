/**
 * The rows of a store by key: a hash table in segments. A full segment is split in two, so that no change moves more
 * than a few thousand keys. The table stores the hash of each key beside its row, so a search reads the record of one
 * key, and a split reads none.
 */

import type { Entry } from '../../model/entry.ts'
import { hashOf, type KeySeed, sketchKeyOf } from '../../sketch/key-hash.ts'
import { EntryRecords, type EntrySource } from './entry-records.ts'

/** Places of a segment, as powers of two. */
const PLACE_BITS_MIN = 4
const PLACE_BITS_MAX = 13
/** Bits of the hash of a key. */
const HASH_BITS = 31
const LOAD_MAX = 0.75
/**
 * Below this load a segment shrinks. Far from `LOAD_MAX`, so that a few additions and removals do not move all keys
 * again.
 */
const LOAD_MIN = 0.15
/** A place at a usual load, and the reference of the row. */
const PLACE_BYTES = 20

/** The position of an iteration over the table. */
export interface Cursor {
  /** Row at which the iteration continues. */
  next: number
}

/**
 * Two numbers per place: the key's k, which is 31 bits of its hash, and its row plus 1; 0 marks a free place. A key
 * stands at the place of the upper bits of k or after it, wrapping around at the end, with no free place between.
 */
interface Segment {
  places: Int32Array
  placeBits: number
  count: number
  /** The segment holds all keys whose k has these lower bits. */
  depth: number
}

/** The places of a segment while it is split. */
const splitting = new Int32Array(2 * 2 ** PLACE_BITS_MAX)

export class EntryTable {
  readonly records: EntryRecords = new EntryRecords()
  readonly #seed: KeySeed
  /** The segment for each value of the lower bits of k. */
  #segments: Segment[] = [newSegment(PLACE_BITS_MIN, 0)]
  #size = 0
  /**
   * The latest two keys that the table searched for. A write looks up its key several times; a write to a merged value also
   * looks up the key of that value.
   */
  #latestKey = ''
  #latestRow = -1
  #formerKey = ''
  #formerRow = -1

  /** `seed`: without it an attacker cannot choose keys that collide. */
  constructor(seed: KeySeed) {
    this.#seed = seed
  }

  get size(): number {
    return this.#size
  }

  /** The row of this key; −1 when the table has none. */
  rowOf(key: string): number {
    if (key === this.#latestKey) return this.#latestRow
    if (key === this.#formerKey) return this.#formerRow
    const k = sketchKeyOf(hashOf(key, this.#seed))
    const { places, placeBits } = this.#segmentOf(k)
    const mask = places.length - 1
    for (let at = 2 * (k >>> (HASH_BITS - placeBits)); ; at = (at + 2) & mask) {
      const row = (places[at + 1] ?? 0) - 1
      if (row >= 0 && (places[at] !== k || !this.records.isKey(row, key))) continue
      this.#formerKey = this.#latestKey
      this.#formerRow = this.#latestRow
      this.#latestKey = key
      this.#latestRow = row
      return row
    }
  }

  /** The row of this key has changed. An empty key may stand for any. */
  #moved(key: string, row: number): void {
    if (key === '') {
      this.#latestKey = this.#formerKey = ''
      this.#latestRow = -1
    } else if (key === this.#latestKey) this.#latestRow = row
    else if (key === this.#formerKey) this.#formerRow = row
  }

  get(key: string): Entry | undefined {
    const row = this.rowOf(key)
    return row < 0 ? undefined : this.records.entryAt(row, key)
  }

  /** Whether a key of the table has this sketch key k. */
  hasKeyOf(k: number): boolean {
    const { places, placeBits } = this.#segmentOf(k)
    for (let at = 2 * (k >>> (HASH_BITS - placeBits)); places[at + 1] !== 0; at = (at + 2) & (places.length - 1))
      if (places[at] === k) return true
    return false
  }

  /** Adds the entry of a key that the table does not have. Returns its row. */
  add(entry: EntrySource, k: number = sketchKeyOf(hashOf(entry.key, this.#seed))): number {
    let segment = this.#segmentOf(k)
    while (segment.count + 1 > LOAD_MAX * (1 << segment.placeBits)) {
      if (segment.placeBits < PLACE_BITS_MAX) resize(segment, segment.placeBits + 1)
      else this.#split(segment, k)
      segment = this.#segmentOf(k)
    }
    const row = this.records.add(entry)
    put(segment, k, row + 1)
    this.#size++
    this.#moved(entry.key, row)
    return row
  }

  /** Removes this key, which the table has. Its row is retired. */
  delete(key: string): void {
    const k = sketchKeyOf(hashOf(key, this.#seed))
    const row = this.rowOf(key)
    const segment = this.#segmentOf(k)
    const { places, placeBits } = segment
    let at = 2 * (k >>> (HASH_BITS - placeBits))
    while (places[at + 1] !== row + 1) at = (at + 2) & (places.length - 1)
    closeGap(segment, at)
    this.#moved(key, -1)
    this.records.retire(row, key)
    this.#size--
    if (placeBits > PLACE_BITS_MIN && segment.count < LOAD_MIN * 2 ** placeBits) resize(segment, placeBits - 1)
  }

  /**
   * Frees the record of a row at once, for a table that is read once and gets no further keys. The place of the key
   * stays, and a search passes over it, since the row has no key any more.
   */
  discard(row: number, key: string): void {
    this.#moved(key, -1)
    this.records.free(row)
    this.#size--
  }

  /** The rows of the keys with this sketch key k. */
  rowsOf(k: number): number[] {
    const rows: number[] = []
    const { places, placeBits } = this.#segmentOf(k)
    const mask = places.length - 1
    for (let at = 2 * (k >>> (HASH_BITS - placeBits)); places[at + 1] !== 0; at = (at + 2) & mask)
      if (places[at] === k) rows.push((places[at + 1] ?? 0) - 1)
    return rows
  }

  /** The approximate memory of the entries, with their places in this table. */
  get memoryBytes(): number {
    return this.records.liveBytes + PLACE_BYTES * this.#size
  }

  /** The next entry; `undefined` while there is none. An iteration meets every key that stays. */
  next(cursor: Cursor): Entry | undefined {
    const { records } = this
    while (cursor.next < records.rowsEnd) {
      const row = cursor.next++
      if (records.isUsed(row)) return records.entryAt(row)
    }
    return undefined
  }

  *values(): Generator<Entry, void> {
    const cursor: Cursor = { next: 0 }
    for (let entry = this.next(cursor); entry !== undefined; entry = this.next(cursor)) yield entry
  }

  *keys(): Generator<string, void> {
    const { records } = this
    for (let row = 0; row < records.rowsEnd; row++) if (records.isUsed(row)) yield records.keyAt(row)
  }

  #segmentOf(k: number): Segment {
    return this.#segments[k & (this.#segments.length - 1)] as Segment
  }

  /**
   * Splits the segment of k by the next bit of its keys' hashes. The segment keeps its memory: fresh memory costs more
   * time than the split.
   */
  #split(segment: Segment, k: number): void {
    const { depth, places, placeBits } = segment
    if (2 ** depth === this.#segments.length) this.#segments = this.#segments.concat(this.#segments)
    const other = newSegment(placeBits, depth + 1)
    splitting.set(places)
    places.fill(0)
    segment.count = 0
    segment.depth = depth + 1
    for (let at = 0; at < places.length; at += 2) {
      const of = splitting[at] ?? 0
      if (splitting[at + 1] !== 0) put((of >>> depth) & 1 ? other : segment, of, splitting[at + 1] ?? 0)
    }
    const first = (k & (2 ** depth - 1)) + 2 ** depth
    for (let at = first; at < this.#segments.length; at += 2 ** (depth + 1)) this.#segments[at] = other
  }
}

function newSegment(placeBits: number, depth: number): Segment {
  return { places: new Int32Array(2 * 2 ** placeBits), placeBits, count: 0, depth }
}

function put(segment: Segment, k: number, number: number): void {
  const { places, placeBits } = segment
  const mask = places.length - 1
  let at = 2 * (k >>> (HASH_BITS - placeBits))
  while (places[at + 1] !== 0) at = (at + 2) & mask
  places[at] = k
  places[at + 1] = number
  segment.count++
}

function resize(segment: Segment, placeBits: number): void {
  const { places } = segment
  segment.places = new Int32Array(2 * 2 ** placeBits)
  segment.placeBits = placeBits
  segment.count = 0
  for (let at = 0; at < places.length; at += 2)
    if (places[at + 1] !== 0) put(segment, places[at] ?? 0, places[at + 1] ?? 0)
}

/** Moves keys back into the gap, and on into the gaps that this leaves. Knuth, 6.4, algorithm R. */
function closeGap(segment: Segment, gap: number): void {
  const { places, placeBits } = segment
  const mask = places.length - 1
  for (let at = (gap + 2) & mask; places[at + 1] !== 0; at = (at + 2) & mask) {
    const k = places[at] ?? 0
    // If the gap is further back than the key's own place, the key must stay.
    if (((at - 2 * (k >>> (HASH_BITS - placeBits))) & mask) < ((at - gap) & mask)) continue
    places[gap] = k
    places[gap + 1] = places[at + 1] ?? 0
    gap = at
  }
  places[gap + 1] = 0
  segment.count--
}
