/**
 * Entries from behind damage in the log. The valid prefix of a damaged log is that of an old disk, so pulls bring
 * whatever other members hold. The remaining salvaged entries were seen by damaged nodes only.
 *
 * The node takes them in only after it has asked every member, since a member may have seen their deletion. It merges
 * them with the salvaged entries of other members, since the version vector may cover a run only if all its remaining
 * entries are here.
 */

import { compareVersions, type Entry, encodedSize, renewedEntry, type WrittenEntry } from '../model/entry.ts'
import { nameOf, type OriginId } from '../model/origin.ts'
import type { VersionVector } from '../model/version-vector.ts'
import type { LogRecord } from '../protocol/log-record.ts'
import type { Heartbeat } from '../protocol/message.ts'

/** Entries in one log record. */
const BATCH_MAX = 1_000
/** A log record ends at the entry that passes this many bytes. */
const BATCH_BYTES_MAX = 1024 * 1024

/** The questions that the present run of a member has answered. */
interface PullProgress {
  readonly run: OriginId
  /** After it sent its salvaged entries, this node also pulled all entries that it holds. */
  isPulled: boolean
}

export class SalvagedEntries {
  readonly counters = { entriesSalvaged: 0 }
  /** Salvaged records of members and forgotten runs, which the log must record again. */
  readonly memberRecords: LogRecord[] = []
  /** Part of the log is missing, so this node may have forgotten entries and members. */
  isPending = false
  /** All members have answered. The remaining entries are sorted and are being merged. */
  isApplying = false
  #entries: WrittenEntry[] = []
  /** Entries already merged. */
  #mergedCount = 0
  readonly #progress = new Map<string, PullProgress>()
  /** Origins in the salvaged records. Their nodes may have seen the missing part. */
  readonly origins: Set<OriginId> = new Set()

  /** The number of salvaged entries, those of other members with damaged logs included. */
  get count(): number {
    return this.#entries.length
  }

  /** The entries for other members. A touch stays here, since no other node may have its value. */
  toSend(): readonly Entry[] {
    // A checkpoint and the log behind it may both hold an entry.
    const sent = new Map<string, Entry>()
    for (const entry of this.#entries) if (entry.kind !== 'renewal') sent.set(versionKey(entry), entry)
    return [...sent.values()]
  }

  add(record: LogRecord): void {
    if ('versionVector' in record) for (const [origin] of record.versionVector) this.origins.add(origin)
    // A tombstone directly before an entry of its key only tells since when the key is held. Its version may be that of a
    // real write, which it would displace here.
    if (record.kind === 'held') this.#add(record.entries.filter(({ key }, at) => key !== record.entries[at + 1]?.key))
    // This includes staged entries, since their commit record may be lost.
    else if ('entries' in record) this.#add(record.entries)
  }

  /** Adds entries that were staged before the damage. */
  addStaged(entries: Iterable<Entry>): void {
    if (this.isPending) this.#add(entries)
  }

  /**
   * The next question for the present run of a member: first its salvaged entries, then those that it holds. In this
   * order no entry is missed that a member takes in meanwhile.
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
    const known = new Set(this.#entries.map(versionKey))
    this.#add(entries.filter((entry) => !known.has(versionKey(entry))))
  }

  /** All entries that a member holds have been pulled. */
  pulled(member: string): void {
    const progress = this.#progress.get(member)
    if (progress !== undefined) progress.isPulled = true
  }

  /** Drops entries that the version vector covers. */
  drop(versionVector: Pick<VersionVector, 'covers'>): void {
    if (this.#entries.length > 0) this.#entries = this.#entries.filter((entry) => !versionVector.covers(entry))
  }

  /**
   * The next batch of entries that no member holds, in rising order of version, so that the version vector is right
   * after each batch. Empty after the last. A touch is left out if its value is neither in `held` nor in the batch.
   */
  take(versionVector: Pick<VersionVector, 'covers'>, held: (key: string) => Entry | undefined): readonly Entry[] {
    if (!this.isApplying) this.#sort(versionVector)
    const batch: Entry[] = []
    for (let bytes = 0; batch.length < BATCH_MAX && bytes < BATCH_BYTES_MAX; bytes += encodedSize(batch.at(-1))) {
      const written = this.#entries[this.#mergedCount]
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
    this.#entries = []
    return batch
  }

  #add(entries: Iterable<WrittenEntry>): void {
    for (const entry of entries) {
      this.#entries.push(entry)
      this.origins.add(entry.origin)
    }
  }

  #sort(versionVector: Pick<VersionVector, 'covers'>): void {
    this.isApplying = true
    this.drop(versionVector)
    const sorted = this.#entries.sort(compareVersions)
    this.#entries = sorted.filter((entry, at) => at === 0 || compareVersions(entry, sorted[at - 1] ?? entry) !== 0)
    this.#mergedCount = 0
  }
}

function versionKey({ time, origin }: WrittenEntry): string {
  return `${time} ${origin}`
}
