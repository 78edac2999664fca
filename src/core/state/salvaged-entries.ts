/**
 * Entries recovered from the part of a log that follows damage. The valid prefix of a damaged log is equivalent to an
 * older disk, so pulls restore whatever other members have. The salvaged entries that remain were seen only by nodes
 * with damaged logs.
 *
 * The node applies them only after it has pulled from every member, since a member may have seen their deletion. It
 * applies them together with the salvaged entries of other members, since the version vector may cover a run only if
 * this node has all its surviving entries.
 */

import { compareVersions, type Entry, encodedSize, renewedEntry, type WrittenEntry } from '../model/entry.ts'
import { nameOf, type OriginId } from '../model/origin.ts'
import type { LogRecord } from '../protocol/log-record.ts'
import type { Heartbeat } from '../protocol/message.ts'
import { type Covering, SalvageBuffer } from './salvage-buffer.ts'

/** The maximum number of entries in one log record. */
const BATCH_MAX = 1_000
/** A log record ends with the entry that reaches this size. */
const BATCH_BYTES_MAX = 1024 * 1024

/** The pulls that a member's current run has completed. */
interface PullProgress {
  readonly run: OriginId
  /** After the member's salvaged entries, this node has also pulled its stored entries. */
  isPulled: boolean
}

export class SalvagedEntries {
  readonly counters = { entriesSalvaged: 0 }
  /** Salvaged records of members and forgotten runs, which the log must record again. */
  readonly memberRecords: LogRecord[] = []
  /** Part of the log is missing, so this node may have lost entries and records of members. */
  isPending = false
  /** All members have answered. The remaining entries are sorted and are being merged. */
  isApplying = false
  readonly buffer: SalvageBuffer = new SalvageBuffer()
  /** Entries already merged. */
  #mergedCount = 0
  readonly #progress = new Map<string, PullProgress>()
  /** Origins in the salvaged records. Their nodes may have seen the missing part. */
  readonly origins: Set<OriginId> = new Set()

  /** The number of salvaged entries, those of other members with damaged logs included. */
  get count(): number {
    return this.buffer.entries.length
  }

  /** The entries to send to other members. Touches are omitted, since the receiver may not have their values. */
  toSend(): readonly Entry[] {
    // An entry may appear both in a checkpoint and in the log after it.
    const sent = new Map<string, Entry>()
    for (const entry of this.buffer.entries) if (entry.kind !== 'renewal') sent.set(versionKey(entry), entry)
    return [...sent.values()]
  }

  /** Skips the entries that `known` covers, such as those that an earlier start has restored. */
  add(record: LogRecord, known: Covering): void {
    if ('versionVector' in record) for (const [origin] of record.versionVector) this.origins.add(origin)
    // In a checkpoint, a tombstone directly before an entry with the same key only records since when the key has
    // existed. Skip it, because it could displace a real write with the same version.
    if (record.kind === 'held')
      this.#add(
        record.entries.filter(({ key }, at) => key !== record.entries[at + 1]?.key),
        known,
      )
    // This includes staged entries, since their commit record may be lost.
    else if ('entries' in record) this.#add(record.entries, known)
  }

  /** Adds entries that were staged before the damage. */
  addStaged(entries: Iterable<Entry>): void {
    if (this.isPending) this.#add(entries)
  }

  /**
   * What to pull next from a member's current run: first its salvaged entries, then its stored ones. This order cannot
   * miss an entry that the member moves into its store in between.
   */
  nextPullScope({ origin }: Heartbeat): 'salvaged' | 'missing' | undefined {
    if (!this.isPending) return undefined
    const progress = this.#progress.get(nameOf(origin))
    if (progress?.run !== origin) return 'salvaged'
    return progress.isPulled ? undefined : 'missing'
  }

  /** At least one member has sent its salvaged entries. */
  get hasAnyReply(): boolean {
    return this.#progress.size > 0
  }

  /** `run` of a member has sent its salvaged entries. */
  receive(member: string, run: OriginId, entries: readonly Entry[]): void {
    if (!this.isPending) return
    this.#progress.set(member, { run, isPulled: false })
    // The member may have sent these before, or received them from this node.
    const known = new Set(this.buffer.entries.map(versionKey))
    this.#add(entries.filter((entry) => !known.has(versionKey(entry))))
  }

  /** Records that all stored entries of a member have been pulled. */
  pulled(member: string): void {
    const progress = this.#progress.get(member)
    if (progress !== undefined) progress.isPulled = true
  }

  /** Drops entries that the version vector covers. */
  drop(versionVector: Covering): void {
    this.buffer.keepOnly((entry) => !versionVector.covers(entry))
  }

  /**
   * Returns the next batch of entries that no member has, or an empty one at the end. Entries are in ascending version
   * order, so that the version vector is correct after each batch. A touch is omitted if its value is neither in `held`
   * nor in the batch.
   */
  take(versionVector: Covering, held: (key: string) => Entry | undefined): readonly Entry[] {
    if (!this.isApplying) this.#sort(versionVector)
    const batch: Entry[] = []
    for (let bytes = 0; batch.length < BATCH_MAX && bytes < BATCH_BYTES_MAX; bytes += encodedSize(batch.at(-1))) {
      const written = this.buffer.entries[this.#mergedCount]
      if (written === undefined) break
      this.#mergedCount++
      const { key } = written
      const entry =
        written.kind === 'renewal'
          ? renewedEntry(written, batch.findLast((other) => other.key === key) ?? held(key))
          : written
      if (entry !== undefined) batch.push(entry)
    }
    this.counters.entriesSalvaged += batch.length
    if (batch.length > 0) return batch
    this.isPending = false
    this.isApplying = false
    this.#progress.clear()
    this.buffer.keepOnly(() => false)
    return batch
  }

  #add(entries: Iterable<WrittenEntry>, known?: Covering): void {
    for (const entry of entries) {
      if (known?.covers(entry) !== true) this.buffer.add(entry)
      this.origins.add(entry.origin)
    }
  }

  #sort(versionVector: Covering): void {
    this.isApplying = true
    this.drop(versionVector)
    const sorted = this.buffer.entries.sort(compareVersions)
    this.buffer.keepOnly((entry, at) => at === 0 || compareVersions(entry, sorted[at - 1] ?? entry) !== 0)
    this.#mergedCount = 0
  }
}

function versionKey({ time, origin }: WrittenEntry): string {
  return `${time} ${origin}`
}
