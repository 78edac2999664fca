/**
 * The cursors of `SCAN`. Clients store them as numbers, some as JavaScript numbers, so a cursor is a hash of the last
 * key scanned. Any node can look up that key by its hash, even after a restart, or after a delete as long as the
 * tombstone exists. This node also remembers its most recent cursors, because clients often delete the keys that they
 * have scanned.
 */

import { hashKey } from '../core/sketch/key-hash.ts'
import type { HostReads } from '../host/host-api.ts'

const CURSORS_MAX = 10_000
/** The width of the key hashes in the store's index. */
const INDEX_BITS = 31
/** Additional bits that distinguish keys whose index hashes collide. The total of 53 fits into a JavaScript number. */
const MORE_BITS = 22
/** An arbitrary seed, which must be the same on all nodes. */
const SEED = { k0: 1, k1: 2 }

export class ScanCursors {
  readonly #reads: Pick<HostReads, 'entriesWithKeyHashes' | 'keyHashOf'>
  /** The latest cursors with their keys, the oldest first. */
  readonly #keys = new Map<number, string>()

  constructor(reads: Pick<HostReads, 'entriesWithKeyHashes' | 'keyHashOf'>) {
    this.#reads = reads
  }

  /** Returns and remembers the cursor that continues a scan after this key. */
  add(key: string): number {
    const cursor = this.#cursorOf(key)
    this.#keys.delete(cursor)
    this.#keys.set(cursor, key)
    if (this.#keys.size > CURSORS_MAX) this.#keys.delete(this.#keys.keys().next().value ?? 0)
    return cursor
  }

  /** Returns the key of a cursor, or `undefined` if this node does not know it. */
  find(cursor: number): string | undefined {
    const found = this.#keys.get(cursor)
    if (found !== undefined) return found
    const entries = this.#reads.entriesWithKeyHashes([cursor % 2 ** INDEX_BITS])
    return entries.find(({ key }) => this.#cursorOf(key) === cursor)?.key
  }

  #cursorOf(key: string): number {
    const hash = { a: 0, b: 0 }
    hashKey(key, SEED, hash)
    return (hash.a >>> (32 - MORE_BITS)) * 2 ** INDEX_BITS + this.#reads.keyHashOf(key)
  }
}
