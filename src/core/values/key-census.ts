/**
 * Counts the visible keys of a few groups, such as the databases of a Redis port, without scanning them.
 *
 * Invariant: once nothing is pending, each visible key is represented by exactly one row of the store. That is the row
 * of its plain value if it has one, and otherwise one row of its merged value. A plain value is counted when it
 * changes. Deciding whether a merged value is visible is slower, so it is only marked, and examined at the next
 * `catchUp`.
 */

import { isHiddenKey, ownerOf } from '../model/hidden-key.ts'
import { NO_CLASS, RowClasses } from '../store/indexes/row-classes.ts'
import type { RowState } from '../store/row-observer.ts'
import type { Store } from '../store/store.ts'
import { RowSet } from '../store/table/row-set.ts'
import type { MergedValues } from './merged-values.ts'
import type { VisibleEntries } from './visible-entries.ts'

/** Rows that one slice examines: some 10 ms of work if each is a merged value. */
const SLICE_ROWS = 1_000
/** Keys from which the average expiry is estimated. */
const EXPIRY_SAMPLES = 64
/** Multiples of this number spread evenly over the ranks, and do not correlate with periodic patterns in the keys. */
const GOLDEN_RATIO = (1 + Math.sqrt(5)) / 2
const NO_ROW = -1

export interface KeyGroups {
  /** At most 127. */
  readonly count: number
  /** A number below `count`; `undefined` if the key belongs to no group. */
  groupOf(key: string): number | undefined
}

export interface GroupCount {
  readonly keys: number
  /** The number of keys with an expiry. */
  readonly expiring: number
}

interface CensusPorts {
  readonly store: Store
  readonly values: MergedValues
  readonly visible: VisibleEntries
  /** Completes all merged values, and expires a slice of the values that are due. Returns whether none is left. */
  settle(): boolean
}

export class KeyCensus {
  readonly #ports: CensusPorts
  readonly #groups: KeyGroups
  /** Two classes for each group: keys without an expiry, and keys with one. */
  readonly #classes: RowClasses
  /** The rows below this one are older than the census, and not examined yet. */
  #unexaminedRows: number
  /** The rows of changed merged values that have no index. */
  readonly #changedRows = new RowSet()
  #changedRowCursor: Iterator<number, undefined> = this.#changedRows[Symbol.iterator]()
  /** Indexed values have too many rows to mark, so they are tracked by key. */
  readonly #changedIndexed = new Set<string>()
  readonly #rowOfIndexed = new Map<string, number>()

