/**
 * Finds rows by a 31-bit hash k: a hash table in segments, outside the heap. A full segment is split in two, so that no
 * change moves more than a few thousand rows. The table holds no keys. Several rows may share a k, and the owner compares
 * their keys.
 */

import { invariant } from '../../errors.ts'

/** Places of a segment, as powers of two. */
const PLACE_BITS_MIN = 4
const PLACE_BITS_MAX = 13
const HASH_BITS = 31
const LOAD_MAX = 0.75
/** Below this load a segment shrinks. Far from `LOAD_MAX`, so that a few additions and removals do not move all rows again. */
const LOAD_MIN = 0.15

/**
 * Two numbers per place: k, and the row plus 1; 0 marks a free place. A row stands at the place of the upper bits of k or
 * after it, wrapping around at the end, with no free place between.
 */
interface Segment {
  places: Int32Array
  placeBits: number
  count: number
  /** The segment holds all rows whose k has these lower bits. */
  depth: number
}

/** The places of a segment while it is split. */
const splitting = new Int32Array(2 * 2 ** PLACE_BITS_MAX)

export class RowHashTable {
  /** The segment for each value of the lower bits of k. */
  #segments: Segment[] = [newSegment(PLACE_BITS_MIN, 0)]

  /** One of the rows with this k, counted from 0; −1 if there are not so many. */
  rowAt(k: number, nth: number): number {
    const { places, placeBits } = this.#segmentOf(k)
    const mask = places.length - 1
    let left = nth
    for (let at = 2 * (k >>> (HASH_BITS - placeBits)); places[at + 1] !== 0; at = (at + 2) & mask) {
      if (places[at] !== k) continue
      if (left === 0) return (places[at + 1] ?? 0) - 1
      left--
    }
    return -1
  }

  add(k: number, row: number): void {
    let segment = this.#segmentOf(k)
    while (segment.count + 1 > LOAD_MAX * (1 << segment.placeBits)) {
      if (segment.placeBits < PLACE_BITS_MAX) resize(segment, segment.placeBits + 1)
      else this.#split(segment, k)
      segment = this.#segmentOf(k)
    }
    put(segment, k, row + 1)
  }

  /** Puts `next` in the place of a row that the table has. */
  replace(k: number, row: number, next: number): void {
    const segment = this.#segmentOf(k)
    segment.places[placeOf(segment, k, row) + 1] = next + 1
  }

  /** Removes a row that the table has. */
  remove(k: number, row: number): void {
    const segment = this.#segmentOf(k)
    const { placeBits } = segment
    closeGap(segment, placeOf(segment, k, row))
    if (placeBits > PLACE_BITS_MIN && segment.count < LOAD_MIN * 2 ** placeBits) resize(segment, placeBits - 1)
  }

  #segmentOf(k: number): Segment {
    return this.#segments[k & (this.#segments.length - 1)] as Segment
  }

  /**
   * Splits the segment of k by the next bit of its hashes. The segment keeps its memory: fresh memory costs more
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

function placeOf({ places, placeBits }: Segment, k: number, row: number): number {
  let at = 2 * (k >>> (HASH_BITS - placeBits))
  while (places[at + 1] !== row + 1) {
    invariant(places[at + 1] !== 0, 'the hash table has the row')
    at = (at + 2) & (places.length - 1)
  }
  return at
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
