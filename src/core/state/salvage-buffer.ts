/**
 * Holds salvaged entries within a memory bound. Other members usually have all but the latest of them, so a full buffer
 * omits its oldest entries. That loses nothing once the version vector covers them, since they would be dropped anyway.
 */

import { compareVersions, encodedSize, type WrittenEntry } from '../model/entry.ts'
import { VersionVector } from '../model/version-vector.ts'

/** The approximate size of the objects of a decoded entry. */
const ENTRY_OBJECT_BYTES = 250
/** After an overflow the buffer stays below this size, because the store is about to need the memory. */
const OVERFLOWED_BYTES_MAX = 16 * 2 ** 20
/** The objects live in the JavaScript heap, which is limited to about 4 GiB even on a large machine. */
const ENTRIES_MAX = 8_000_000

export type Covering = Pick<VersionVector, 'covers'>

export class SalvageBuffer {
  entries: WrittenEntry[] = []
  memoryBytes = 0
  /** The latest omitted write of each origin. */
  readonly #omitted = new VersionVector()
  /** The keys of the entries, and the size of one entry for each: an estimate of what the store will need. */
  readonly #keys = new Set<string>()
  #storeBytes = 0

  add(entry: WrittenEntry): void {
    this.entries.push(entry)
    this.memoryBytes += memoryBytesOf(entry)
    if (this.#keys.size >= ENTRIES_MAX || this.#keys.has(entry.key)) return
    this.#keys.add(entry.key)
    this.#storeBytes += encodedSize(entry)
  }

  keepOnly(isKept: (entry: WrittenEntry, at: number) => boolean): void {
    const kept = this.entries.filter(isKept)
    this.entries = []
    this.memoryBytes = 0
    this.#keys.clear()
    this.#storeBytes = 0
    for (const entry of kept) this.add(entry)
  }

  /** Omits all but a few MiB of the latest entries, unless the buffer and a store of its keys fit in `roomBytes`. */
  fitInto(roomBytes: number): void {
    if (this.memoryBytes <= OVERFLOWED_BYTES_MAX) return
    const fits = this.memoryBytes + this.#storeBytes <= roomBytes && this.entries.length <= ENTRIES_MAX
    if (fits && this.#omitted.size === 0) return
    let excessBytes = this.memoryBytes - OVERFLOWED_BYTES_MAX / 2
    let omittedCount = 0
    for (const entry of this.entries.sort(compareVersions)) {
      if (excessBytes <= 0) break
      this.#omitted.raise(entry.origin, entry.time)
      excessBytes -= memoryBytesOf(entry)
      omittedCount++
    }
    this.keepOnly((_, at) => at >= omittedCount)
  }

  /** Whether this vector covers all omitted entries. */
  isCompleteWith(versionVector: Covering): boolean {
    return this.#omitted.toEntries().every(([origin, time]) => versionVector.covers({ origin, time }))
  }
}

function memoryBytesOf(entry: WrittenEntry): number {
  return ENTRY_OBJECT_BYTES + encodedSize(entry)
}