  /** A store has at most one census. */
  constructor(ports: CensusPorts, groups: KeyGroups) {
    const { store } = ports
    this.#ports = ports
    this.#groups = groups
    this.#classes = new RowClasses(2 * groups.count)
    this.#unexaminedRows = store.records.rowsEnd
    store.observe({ rowChanged: (row, was, is) => this.#rowChanged(row, was, is) })
  }

  /**
   * Brings the counts up to date, and yields between slices. Once it finishes, the other methods are exact until the
   * next write. Each slice also examines what has changed since the previous one, so it terminates even while writes
   * continue. A slice reads the scope `values`.
   */
  *catchUp(): Generator<void, void> {
    for (let targetRows = this.#pendingRows - SLICE_ROWS; ; targetRows -= SLICE_ROWS) {
      const isSettled = this.#ports.settle()
      while (this.#pendingRows > Math.max(0, targetRows)) this.#examineNext()
      if (this.#pendingRows === 0 && isSettled) return
      yield
    }
  }

  countOf(group: number): GroupCount {
    const expiring = this.#classes.countOf(classOf(group, true))
    return { keys: this.#classes.countOf(classOf(group, false)) + expiring, expiring }
  }

  /** Maps each rank below the group's key count to a different key, in no particular order. */
  keyAt(group: number, rank: number): string {
    const lasting = this.#classes.countOf(classOf(group, false))
    return rank < lasting ? this.#keyIn(classOf(group, false), rank) : this.#keyIn(classOf(group, true), rank - lasting)
  }

  /** The average expiry in Unix ms, sampled if many keys expire; `undefined` if none does. */
  averageExpiryOf(group: number): number | undefined {
    const { store, visible } = this.#ports
    const { expiring } = this.countOf(group)
    const samples = Math.min(expiring, EXPIRY_SAMPLES)
    let sum = 0
    for (let at = 0; at < samples; at++) {
      const rank = samples === expiring ? at : Math.floor(((at * GOLDEN_RATIO) % 1) * expiring)
      const key = this.#keyIn(classOf(group, true), rank)
      sum += visible.merged(key)?.expiresAt ?? store.heldWithoutValue(key)?.expiresAt ?? 0
    }
    return samples === 0 ? undefined : sum / samples
  }

  get #pendingRows(): number {
    return this.#unexaminedRows + this.#changedRows.size + this.#changedIndexed.size
  }

  #keyIn(rowClass: number, rank: number): string {
    const key = this.#ports.store.records.keyAt(this.#classes.rowAt(rowClass, rank))
    return isHiddenKey(key) ? ownerOf(key) : key
  }

  #rowChanged(row: number, was: RowState, is: RowState): void {
    // A busy counter changes many times between two examinations, and marking it once is enough.
    const isMarked = this.#changedRows.has(row) && this.#ports.values.families.isListed(row)
    if (isMarked && was === 'living' && is === 'living') return
    const { records } = this.#ports.store
    const key = records.keyAt(row)
    if (isHiddenKey(key)) {
      this.#classes.set(row, NO_CLASS)
      this.#markValue(ownerOf(key))
      return
    }
    this.#classes.set(row, is === 'living' ? this.#classOf(key, Number.isFinite(records.expiryAt(row))) : NO_CLASS)
    if (this.#ports.values.families.has(key)) this.#markValue(key)
  }

  /** Excludes a merged value from the counts until it is examined. */
  #markValue(key: string): void {
    if (this.#isIndexed(key)) {
      this.#uncountIndexed(key)
      this.#changedIndexed.add(key)
      return
    }
    this.#rowOfIndexed.delete(key)
    this.#changedIndexed.delete(key)
    for (const part of this.#ports.values.families.rowsOf(key)) {
      for (const row of part) {
        this.#classes.set(row, NO_CLASS)
        this.#changedRows.add(row)
      }
    }
  }

  #uncountIndexed(key: string): void {
    const counted = this.#rowOfIndexed.get(key)
    // A value that has just become indexed is still counted through one of its rows.
    const parts = counted === undefined ? this.#ports.values.families.rowsOf(key) : [[counted]]
    for (const part of parts) for (const row of part) if (row !== NO_ROW) this.#classes.set(row, NO_CLASS)
    this.#rowOfIndexed.set(key, NO_ROW)
  }

  #examineNext(): void {
    if (this.#unexaminedRows > 0) {
      this.#unexaminedRows--
      this.#examineRow(this.#unexaminedRows)
      return
    }
    if (this.#changedRows.size > 0) {
      this.#examineRow(this.#takeChangedRow())
      return
    }
    const [key = ''] = this.#changedIndexed
    this.#changedIndexed.delete(key)
    this.#examineValue(key)
  }

  #takeChangedRow(): number {
    while (true) {
      const { value: row } = this.#changedRowCursor.next()
      if (row === undefined) this.#changedRowCursor = this.#changedRows[Symbol.iterator]()
      else if (this.#changedRows.delete(row)) return row
    }
  }

  #examineRow(row: number): void {
    const { store } = this.#ports
    if (!store.records.isUsed(row)) return
    const storedKey = store.records.keyAt(row)
    if (!isHiddenKey(storedKey)) {
      const isExpiring = Number.isFinite(store.records.expiryAt(row))
      this.#classes.set(row, store.stateOf(row) === 'living' ? this.#classOf(storedKey, isExpiring) : NO_CLASS)
      return
    }
    const key = ownerOf(storedKey)
    if (!this.#isIndexed(key)) this.#examineValue(key)
    else if (!this.#rowOfIndexed.has(key)) this.#markValue(key)
  }

  #examineValue(key: string): void {
    const { store, visible } = this.#ports
    const isIndexed = this.#isIndexed(key)
    if (!isIndexed) {
      this.#rowOfIndexed.delete(key)
      for (const row of this.#rowsOf(key)) {
        this.#classes.set(row, NO_CLASS)
        this.#changedRows.delete(row)
      }
    }
    const [row] = this.#rowsOf(key)
    const plain = store.borrowStored(key)
    const isCountedAsPlain = plain?.kind === 'live' && !store.isLapsed(plain)
    // The cluster keeps entries of its own under the empty key.
    if (row === undefined || isCountedAsPlain || key === '') return
    const value = visible.merged(key)
    if (value?.kind !== 'live') return
    this.#classes.set(row, this.#classOf(key, value.expiresAt !== undefined))
    if (isIndexed) this.#rowOfIndexed.set(key, row)
  }

  #isIndexed(key: string): boolean {
    return this.#ports.values.families.indexedOf(key) !== undefined
  }

  /** The living rows of a merged value. */
  *#rowsOf(key: string): Generator<number, void> {
    for (const part of this.#ports.values.families.rowsOf(key)) yield* part
  }

  #classOf(key: string, isExpiring: boolean): number {
    const group = this.#groups.groupOf(key)
    return group === undefined ? NO_CLASS : classOf(group, isExpiring)
  }
}

function classOf(group: number, isExpiring: boolean): number {
  return 1 + 2 * group + Number(isExpiring)
}
