/**
 * The buffers that store the records of one table. New records are appended to the current chunk, and a replaced record
 * remains as dead space. This class allocates chunks, counts their dead space, and chooses which one to empty.
 */

import { HearsayError } from '../../errors.ts'
import type { AllocateChunk } from '../../ports.ts'
import { CHUNK_BITS, NO_BYTES, NO_WORDS } from './record-reader.ts'

const MIB_WORDS = 2 ** 18
const CHUNK_WORDS_MAX = 2 ** CHUNK_BITS
/** References have 32 bits. */
const CHUNKS_MAX = 2 ** (32 - CHUNK_BITS)
/** Reserved for deletes and for writes of other nodes, because failing to store those would break the replica. */
const CHUNKS_RESERVED = 8
/**
 * When fewer chunk numbers are free, short chunks are emptied so that their numbers can be reused for full-size ones.
 */
const CHUNKS_SCARCE = 64
/** Keeps small stores cheap, since simulations create thousands of them. */
const CHUNK_WORDS_MIN = 256
/** From this size on, a store uses large chunks. The memory of small ones may never be returned to the system. */
const LARGE_STORE_WORDS = 8 * MIB_WORDS
const LARGE_CHUNK_WORDS_MIN = 8 * MIB_WORDS
/**
 * Limits a large chunk to this share of the store, because a few may be mostly dead or await garbage collection.
 */
const LARGE_CHUNK_SHARE = 1 / 32

/** The size of the chunks of a store with this many bytes of records, unless a single record needs more. */
export function largeChunkBytes(liveBytes: number): number {
  const shareWords = Math.floor((liveBytes / 4) * LARGE_CHUNK_SHARE)
  return 4 * Math.min(CHUNK_WORDS_MAX, Math.max(LARGE_CHUNK_WORDS_MIN, shareWords))
}

/** For stores whose memory need not return to the operating system, such as those of the simulator. */
export const allocatePlainChunk: AllocateChunk = (bytes) => new ArrayBuffer(bytes)

export class Chunks {
  /** Two views of each chunk. */
  readonly words: Int32Array[] = []
  readonly bytes: Uint8Array[] = []
  /** The number of words used in each chunk, including dead records. Read-only for other classes. */
  readonly used: number[] = []
  /** Invariant: `deadWords` ≤ `usedWords`, and both are sums over all chunks. */
  usedWords = 0
  deadWords = 0
  /** A view of the chunk that `withRoomFor` returned last. */
  view: DataView = new DataView(NO_BYTES.buffer)
  readonly #dead: number[] = []
  readonly #freeNumbers: number[] = []
  /** The chunk that gets new records; −1 if the next record needs a new one. */
  #current = -1
  readonly #allocateChunk: AllocateChunk

  constructor(allocateChunk: AllocateChunk) {
    this.#allocateChunk = allocateChunk
  }

  /** Whether only the reserve is left. */
  get areExhausted(): boolean {
    return this.#freeCount < CHUNKS_RESERVED
  }

  get areScarce(): boolean {
    return this.#freeCount < CHUNKS_SCARCE
  }

  /** Whether at most a quarter of all chunks is in use. */
  get arePlentiful(): boolean {
    return this.#freeCount >= 0.75 * CHUNKS_MAX
  }

  get #freeCount(): number {
    return CHUNKS_MAX - this.used.length + this.#freeNumbers.length
  }

  /** Returns a chunk with at least this many free words, starting at `used[chunk]`. */
  withRoomFor(words: number): number {
    const { length } = this.words[this.#current] ?? NO_WORDS
    if ((this.used[this.#current] ?? 0) + words > length) this.#current = this.#allocate(words)
    return this.#current
  }

  /** A record of this size has been written to the end of the chunk. */
  append(chunk: number, words: number): void {
    this.used[chunk] = (this.used[chunk] ?? 0) + words
    this.usedWords += words
  }

  /** Marks a record of this size as dead. Returns whether that emptied and released its chunk. */
  kill(chunk: number, words: number): boolean {
    this.#dead[chunk] = (this.#dead[chunk] ?? 0) + words
    this.deadWords += words
    return chunk !== this.#current && this.releaseIfDead(chunk)
  }

  /** Releases a chunk without living records. Readers that still have views of it keep its memory. */
  releaseIfDead(chunk: number): boolean {
    const used = this.used[chunk] ?? 0
    if (this.#dead[chunk] !== used) return false
    this.usedWords -= used
    this.deadWords -= used
    this.used[chunk] = 0
    this.#dead[chunk] = 0
    this.words[chunk] = NO_WORDS
    this.bytes[chunk] = NO_BYTES
    this.#freeNumbers.push(chunk)
    return true
  }

  /** Returns the chunk with the greatest share of wasted space above `shareMin`, or −1. It gets no further records. */
  chooseToEmpty(shareMin: number): number {
    let chosen = -1
    let greatest = shareMin
    for (let chunk = 0; chunk < this.used.length; chunk++) {
      const share = this.#wastedShareOf(chunk)
      if (share <= greatest) continue
      greatest = share
      chosen = chunk
    }
    if (chosen === this.#current) this.#current = -1
    return chosen
  }

  #wastedShareOf(chunk: number): number {
    const used = this.used[chunk] ?? 0
    const dead = this.#dead[chunk] ?? 0
    if (used === 0) return 0
    // Otherwise a small store with a busy key would allocate a chunk for every few writes.
    if (chunk === this.#current) return dead > MIB_WORDS && 2 * dead > used ? dead / used : 0
    return this.areScarce ? 1 - (used - dead) / CHUNK_WORDS_MAX : dead / used
  }

  #allocate(recordWords: number): number {
    const chunk = this.#freeNumbers.pop() ?? this.used.length
    if (chunk >= CHUNKS_MAX)
      throw new HearsayError('ERR_OVERLOADED', 'a node holds at most 16 GiB of keys and values up to 4 KiB')
    const liveWords = this.usedWords - this.deadWords
    const isLarge = liveWords + recordWords >= LARGE_STORE_WORDS
    const wanted = isLarge ? largeChunkBytes(4 * liveWords) / 4 : Math.min(MIB_WORDS, this.usedWords)
    const length = Math.min(CHUNK_WORDS_MAX, Math.max(CHUNK_WORDS_MIN, 2 * recordWords, wanted))
    const buffer = isLarge ? this.#allocateChunk(4 * length) : new ArrayBuffer(4 * length)
    this.words[chunk] = new Int32Array(buffer, 0, length)
    this.bytes[chunk] = new Uint8Array(buffer, 0, 4 * length)
    this.used[chunk] = 0
    this.#dead[chunk] = 0
    this.view = new DataView(buffer)
    return chunk
  }
}
