/**
 * Reads the requests of clients. For each type of field in `requests.ts`, one line says how a node reads it, and which
 * limits it checks.
 */

import { GENERATION_MAX, LEASE_MS_MAX, LEASE_MS_MIN, STATE_BYTES_MAX } from '../../core/election/base/election-ports.ts'
import { KEY_BYTES_MAX } from '../../core/model/key.ts'
import type { KeyRange } from '../../core/model/key-range.ts'
import type { VectorEntries } from '../../core/model/version-vector.ts'
import { skipNils } from '../encoding/checked-fields.ts'
import { readVectorWithOrigins } from '../encoding/entry-codec.ts'
import {
  BOOLEAN,
  BYTES,
  type FieldReader,
  integer,
  KEY,
  label,
  list,
  NODE_NAME,
  optional,
  readFields,
  text,
  widthOf,
} from '../encoding/field.ts'
import type { FrameReader } from '../encoding/frame-reader.ts'
import {
  ATTEMPT_MAX,
  BOUND_BYTES_MAX,
  CELLS_MAX,
  COVERED_MAX,
  GET_MANY_MAX,
  REFUSED_MAX,
  SEATS_MAX,
  TOKEN_CHARS_MAX,
  VALUE_BYTES_LIMIT,
  WITHIN_MS_MAX,
} from '../encoding/limits.ts'
import { readKeyHashes } from '../encoding/uint32-lists.ts'
import { readCursor, readProgress } from './cursor-codec.ts'
import { ID_MAX, type MessageLayouts } from './field-layout.ts'
import type { Request } from './messages.ts'
import { BY_HAND, type FieldTypes, REQUESTS } from './requests.ts'
import { OPTIONAL_WRITE_FIELDS, readWrite, WRITE_FIELDS } from './write-codec.ts'

const ID = integer(1, ID_MAX)
const SCORE_BYTES_MAX = 32

const FIELDS: { readonly [T in keyof FieldTypes]: FieldReader<FieldTypes[T]> } = {
  attempt: integer(1, ATTEMPT_MAX),
  boolean: BOOLEAN,
  cells: integer(1, CELLS_MAX),
  count: integer(0),
  cursor: { width: 4, read: (reader) => (skipNils(reader, 4, 'the cursor') ? undefined : readCursor(reader)) },
  'element?': optional(text(KEY_BYTES_MAX)),
  generation: integer(1, GENERATION_MAX),
  id: ID,
  'id?': optional(ID),
  key: KEY,
  keyHashes: { read: readKeyHashes },
  keys: list(KEY, GET_MANY_MAX),
  leaseMs: { read: readLeaseMs },
  leaseState: BYTES(STATE_BYTES_MAX),
  member: NODE_NAME,
  'member?': optional(NODE_NAME),
  nameBound: text(KEY_BYTES_MAX),
  payload: BYTES(VALUE_BYTES_LIMIT),
  prefix: text(BOUND_BYTES_MAX),
  progress: { read: (reader) => (reader.skipNil() ? undefined : readProgress(reader)) },
  range: { read: readRange },
  refused: list(NODE_NAME, REFUSED_MAX),
  'scores?': { read: (reader) => (reader.skipNil() ? undefined : readScores(reader)) },
  versions: { width: 2, read: readVersions },
  voters: list(NODE_NAME, SEATS_MAX),
  wish: label(TOKEN_CHARS_MAX),
  withinMs: integer(0, WITHIN_MS_MAX),
}

/** Scores are sent as text, since a score may be infinite. */
function readScores(reader: FrameReader): readonly [from: number, to: number] {
  reader.array(2, 'scores')
  const scores = [Number(reader.text(SCORE_BYTES_MAX, 'score')), Number(reader.text(SCORE_BYTES_MAX, 'score'))] as const
  return scores.some(Number.isNaN) ? reader.fail('numbers: scores') : scores
}

function readRange(reader: FrameReader): KeyRange {
  reader.array(4, 'range')
  const [gt, gte, lt, lte] = [readBound(reader), readBound(reader), readBound(reader), readBound(reader)]
  if ((gt !== undefined && gte !== undefined) || (lt !== undefined && lte !== undefined))
    reader.fail('one bound on each side of a range')
  const lower = gt !== undefined ? { gt } : gte !== undefined ? { gte } : {}
  const upper = lt !== undefined ? { lt } : lte !== undefined ? { lte } : {}
  return { ...lower, ...upper }
}

function readBound(reader: FrameReader): string | undefined {
  if (reader.skipNil()) return undefined
  return reader.text(BOUND_BYTES_MAX, 'bound') || reader.fail('a bound that is not empty')
}

function readVersions(reader: FrameReader): VectorEntries {
  const seen = readVectorWithOrigins(reader)
  return seen.length > COVERED_MAX ? reader.fail(`at most ${COVERED_MAX} origins`, 'too-large') : seen
}

/** 0 stands for `undefined`. */
function readLeaseMs(reader: FrameReader): number | undefined {
  const leaseMs = reader.integer(0, LEASE_MS_MAX, 'leaseMs')
  if (leaseMs === 0) return undefined
  return leaseMs >= LEASE_MS_MIN ? leaseMs : reader.fail(`at least ${LEASE_MS_MIN}: leaseMs`)
}

/** Indexed by the type number of the request. */
export const REQUEST_LAYOUTS: MessageLayouts<Request> = Object.fromEntries(
  Object.entries(REQUESTS).map(([kind, { type, fields }]) => {
    if (fields === BY_HAND)
      return [type, { fields: WRITE_FIELDS, optionalFields: OPTIONAL_WRITE_FIELDS, read: readWrite }]
    const readers = Object.fromEntries(Object.entries(fields).map(([name, type]) => [name, FIELDS[type]]))
    const read = (reader: FrameReader, id: number): Request => readFields(readers, reader, { kind, id })
    return [type, { fields: widthOf(readers), read }]
  }),
)
