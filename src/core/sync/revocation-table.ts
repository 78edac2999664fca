/**
 * The revocations of tokens that a node knows, by author: those in its store, and the *early* ones, which it has fetched
 * ahead of its version vector. Only access checks see an early revocation. It is not merged into the store, because that
 * would show part of a batch, and would make an interrupted pull look like a divergence.
 */

import { compareEntries, type Entry, encodedSize, entrySize, isExpired } from '../model/entry.ts'
import { REVOKED_PREFIX } from '../model/key.ts'
import type { OriginId } from '../model/origin.ts'
import { type VectorEntries, VersionVector } from '../model/version-vector.ts'
import { batchesOf, type LogRecord } from '../protocol/log-record.ts'
import type { RevocationsReply } from '../protocol/message.ts'
import type { ReplicaState } from '../state/replica-state.ts'
import type { RowObserver, RowState } from '../store/row-observer.ts'
import { detachedEntry } from '../store/table/detached-values.ts'

/** Enough for about 100,000 early revocations. Further ones arrive only with the rest of the data. */
const EARLY_BYTES_MAX = 32 * 1024 * 1024
/** The heap of an early revocation, without its key and value. */
const EARLY_ENTRY_BYTES = 280
const PAGE_ENTRIES_MAX = 1_024

interface Authored {
  readonly rows: Set<number>
  /** In ascending order of time. */
  readonly early: Set<Entry>
  /** No revocation of this author has had a later time here. */
  latest: number
}

export class RevocationTable implements RowObserver {
  /** Counts the changes that may invalidate a token. Read-only for other classes. */
  changes = 0
  readonly #state: ReplicaState
  readonly #authors = new Map<OriginId, Authored>()
  /** The authors whose `latest` has risen since `takeNews`. */
  readonly #news = new Set<OriginId>()
  /** By key. Each is newer than the stored entry of its key. */
  readonly #early = new Map<string, Entry>()
  #earlyBytes = 0
  /** Like the version vector, but for fetched revocations alone. */
  readonly #fetched = new VersionVector()

  constructor(state: ReplicaState) {
    this.#state = state
    state.store.observe(this)
  }

  get isFull(): boolean {
    return this.#earlyBytes >= EARLY_BYTES_MAX
  }

