/**
 * An off-heap table that finds rows by a 31-bit hash k, using extendible hashing: a full segment is split in two, so no
 * change moves more than a few thousand rows. The table stores no keys. Several rows may share a k, in which case the
 * caller compares their keys.
 */

import { invariant } from '../../errors.ts'

/** The base-2 logarithm of the number of slots in a segment. */
const SLOT_BITS_MIN = 4
const SLOT_BITS_MAX = 13
const HASH_BITS = 31
const LOAD_MAX = 0.75
/**
 * A segment shrinks below this load factor. It is far from `LOAD_MAX`, so that a few changes cannot resize it again.
 */
const LOAD_MIN = 0.15

/**
 * A table with linear probing, starting at the slot given by the upper bits of k. Each slot has two numbers: k, and the
 * row plus 1, which is 0 if the slot is free.
 */
interface Segment {
  slots: Int32Array
  slotBits: number
  count: number
  /** The number of low bits of k that all rows in this segment have in common. */
  depth: number
}

/** Scratch space for the slots of a segment that is being split. */
const splitting = new Int32Array(2 * 2 ** SLOT_BITS_MAX)

export class RowHashTable {
  /** The segment for each value of the lower bits of k. */
  #segments: Segment[] = [newSegment(SLOT_BITS_MIN, 0)]

  /** The `nth` row with this k, counting from 0, or −1 if there are fewer. */
  rowAt(k: number, nth: number): number {
    const { slots, slotBits } = this.#segmentOf(k)
    const mask = slots.length - 1
    let left = nth
    for (let at = 2 * (k >>> (HASH_BITS - slotBits)); slots[at + 1] !== 0; at = (at + 2) & mask) {
      if (slots[at] !== k) continue
      if (left === 0) return (slots[at + 1] ?? 0) - 1
      left--
    }
    return -1
  }

  add(k: number, row: number): void {
    let segment = this.#segmentOf(k)
    while (segment.count + 1 > LOAD_MAX * (1 << segment.slotBits)) {
      if (segment.slotBits < SLOT_BITS_MAX) resize(segment, segment.slotBits + 1)
      else this.#split(segment, k)
      segment = this.#segmentOf(k)
    }
    put(segment, k, row + 1)
  }

  /** Replaces `row`, which must be in the table, with `next`. */
  replace(k: number, row: number, next: number): void {
    const segment = this.#segmentOf(k)
    segment.slots[slotOf(segment, k, row) + 1] = next + 1
  }

  /** Removes a row, which must be in the table. */
  remove(k: number, row: number): void {
    const segment = this.#segmentOf(k)
    const { slotBits } = segment
    closeGap(segment, slotOf(segment, k, row))
    if (slotBits > SLOT_BITS_MIN && segment.count < LOAD_MIN * 2 ** slotBits) resize(segment, slotBits - 1)
  }

  #segmentOf(k: number): Segment {
    return this.#segments[k & (this.#segments.length - 1)] as Segment
  }

  /**
   * Splits the segment of k by the next bit of its hashes. The segment keeps its memory: fresh memory costs more
   * time than the split.
   */
  #split(segment: Segment, k: number): void {
    const { depth, slots, slotBits } = segment
    if (2 ** depth === this.#segments.length) this.#segments = this.#segments.concat(this.#segments)
    const other = newSegment(slotBits, depth + 1)
    splitting.set(slots)
    slots.fill(0)
    segment.count = 0
    segment.depth = depth + 1
    for (let at = 0; at < slots.length; at += 2) {
      const of = splitting[at] ?? 0
      if (splitting[at + 1] !== 0) put((of >>> depth) & 1 ? other : segment, of, splitting[at + 1] ?? 0)
    }
    const first = (k & (2 ** depth - 1)) + 2 ** depth
    for (let at = first; at < this.#segments.length; at += 2 ** (depth + 1)) this.#segments[at] = other
  }
}

function newSegment(slotBits: number, depth: number): Segment {
  return { slots: new Int32Array(2 * 2 ** slotBits), slotBits, count: 0, depth }
}

function slotOf({ slots, slotBits }: Segment, k: number, row: number): number {
  let at = 2 * (k >>> (HASH_BITS - slotBits))
  while (slots[at + 1] !== row + 1) {
    invariant(slots[at + 1] !== 0, 'the hash table has the row')
    at = (at + 2) & (slots.length - 1)
  }
  return at
}

function put(segment: Segment, k: number, number: number): void {
  const { slots, slotBits } = segment
  const mask = slots.length - 1
  let at = 2 * (k >>> (HASH_BITS - slotBits))
  while (slots[at + 1] !== 0) at = (at + 2) & mask
  slots[at] = k
  slots[at + 1] = number
  segment.count++
}

function resize(segment: Segment, slotBits: number): void {
  const { slots } = segment
  segment.slots = new Int32Array(2 * 2 ** slotBits)
  segment.slotBits = slotBits
  segment.count = 0
  for (let at = 0; at < slots.length; at += 2) if (slots[at + 1] !== 0) put(segment, slots[at] ?? 0, slots[at + 1] ?? 0)
}

/** Deletes from a linear-probing table by shifting later rows back into the gap (Knuth, 6.4, algorithm R). */
function closeGap(segment: Segment, gap: number): void {
  const { slots, slotBits } = segment
  const mask = slots.length - 1
  for (let at = (gap + 2) & mask; slots[at + 1] !== 0; at = (at + 2) & mask) {
    const k = slots[at] ?? 0
    // A row must not move to before its home slot.
    if (((at - 2 * (k >>> (HASH_BITS - slotBits))) & mask) < ((at - gap) & mask)) continue
    slots[gap] = k
    slots[gap + 1] = slots[at + 1] ?? 0
    gap = at
  }
  slots[gap + 1] = 0
  segment.count--
}
