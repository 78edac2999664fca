/**
 * Groups the rows of the store by merged value. A *family* contains the living internal entries of a value, so readers
 * never have to skip *ended* (removed or expired) ones. It keeps only the latest ended row, which may determine the
 * value's version.
 *
 * The rule `listed`: a family with few rows and no markers is a linked list outside the heap, with the ended row first
 * and then the living rows in key order. Every other family is an `IndexedFamily` object, and its value gets an index.
 */

import { invariant } from '../../errors.ts'
import type { Entry } from '../../model/entry.ts'
import { EXPIRY_MARKER, isMarkerKey, isShardKey, ownerOf } from '../../model/hidden-key.ts'
import { BATCHES, HISTORY } from '../../model/history-key.ts'
import { compareRows } from '../../store/indexes/key-sort.ts'
import { SortedRows } from '../../store/indexes/sorted-rows.ts'
import type { RowObserver, RowState } from '../../store/row-observer.ts'
import type { Store } from '../../store/store.ts'
import { detachedEntry } from '../../store/table/detached-values.ts'
import type { EntryRecords } from '../../store/table/entry-records.ts'
import { keyBytesOf } from '../../store/table/key-bytes.ts'
import { RowNumbers } from '../../store/table/row-numbers.ts'
import { RowSet } from '../../store/table/row-set.ts'
import { isBareCount } from '../counter-shard.ts'
import { FamilySet } from './family-set.ts'
import { FamilyTable, FIRST_OBJECT, NO_FAMILY, nameEndOf } from './family-table.ts'

/** Each call on a listed value reads all its rows, as Redis reads a listpack. */
export const LISTED_ROWS_MAX = 64
export const NO_ROW = -1
/** Estimated memory for a family in the table, for a row in its family, and for an object with its index. */
const FAMILY_BYTES = 16
const ROW_BYTES = 8
const OBJECT_BYTES = 2_500
/** The store's overhead per row, excluding the key and value. */
export const STORED_ROW_BYTES = 70
const SHARD = '+'.charCodeAt(0)
const REQUEST = 'x'.charCodeAt(0)
const MARKER_LETTERS: readonly number[] = ['d'.charCodeAt(0), 'e'.charCodeAt(0)]
const NO_NAME = new Uint8Array(0)
const HISTORY_PREFIX = keyBytesOf(HISTORY)
const BATCHES_PREFIX = keyBytesOf(BATCHES)

export interface IndexedFamily {
  readonly key: string
  /** The living rows without the markers, in any order. */
  readonly rows: SortedRows
  markers: readonly number[]
  endedRow: number
  /** The memory used by all living rows. */
  bytes: number
  /** HLC of the latest write to any row since this object was created. */
  latestAt: number
  /** The time of the oldest entry that any of its rows has had, HLC. */
  heldSince: number
}

/** The entry in a row of an indexed family was written, was dropped or has expired. */
export interface FamilyChange {
  readonly family: IndexedFamily
  readonly row: number
  readonly key: string
  /** The entry that the row had before, if it is a shard and the family has a marker. */
  readonly former: Entry | undefined
  /** Only the content of a living entry has changed, and the family has no markers. */
  readonly isRenewed: boolean
}

export class Families implements RowObserver {
  /** The rows whose values may need upkeep. `Upkeep` drains this set. */
  readonly changedRows: RowSet = new RowSet()
  /** The families that have changed since `KeyCount` examined them, and those that it found to add no key. */
  readonly uncounted: FamilySet = new FamilySet()
  readonly surplus: FamilySet = new FamilySet()
  /** The number of families with living rows, and of all living hidden rows. Read-only for other classes. */
  livingCount = 0
  livingRows = 0
  /** Whether the store has ever contained a hidden key, and whether a client's key has ever started with U+10FFFF. */
  hasEverHeld = false
  hasLastKeys = false
  /** The hidden entries of agreed batches do not count for `hasEverHeld`, which would slow down plain calls for good. */
  hasHeldBatch = false
  /** Cleared when the first indexes are created. Until then, only the changes that the rule `owed` needs are reported. */
  isReplaying = true
  readonly #store: Store
  readonly #records: EntryRecords
  readonly #table: FamilyTable
  /** For each row in a list, the next row plus 2. So 1 ends a list, and 0 marks a row that is in none. */
  readonly #links = new RowNumbers(Uint32Array)
  /** The listed rows that have ended. Each is the first of its list. */
  readonly #endedRows = new RowSet()
  readonly #objects = new Map<number, IndexedFamily & { readonly name: Uint8Array }>()
  readonly #freeNumbers: number[] = []
  #changes: FamilyChange[] = []
  /** The previous state of the row that is changing, saved by `rowWillChange`. */
  #previousExpiry = 0
  #previousBytes = 0
  #previousEntry: Entry | undefined