  /** The time up to which this node has seen all revocations by this author. */
  knownUpTo(author: OriginId): number {
    return Math.max(this.#state.coverage.versionVector.get(author), this.#fetched.get(author))
  }

  /** The value of an early revocation, which takes precedence over the stored one. */
  earlyValue(key: string, unixMs: number): Uint8Array | undefined {
    const entry = this.#early.get(key)
    if (entry === undefined || isExpired(entry, unixMs) || this.#isObsolete(entry)) return undefined
    return entry.value
  }

  /** The time of each author's latest revocation. */
  latest(): VectorEntries {
    return [...this.#authors].map(([author, { latest }]) => [author, latest])
  }

  /** The part of `latest` that has changed since the previous call. */
  takeNews(): VectorEntries {
    if (this.#news.size === 0) return []
    const news = this.latest().filter(([author]) => this.#news.has(author))
    this.#news.clear()
    return news
  }

  /** The oldest revocations by these authors after these times, so that the receiver never has a gap. */
  page(after: VectorEntries, bytesMax: number): Pick<RevocationsReply, 'revocations' | 'isComplete'> {
    const { records } = this.#state.store
    let oldest: { readonly time: number; readonly source: Entry | number }[] = []
    let endTime = Number.POSITIVE_INFINITY
    let count = 0
    const trim = (): void => {
      oldest = oldest.sort((a, b) => a.time - b.time).slice(0, PAGE_ENTRIES_MAX)
      endTime = oldest[PAGE_ENTRIES_MAX - 1]?.time ?? endTime
    }
    const consider = (source: Entry | number, time: number, known: number): void => {
      if (time <= known) return
      count++
      if (time < endTime) oldest.push({ time, source })
      if (oldest.length === 2 * PAGE_ENTRIES_MAX) trim()
    }
    for (const [author, known] of new Map(after)) {
      const authored = this.#authors.get(author)
      for (const row of authored?.rows ?? []) consider(row, records.timeAt(row), known)
      for (const entry of authored?.early ?? []) consider(entry, entry.time, known)
    }
    trim()
    const borrowed = oldest.map(({ source }) => (typeof source === 'number' ? records.borrowAt(source) : source))
    const [page = []] = batchesOf(borrowed, encodedSize, bytesMax)
    return { revocations: page.map(detachedEntry), isComplete: page.length === count }
  }

  /** Adds a page from a peer or from the log, and returns the revocations that were new. */
  addEarly(page: readonly Entry[]): readonly Entry[] {
    const added: Entry[] = []
    for (const borrowed of page) {
      const isUnseen = this.#fetched.raise(borrowed.origin, borrowed.time)
      if (!isUnseen || this.#isObsolete(borrowed)) continue
      const former = this.#early.get(borrowed.key)
      if (former !== undefined && compareEntries(former, borrowed) >= 0) continue
      if (former !== undefined) this.#dropEarly(former)
      const entry = detachedEntry(borrowed)
      this.#early.set(entry.key, entry)
      this.#earlyBytes += EARLY_ENTRY_BYTES + entrySize(entry)
      this.#noteWrite(entry.origin, entry.time).early.add(entry)
      added.push(entry)
    }
    return added
  }

  /** Drops the early revocations that a catch-up has covered without storing them, because they were deleted since. */
  dropCovered(): void {
    const { store, coverage } = this.#state
    if (this.#early.size === 0 || store.isApplying) return
    for (const { early } of this.#authors.values()) {
      for (const entry of early) {
        if (!coverage.versionVector.covers(entry)) break
        this.#dropEarly(entry)
      }
    }
  }

  /** The early revocations, for a checkpoint. */
  records(recordBytes: number): readonly LogRecord[] {
    const batches = [...batchesOf(this.#early.values(), encodedSize, recordBytes)]
    return batches.filter(({ length }) => length > 0).map((revocations) => ({ kind: 'revocations', revocations }))
  }

  rowWillChange(row: number): void {
    if (this.#authors.size === 0 || !this.#isRevocation(row)) return
    const { origin } = this.#state.store.records.headAt(row)
    this.#authors.get(origin)?.rows.delete(row)
    this.#dropIfEmpty(origin)
  }

  rowChanged(row: number, _: RowState, is: RowState): void {
    if (is === 'empty' || !this.#isRevocation(row)) return
    const stored = this.#state.store.records.borrowAt(row)
    this.#noteWrite(stored.origin, stored.time).rows.add(row)
    const early = this.#early.get(stored.key)
    if (early !== undefined && compareEntries(stored, early) >= 0) this.#dropEarly(early)
  }

  /** Runs for every write, so it does not decode the key. */
  #isRevocation(row: number): boolean {
    const { records } = this.#state.store
    records.locateKey(row)
    const { keyBytes, keyStart, keyEnd } = records
    if (keyEnd - keyStart < REVOKED_PREFIX.length) return false
    for (let at = 0; at < REVOKED_PREFIX.length; at++)
      if (keyBytes[keyStart + at] !== REVOKED_PREFIX.charCodeAt(at)) return false
    return true
  }

  /** Whether the store has this write, or has had a newer one. */
  #isObsolete(entry: Entry): boolean {
    const { store, coverage } = this.#state
    const held = store.borrow(entry.key)
    return coverage.versionVector.covers(entry) || (held !== undefined && compareEntries(held, entry) >= 0)
  }

  #noteWrite(author: OriginId, time: number): Authored {
    const authored = this.#authors.getOrInsertComputed(author, () => ({ rows: new Set(), early: new Set(), latest: 0 }))
    if (time > authored.latest) this.#news.add(author)
    authored.latest = Math.max(authored.latest, time)
    this.changes++
    return authored
  }

  #dropEarly(entry: Entry): void {
    this.#early.delete(entry.key)
    this.#earlyBytes -= EARLY_ENTRY_BYTES + entrySize(entry)
    this.#authors.get(entry.origin)?.early.delete(entry)
    this.#dropIfEmpty(entry.origin)
  }

  #dropIfEmpty(author: OriginId): void {
    const authored = this.#authors.get(author)
    if (authored?.rows.size === 0 && authored.early.size === 0) this.#authors.delete(author)
  }
}
