/**
 * Makes updates in version 1 of the format of Yjs. Yjs itself encodes only a suffix of each client's history, always with all
 * deletes of the document, and `mergeUpdates` neither joins typed letters nor drops deleted content. `encodeEdits` encodes any
 * set of edits, and does both, at a cost that depends only on the size of that set.
 */

import * as Y from 'yjs'
import { HearsayError, invariant } from '../../core/errors.ts'
import type { EditSet } from './edit-set.ts'
import type { ClockRange } from './id-ranges.ts'

type Struct = Y.Item | Y.GC

/** The first byte of a struct that represents a gap in the update's clocks. */
const SKIP = 10
/** The time of one `mergeUpdates` grows with the square of the number of its updates. */
const MERGED_AT_ONCE_MAX = 64

/**
 * Returns an update with exactly these edits. The document must contain their insertions. Throws `ERR_INVALID_VALUE` for content
 * that Yjs cannot encode.
 */
export function encodeEdits(doc: Y.Doc, { inserted, deleted }: EditSet): Uint8Array {
  // In version 1, `writeLen` writes the same variable-length integer that counts and clocks use.
  const encoder = new Y.UpdateEncoderV1()
  const authors = inserted.clients()
  encoder.writeLen(authors.length)
  for (const [client, ranges] of authors) writeStructs(encoder, doc, client, ranges)

  const deletes = deleted.clients()
  encoder.writeLen(deletes.length)
  for (const [client, ranges] of deletes) {
    encoder.writeClient(client)
    encoder.writeLen(ranges.length)
    for (const { from, to } of ranges) {
      encoder.writeDsClock(from)
      encoder.writeDsLen(to - from)
    }
  }
  return encoder.toUint8Array()
}

/** Whether the document contains all insertions of the set, so that `encodeEdits` can encode it. */
export function canEncode({ store }: Y.Doc, { inserted }: EditSet): boolean {
  return inserted.clients().every(([client, ranges]) => ranges.every(({ to }) => to <= Y.getState(store, client)))
}

/** Yjs accepts any value in a document, and fails only when it encodes one such as a circular object. */
export function encodingError(cause: unknown): HearsayError {
  const why = 'the document has content that Yjs cannot encode, and no edit is saved until that content is deleted'
  return new HearsayError('ERR_INVALID_VALUE', why, { cause })
}

export function mergeUpdates(updates: readonly Uint8Array[]): Uint8Array {
  if (updates.length <= MERGED_AT_ONCE_MAX) return Y.mergeUpdates([...updates])
  const half = updates.length >> 1
  return Y.mergeUpdates([mergeUpdates(updates.slice(0, half)), mergeUpdates(updates.slice(half))])
}

/**
 * Yjs retries pending edits only when it receives the update that it has recorded as missing. If two updates depend on
 * parts of each other, that record can be wrong, and the edits would wait forever. This function always retries them.
 */
export function applyUpdate(doc: Y.Doc, update: Uint8Array): void {
  const hadPending = doc.store.pendingStructs !== null
  Y.applyUpdate(doc, update)
  const pending = doc.store.pendingStructs
  if (!hadPending || pending === null) return
  doc.store.pendingStructs = null
  Y.applyUpdateV2(doc, pending.update)
}

function writeStructs(encoder: Y.UpdateEncoderV1, doc: Y.Doc, client: number, ranges: readonly ClockRange[]): void {
  const runs = ranges.map((range) => ({ range, structs: structsIn(doc, client, range) }))
  const skipCount = runs.length - 1
  encoder.writeLen(runs.reduce((count, { structs }) => count + structs.length, skipCount))
  encoder.writeClient(client)
  let clock = ranges[0]?.from ?? 0
  encoder.writeLen(clock)
  for (const { range, structs } of runs) {
    if (range.from > clock) {
      encoder.writeInfo(SKIP)
      encoder.writeLen(range.from - clock)
    }
    try {
      for (const struct of structs) struct.write(encoder, 0)
    } catch (cause) {
      throw encodingError(cause)
    }
    clock = range.to
  }
}

function structsIn(doc: Y.Doc, client: number, { from, to }: ClockRange): Struct[] {
  invariant(to <= Y.getState(doc.store, client), 'the document contains the edits that are encoded')
  const all = doc.store.clients.get(client) ?? []
  const touched = all.slice(Y.findIndexSS(all, from), Y.findIndexSS(all, to - 1) + 1)
  return touched.map((struct) => {
    const { clock } = struct.id
    return partOf(doc, struct, Math.max(from - clock, 0), Math.min(to - clock, struct.length))
  })
}

/** The part of a struct between two offsets, without deleted content. Never changes the struct of the document. */
function partOf(doc: Y.Doc, struct: Struct, start: number, end: number): Struct {
  const { client, clock } = struct.id
  const id = Y.createID(client, clock + start)
  if (!(struct instanceof Y.Item)) return new Y.GC(id, end - start)
  // An `UndoManager` keeps deleted content in the document. The store does not need it, because an undo inserts a copy.
  const isGarbage = struct.deleted && doc.gc && doc.gcFilter(struct)
  const content = isGarbage ? new Y.ContentDeleted(end - start) : contentOf(struct, start, end)
  const origin = start === 0 ? struct.origin : Y.createID(client, clock + start - 1)
  return new Y.Item(id, null, origin, null, struct.rightOrigin, struct.parent, struct.parentSub, content)
}

function contentOf({ content, length }: Y.Item, start: number, end: number): Y.Item['content'] {
  if (end - start === length) return content
  // `splice` keeps the left part and returns the right one.
  const copy = content.copy()
  if (end < length) copy.splice(end)
  return start > 0 ? copy.splice(start) : copy
}