  constructor(store: Store) {
    this.#store = store
    this.#records = store.records
    this.#table = new FamilyTable(store.summary.seed, store.records, (at) => this.#objects.get(at)?.name ?? NO_NAME)
    store.observe(this)
  }

  get memoryBytes(): number {
    return FAMILY_BYTES * this.#table.size + ROW_BYTES * this.livingRows + OBJECT_BYTES * this.#objects.size
  }

  /** Whether the store contains internal entries for this key. */
  has(key: string): boolean {
    return this.numberOf(key) !== NO_FAMILY
  }

  /** The number of a value's family, or `NO_FAMILY`. It is valid until the family changes. */
  numberOf(key: string): number {
    if (this.#table.size === 0) return NO_FAMILY
    this.#table.selectKey(key)
    return this.#table.find()
  }

  keyOf(number: number): string {
    return number >= FIRST_OBJECT ? this.#objectOf(number).key : ownerOf(this.#records.keyAt(number))
  }

  /** The object of a value's family, or else the first row of its list; `NO_ROW` without a family. */
  find(key: string): IndexedFamily | number {
    const number = this.numberOf(key)
    return number >= FIRST_OBJECT ? this.#objectOf(number) : number
  }

  indexedOf(key: string): IndexedFamily | undefined {
    const found = this.#objects.size === 0 ? NO_ROW : this.find(key)
    return typeof found === 'number' ? undefined : found
  }

  indexed(): Iterable<IndexedFamily> {
    return this.#objects.values()
  }

  /** The first living row of the list that begins at `head`, or `NO_ROW`. */
  firstLivingOf(head: number): number {
    return head !== NO_ROW && this.#endedRows.has(head) ? this.nextOf(head) : head
  }

  isListed(row: number): boolean {
    return this.#links.get(row) !== 0
  }

  nextOf(row: number): number {
    return this.#links.get(row) - 2
  }

  /** The living rows of a value, excluding markers, in several arrays. Later changes do not modify the arrays. */
  rowsOf(key: string): readonly (Uint32Array | readonly number[])[] {
    const found = this.find(key)
    return typeof found === 'number' ? [this.#livingRowsFrom(found)] : found.rows.list()
  }

  /** One living row of a value, or `NO_ROW`. */
  anyLivingRowOf(key: string): number {
    const found = this.find(key)
    if (typeof found === 'number') return this.firstLivingOf(found)
    return found.markers[0] ?? (found.rows.size > 0 ? found.rows.first : NO_ROW)
  }

  /** The row of the latest entry that has ended, or `NO_ROW`. */
  endedRowOf(key: string): number {
    const found = this.find(key)
    if (typeof found !== 'number') return found.endedRow
    return this.firstLivingOf(found) === found ? NO_ROW : found
  }

  /** Returns the changes of indexed families since the last call. Call it before `Store.advance`, which reuses rows. */
  takeChanges(): readonly FamilyChange[] {
    const changes = this.#changes
    if (changes.length > 0) this.#changes = []
    return changes
  }

  /** Converts a family back to a list if it has shrunk well below the limit. Returns whether the object is obsolete. */
  listIfSmall(family: IndexedFamily): boolean {
    if (family.markers.length > 0 || family.rows.size > LISTED_ROWS_MAX / 2) return false
    const number = this.numberOf(family.key)
    if (this.#objects.get(number) !== family) return true
    let head = NO_ROW
    for (const rows of family.rows.list()) for (const row of rows) head = this.#withLiving(head, row)
    if (family.endedRow !== NO_ROW) head = this.#withEnded(head, family.endedRow)
    this.#renumber(number, head)
    this.#objects.delete(number)
    this.#freeNumbers.push(number)
    return true
  }

  /** Marks the row as changed if it contains a shard. */
  markIfShard(row: number): void {
    const isHidden = this.#records.isUsed(row) && this.#table.kindOfKeyAt(row) === 'hidden'
    if (isHidden && this.#letterAt(row, 0) === SHARD) this.changedRows.add(row)
  }

  /** Whether a living row contains a shard with more than a count. */
  isResetOrMarker(row: number): boolean {
    return this.#table.kindOfKeyAt(row) === 'hidden' && !this.#needsNoUpkeep(row)
  }

  /** Estimates the memory that a living internal entry retains. A marker also retains its family's object. */
  bytesKeptBy(row: number): number {
    return this.#bytesAt(row) + (this.#isMarker(row) ? OBJECT_BYTES : 0)
  }

  rowWillChange(row: number): void {
    if (this.#table.size === 0) return
    this.#previousExpiry = this.#records.isTouchAt(row) ? Number.NaN : this.#records.expiryAt(row)
    if (this.isListed(row) || this.#objects.size === 0 || this.#table.kindOfKeyAt(row) !== 'hidden') return
    this.#previousBytes = this.#bytesAt(row)
    this.#table.selectOwnerOf(row)
    const hasMarkers = (this.#objects.get(this.#table.find())?.markers.length ?? 0) > 0
    this.#previousEntry = hasMarkers ? this.#records.borrowAt(row) : undefined
  }

  rowChanged(row: number, was: RowState, is: RowState): void {
    const isListed = this.isListed(row)
    const kind = isListed ? 'hidden' : this.#table.kindOfKeyAt(row)
    if (kind !== 'hidden') {
      this.hasLastKeys ||= kind === 'last'
      if (this.#table.size > 0) this.#plainChanged(row, is)
      return
    }
    if (!isListed && this.#records.keyStartsWith(row, BATCHES_PREFIX)) this.hasHeldBatch = true
    else this.hasEverHeld = true
    // The entries of the history belong to no value.
    if (!isListed && this.#records.keyStartsWith(row, HISTORY_PREFIX)) {
      this.livingRows += Number(is === 'living') - Number(was === 'living')
      return
    }
    const staysUnlisted = !isListed && was !== 'living' && is !== 'living'
    if (staysUnlisted && this.#skipRequest(row, is)) return
    const staysLiving = was === 'living' && is === 'living'
    const isRenewed = staysLiving && this.#hasOnlyNewBytes(row)
    const isRoutine = isRenewed && this.#needsNoUpkeep(row)
    if (is !== 'empty' && !isRoutine) this.changedRows.add(row)
    this.#table.selectOwnerOf(row)
    const number = this.#table.find()
    // An addition or an overwritten element cannot end a value that has no markers.
    const staysCounted = isRoutine && isListed && !this.surplus.has(number)
    if (!staysCounted) this.uncounted.add(number)
    if (isListed && staysLiving) return
    this.livingRows += Number(is === 'living') - Number(was === 'living')
    const family = number >= FIRST_OBJECT ? this.#objectOf(number) : this.#changeList(number, row, is)
    if (family !== undefined) this.#changeObject(family, row, was, is, isRenewed)
    if (was === 'living' && is === 'empty') this.#markSelected()
  }

  /**
   * The record of a request is found by its key, and changes no count. A list with living rows therefore omits it, and
   * is only marked for the upkeep. Returns whether that applies to this row.
   */
  #skipRequest(row: number, is: RowState): boolean {
    if (this.#letterAt(row, 0) !== REQUEST) return false
    this.#table.selectOwnerOf(row)
    const number = this.#table.find()
    const livingRow = number >= FIRST_OBJECT ? NO_ROW : this.firstLivingOf(number)
    if (livingRow !== NO_ROW && is !== 'empty') this.changedRows.add(livingRow)
    return livingRow !== NO_ROW
  }

  /** The plain entry at the key of a merged value is a part of that value. */
  #plainChanged(row: number, is: RowState): void {
    this.#table.selectKeyAt(row)
    const number = this.#table.find()
    if (number === NO_FAMILY) return
    this.uncounted.add(number)
    if (is === 'empty') this.#markSelected()
    else this.changedRows.add(row)
  }

  /**
   * Marks a living row of the selected family as changed. An emptied row could be reused before the upkeep checks it.
   */
  #markSelected(): void {
    const number = this.#table.find()
    const { rows, markers } = this.#objects.get(number) ?? {}
    const ofObject = rows !== undefined && rows.size > 0 ? rows.first : (markers?.[0] ?? NO_ROW)
    const row = number >= FIRST_OBJECT ? ofObject : this.firstLivingOf(number)
    if (row !== NO_ROW) this.changedRows.add(row)
  }

  /** Changes the list that begins at `head`. If the row does not fit into a list, returns a new object without that row. */
  #changeList(head: number, row: number, is: RowState): IndexedFamily | undefined {
    const wasLiving = this.firstLivingOf(head) !== NO_ROW
    let next = this.#without(head, row)
    const needsObject = is === 'living' && (this.#isMarker(row) || this.#lengthOf(next) >= LISTED_ROWS_MAX)
    if (is === 'living' && !needsObject) next = this.#withLiving(next, row)
    if (is === 'ended') next = this.#withEnded(next, row)
    this.livingCount += Number(this.firstLivingOf(next) !== NO_ROW) - Number(wasLiving)
    if (needsObject) return this.#replaceList(head, next, row)
    this.#renumber(head, next)
    return undefined
  }

  /** Converts the list at `head` to an object. `number` is what the table currently stores for the family. */
  #replaceList(number: number, head: number, row: number): IndexedFamily {
    const living = this.#livingRowsFrom(head)
    const endedRow = this.firstLivingOf(head) === head ? NO_ROW : head
    const rows = new SortedRows((one) => one)
    for (const one of living) rows.put(one, one)
    for (const one of endedRow === NO_ROW ? living : [endedRow, ...living]) this.#unlink(one)
    const bytes = living.reduce((sum, one) => sum + this.#bytesAt(one), 0)
    const key = ownerOf(this.#records.keyAt(row))
    const heldSince = Math.min(...living.map((one) => this.#store.heldSinceAt(one)))
    const family = { key, name: this.#table.name, rows, markers: [], endedRow, bytes, latestAt: 0, heldSince }
    const next = this.#freeNumbers.pop() ?? FIRST_OBJECT + this.#objects.size
    this.#objects.set(next, family)
    this.#renumber(number, next)
    return family
  }

  #changeObject(family: IndexedFamily, row: number, was: RowState, is: RowState, isRenewed: boolean): void {
    const records = this.#records
    const key = records.keyAt(row)
    const livingBefore = family.rows.size + family.markers.length
    const mayRecount = family.markers.length > 0 && isShardKey(key)
    const previous = mayRecount && was !== 'empty' ? this.#previousEntry : undefined
    const former = previous && detachedEntry(previous)
    this.#previousEntry = undefined
    if (mayRecount || !this.isReplaying)
      this.#changes.push({ family, row, key, former, isRenewed: isRenewed && family.markers.length === 0 })
    family.latestAt = Math.max(family.latestAt, records.timeAt(row))
    if (is !== 'empty') family.heldSince = Math.min(family.heldSince, this.#store.heldSinceAt(row))
    family.bytes += (is === 'living' ? this.#bytesAt(row) : 0) - (was === 'living' ? this.#previousBytes : 0)
    if (family.endedRow === row) family.endedRow = NO_ROW
    if (is === 'ended' && this.#isLaterEnd(row, family.endedRow)) family.endedRow = row
    if ((was === 'living') === (is === 'living')) return
    // A client touches a large value by writing its expiry marker.
    if (this.#isMarker(row) && this.#letterAt(row, 1) === EXPIRY_MARKER.charCodeAt(0)) this.#store.hasHeldRenewal = true
    if (isMarkerKey(key)) family.markers = is === 'living' ? [...family.markers, row] : without(family.markers, row)
    else if (is === 'living') family.rows.put(row, row)
    else family.rows.remove(row, row)
    this.livingCount += Number(family.rows.size + family.markers.length > 0) - Number(livingBefore > 0)
  }

  // The operations on a list return its new head.

  #without(head: number, row: number): number {
    if (!this.isListed(row)) return head
    const after = this.nextOf(row)
    this.#unlink(row)
    if (head === row) return after
    let before = head
    while (this.nextOf(before) !== row) {
      before = this.nextOf(before)
      invariant(before >= 0, 'a linked row is in the list of its family')
    }
    this.#link(before, after)
    return head
  }

  #withLiving(head: number, row: number): number {
    let after = this.firstLivingOf(head)
    let before = after === head ? NO_ROW : head
    while (after !== NO_ROW && compareRows(this.#records, after, row) < 0) {
      before = after
      after = this.nextOf(after)
    }
    this.#link(row, after)
    if (before === NO_ROW) return row
    this.#link(before, row)
    return head
  }

  #withEnded(head: number, row: number): number {
    const first = this.firstLivingOf(head)
    const endedRow = first === head ? NO_ROW : head
    if (!this.#isLaterEnd(row, endedRow)) return head
    if (endedRow !== NO_ROW) this.#unlink(endedRow)
    this.#link(row, first)
    this.#endedRows.add(row)
    return row
  }

  #link(row: number, next: number): void {
    this.#links.set(row, next + 2)
  }

  #unlink(row: number): void {
    this.#links.set(row, 0)
    this.#endedRows.delete(row)
  }

  #livingRowsFrom(head: number): number[] {
    const rows: number[] = []
    for (let row = this.firstLivingOf(head); row !== NO_ROW; row = this.nextOf(row)) rows.push(row)
    return rows
  }

  #lengthOf(head: number): number {
    let length = 0
    for (let row = this.firstLivingOf(head); row !== NO_ROW; row = this.nextOf(row)) length++
    return length
  }

  #isLaterEnd(row: number, endedRow: number): boolean {
    return endedRow === NO_ROW || this.#records.timeAt(endedRow) <= this.#records.timeAt(row)
  }

  #hasOnlyNewBytes(row: number): boolean {
    return !this.#records.isTouchAt(row) && this.#records.expiryAt(row) === this.#previousExpiry
  }

  /** Overwriting an element or adding to a count needs no upkeep, but a reset does. */
  #needsNoUpkeep(row: number): boolean {
    if (this.#letterAt(row, 0) !== SHARD) return true
    const { keyBytes, keyEnd } = this.#records
    return isBareCount(keyBytes, keyEnd, keyEnd + this.#records.valueLengthAt(row))
  }

  #isMarker(row: number): boolean {
    return this.#letterAt(row, 0) === SHARD && MARKER_LETTERS.includes(this.#letterAt(row, 1))
  }

  /** The byte at `offset` after the value's prefix in a hidden key. Callers rely on its call of `locateKey`. */
  #letterAt(row: number, offset: number): number {
    this.#records.locateKey(row)
    return this.#records.keyBytes[nameEndOf(this.#records) + 2 + offset] ?? 0
  }

  #bytesAt(row: number): number {
    const records = this.#records
    records.locateKey(row)
    return STORED_ROW_BYTES + records.keyEnd - records.keyStart + records.valueLengthAt(row)
  }

  /** Changes the number of the selected family. Either argument may be `NO_FAMILY`. */
  #renumber(former: number, next: number): void {
    this.#table.set(former, next)
    this.uncounted.delete(former)
    this.uncounted.add(next)
    if (this.surplus.delete(former)) this.surplus.add(next)
  }

  #objectOf(number: number): IndexedFamily {
    const family = this.#objects.get(number)
    invariant(family !== undefined, 'the table has only numbers of present objects')
    return family
  }
}

function without(rows: readonly number[], row: number): readonly number[] {
  return rows.filter((other) => other !== row)
}
