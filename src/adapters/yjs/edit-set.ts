/**
 * Identifies edits without their content: the ids that they inserted, and the ids that they deleted. The provider uses these
 * sets to tell what is unsaved, what an update contains, and what the store has lost.
 */

import * as Y from 'yjs'
import { IdRanges } from './id-ranges.ts'

type DeleteSet = ReturnType<typeof Y.createDeleteSet>

const EMPTY_STATE_VECTOR: Uint8Array = Uint8Array.of(0)

export class EditSet {
  readonly inserted: IdRanges
  readonly deleted: IdRanges

  constructor(inserted: IdRanges = new IdRanges(), deleted: IdRanges = new IdRanges()) {
    this.inserted = inserted
    this.deleted = deleted
  }

  /** Throws if the bytes are not an update. */
  static ofUpdate(update: Uint8Array): EditSet {
    const { structs, ds } = Y.decodeUpdate(update)
    // Yjs ignores trailing bytes, so it reads the start of a V2 update as a V1 update without insertions.
    const hasUnreadBytes = structs.length === 0 && Y.diffUpdate(update, EMPTY_STATE_VECTOR).length < update.length
    if (hasUnreadBytes) throw new RangeError('the update is not in the V1 format')
    const inserted = new IdRanges()
    for (const struct of structs) {
      const { client, clock } = struct.id
      // Older versions of Yjs do not export the class `Skip`.
      const isSkip = !(struct instanceof Y.Item || struct instanceof Y.GC)
      if (!isSkip) inserted.add(client, clock, clock + struct.length)
    }
    return new EditSet(inserted, rangesOf(ds))
  }

  static ofTransaction({ beforeState, afterState, deleteSet }: Y.Transaction): EditSet {
    const inserted = new IdRanges()
    for (const [client, clock] of afterState) inserted.add(client, beforeState.get(client) ?? 0, clock)
    return new EditSet(inserted, rangesOf(deleteSet))
  }

  /**
   * Includes deletes that no update lists, such as that of the loser among two concurrent values of a map. Excludes edits
   * that wait for a missing update.
   */
  static ofDocument({ store }: Y.Doc): EditSet {
    const inserted = new IdRanges()
    for (const client of store.clients.keys()) inserted.add(client, 0, Y.getState(store, client))
    return new EditSet(inserted, rangesOf(Y.createDeleteSetFromStructStore(store)))
  }

  static union(sets: Iterable<EditSet>): EditSet {
    const union = new EditSet()
    for (const set of sets) union.addAll(set)
    return union
  }

  get isEmpty(): boolean {
    return this.inserted.isEmpty && this.deleted.isEmpty
  }

  addAll(other: EditSet): void {
    this.inserted.addAll(other.inserted)
    this.deleted.addAll(other.deleted)
  }

  without(other: EditSet): EditSet {
    return new EditSet(this.inserted.without(other.inserted), this.deleted.without(other.deleted))
  }

  overlaps(other: EditSet): boolean {
    return this.inserted.overlaps(other.inserted) || this.deleted.overlaps(other.deleted)
  }
}

function rangesOf(deleteSet: DeleteSet): IdRanges {
  const ranges = new IdRanges()
  for (const [client, deletes] of deleteSet.clients) {
    for (const { clock, len } of deletes) ranges.add(client, clock, clock + len)
  }
  return ranges
}
