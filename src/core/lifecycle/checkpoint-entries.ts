/**
 * Reads the stored and staged entries of one instant as records. `storage/README.md` has the rules.
 *
 * No entry of the store is retained between two records, because the values are borrowed, and each retains a chunk. That
 * rules out generators: the engine retains even the variables that a suspended generator no longer uses.
 */

import { invariant } from '../errors.ts'
import type { CheckpointCopies, MemoryGuard } from '../memory/memory-guard.ts'
import { type Entry, encodedSize, tombstone, valueVersionOf } from '../model/entry.ts'
import type { LogRecord } from '../protocol/log-record.ts'
import type { StagedEntries, UnfinishedExchange } from '../store/staged-entries.ts'
import type { Store } from '../store/store.ts'
import type { HeldEntry } from '../store/table/saved-heads.ts'
import type { TableSnapshot } from '../store/table/table-snapshot.ts'

/** One slice skips at most this many rows, which takes a few milliseconds. */
export const SKIPPED_ROWS_MAX = 16_384
/** A record that changes nothing. Its reader must let other work run before it requests the next one. */
export const SLICE_END: LogRecord = { kind: 'held', entries: [] }

/** A table that has unread entries. */
interface Table {
  readonly snapshot: TableSnapshot
  /** The exchange's entries that the snapshot retains; `undefined` for the store. */
  readonly staged?: StagedEntries
  recordOf(entries: readonly Entry[]): LogRecord
}

export class CheckpointEntries implements CheckpointCopies {
  /** Other classes only read it. */
  state: 'reading' | 'complete' | 'overtaken' | 'closed' = 'reading'
  readonly #store: Store
  readonly #memory: MemoryGuard
  /** HLC. Only a key with a newer value needs its history. */
  readonly #historyAfter: number
  /** In the order of reading. Staged entries are first, since only their copies can end the checkpoint. */
  readonly #tables: Table[]
  /** Since the latest `SLICE_END`. */
  #skippedRows = 0

  constructor(store: Store, memory: MemoryGuard, exchanges: readonly UnfinishedExchange[], historyAfter: number) {
    this.#store = store
    this.#memory = memory
    this.#historyAfter = historyAfter
    const held: Table = { snapshot: store.takeTableSnapshot(), recordOf: (entries) => ({ kind: 'held', entries }) }
    this.#tables = [...exchanges.flatMap((exchange) => this.#tablesOf(exchange)), held]
    memory.checkpoints.add(this)
  }

  #tablesOf({ exchange, entries: staged }: UnfinishedExchange): readonly Table[] {
    const options = { onCopy: () => this.giveUpIfOvertaken() }
    return [
      {
        snapshot: staged.removals.takeSnapshot(options),
        staged,
        recordOf: (removals) => ({ kind: 'stageRemovals', exchange, removals }),
      },
      { snapshot: staged.takeSnapshot(options), staged, recordOf: (entries) => ({ kind: 'stage', exchange, entries }) },
    ]
  }

  get memoryBytes(): number {
    return (this.#tables.at(-1)?.snapshot.memoryBytes ?? 0) + this.#stagedBytes
  }

  /** The staged entries that are in memory only for this reader: its copies, and those of abandoned exchanges. */
  get #stagedBytes(): number {
    const abandoned = new Set<StagedEntries>()
    let bytes = 0
    for (const { snapshot, staged } of this.#tables) {
      if (staged === undefined) continue
      bytes += snapshot.memoryBytes
      if (!this.#isInUse(staged)) abandoned.add(staged)
    }
    for (const { memoryBytes } of abandoned) bytes += memoryBytes
    return bytes
  }

  #isInUse(staged: StagedEntries): boolean {
    return (
      staged === this.#store.committed ||
      this.#memory.transfers.loggedExchanges.some(({ entries }) => entries === staged)
    )
  }

  /** The rule `overtaken`. */
  giveUpIfOvertaken(): void {
    if (this.#memory.lacksRoomForStagedCopies(this.#stagedBytes)) this.#end('overtaken')
  }

  /** The next record, which ends at the latest with the entry that takes it past `recordBytes`; `undefined` after the last. */
  next(recordBytes: number): LogRecord | undefined {
    // An end without the remaining entries would look like a complete checkpoint.
    invariant(this.state === 'reading' || this.state === 'complete', 'a checkpoint is not read after it was given up')
    for (let [table] = this.#tables; table !== undefined; [table] = this.#tables) {
      const entries = this.#take(table.snapshot, recordBytes)
      if (entries.length > 0) return table.recordOf(entries)
      if (!table.snapshot.isRead) return this.#endSlice()
      table.snapshot.close()
      this.#tables.shift()
    }
    this.#end('complete')
    return undefined
  }

  close(): void {
    this.#end('closed')
  }

  #end(state: 'complete' | 'overtaken' | 'closed'): void {
    if (this.state !== 'reading') return
    this.state = state
    for (const { snapshot } of this.#tables.splice(0)) snapshot.close()
    this.#memory.checkpoints.delete(this)
  }

  #endSlice(): LogRecord {
    this.#skippedRows = 0
    return SLICE_END
  }

  #take(snapshot: TableSnapshot, recordBytes: number): Entry[] {
    const entries: Entry[] = []
    let bytes = 0
    while (bytes < recordBytes && this.#skippedRows < SKIPPED_ROWS_MAX && !snapshot.isRead) {
      const held = snapshot.next()
      if (held === undefined) {
        this.#skippedRows++
        continue
      }
      for (const entry of this.#withHistory(held)) {
        entries.push(entry)
        bytes += encodedSize(entry)
      }
    }
    return entries
  }

  /**
   * The rule `spare` needs to know since when a key has been stored. A synthetic older tombstone records that time, and
   * loses to the entry at replay. Readers must never see it, so both are written in the same record.
   */
  #withHistory({ entry, heldSince }: HeldEntry): readonly Entry[] {
    const { time, origin } = valueVersionOf(entry)
    const needsHistory = time > this.#historyAfter && heldSince < time
    return needsHistory ? [tombstone(entry.key, heldSince, origin), entry] : [entry]
  }
}
