/**
 * Packs and reads the parts of a responder's answers that hold many entries or versions. Each is preceded by a table of
 * origins. In a piece, the entries and the final state share one table.
 */

import type { Entry } from '../../core/model/entry.ts'
import type { OriginId } from '../../core/model/origin.ts'
import type { Piece } from '../../core/protocol/message.ts'
import type { SketchSummary } from '../../core/protocol/reconcile-message.ts'
import type { ResponderState } from '../../core/protocol/responder-state.ts'
import { readHash, readOrigin, readTime, skipNils } from '../encoding/checked-fields.ts'
import { packPeerEntries, packVector, readEntries, readVector } from '../encoding/entry-codec.ts'
import type { Field } from '../encoding/field.ts'
import type { FrameReader } from '../encoding/frame-reader.ts'
import type { Packable } from '../encoding/frame-writer.ts'
import { EXCHANGE_MAX, PIECE_INDEX_MAX } from '../encoding/limits.ts'
import { OriginTable, readOrigins } from '../encoding/origin-table.ts'
import { readEstimator } from '../encoding/uint32-lists.ts'

export function packPiece(piece: Piece): Packable[] {
  const table = new OriginTable()
  const entries = packPeerEntries(piece.entries, table)
  const end = packState(piece.finalState, table)
  return [piece.exchange, piece.responder, piece.index, table.pack(), entries, ...end]
}

export function readPiece(reader: FrameReader): Piece {
  const exchange = reader.integer(0, EXCHANGE_MAX, 'exchange')
  const responder = readOrigin(reader)
  const index = reader.integer(0, PIECE_INDEX_MAX, 'index')
  const origins = readOrigins(reader)
  const entries = readEntries(reader, origins, false)
  const finalState = skipNils(reader, 3, 'the state of the responder') ? undefined : readState(reader, origins)
  return { kind: 'piece', exchange, responder, index, entries, finalState }
}

export const SUMMARY: Field<SketchSummary | undefined> = {
  width: 7,
  pack: (summary) => {
    const table = new OriginTable()
    const state = packState(summary, table)
    return [table.pack(), ...state, summary?.count, summary?.sum, summary?.estimator]
  },
  read: (reader) => {
    const origins = readOrigins(reader)
    if (skipNils(reader, 6, 'the summary of the sketch')) return undefined
    const state = readState(reader, origins)
    const count = reader.integer(0, Number.MAX_SAFE_INTEGER, 'count')
    const sum = readHash(reader, 'sum')
    return { ...state, count, sum, estimator: readEstimator(reader) }
  },
}

export const ENTRIES: Field<readonly Entry[]> = {
  width: 2,
  pack: (entries) => {
    const table = new OriginTable()
    const packed = packPeerEntries(entries, table)
    return [table.pack(), packed]
  },
  read: (reader) => readEntries(reader, readOrigins(reader), false),
}

/** Three fields, or three nils. */
function packState(state: ResponderState | undefined, table: OriginTable): Packable[] {
  if (state === undefined) return [null, null, null]
  return [packVector(state.versionVector, table), packVector(state.latestWrites, table), state.floor]
}

function readState(reader: FrameReader, origins: readonly OriginId[]): ResponderState {
  const versionVector = readVector(reader, origins)
  const latestWrites = readVector(reader, origins)
  return { versionVector, latestWrites, floor: readTime(reader, 'floor') }
}
