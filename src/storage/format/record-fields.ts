/** The fields of each record after its type and its table of origins. FORMAT.md defines the bytes. */

import type { OriginId } from '../../core/model/origin.ts'
import type { VectorEntries } from '../../core/model/version-vector.ts'
import type { WriteRecord } from '../../core/protocol/log-record.ts'
import { ELECTION_CHANGE } from './election-change.ts'
import { ENTRIES, entriesBound, listAuthors, putEntries, readEntry, readKey } from './entry-fields.ts'
import { type Field, list, putTime, putVarint, structs, TEXT, TIME, textBound, VARINT_BYTES_MAX } from './field.ts'
import { TIME_BYTES } from './record-type.ts'
import type { StoredRecord } from './stored-record.ts'

/** The only origin of the table. */
const RUN: Field<OriginId> = {
  bound: textBound,
  listOrigins: (origin, table) => table.indexOf(origin),
  put: (_, at) => at,
  read: (reader) => {
    if (reader.origins.length !== 1) reader.break()
    return reader.origins[0] ?? ''
  },
}
/** All origins of the table. */
const RUNS: Field<readonly OriginId[]> = {
  bound: list(TEXT).bound,
  listOrigins: (runs, table) => runs.map((run) => table.indexOf(run)),
  put: (_, at) => at,
  read: (reader) => reader.origins,
}
const VECTOR: Field<VectorEntries> = {
  ...list<VectorEntries[number]>({
    bound: ([origin]) => VARINT_BYTES_MAX + TIME_BYTES + textBound(origin),
    put: (bytes, at, [origin, time], table) => putTime(bytes, putVarint(bytes, at, table.indexOf(origin)), time),
    read: (reader) => [reader.origin(), reader.time()],
  }),
  listOrigins: (vector, table) => vector.map(([origin]) => table.indexOf(origin)),
}
const FLAG: Field<boolean> = {
  bound: () => 1,
  put: (bytes, at, isSet) => putVarint(bytes, at, Number(isSet)),
  read: (reader) => {
    const number = reader.varint()
    if (number > 1) reader.break()
    return number === 1
  },
}
const RESPONDER_STATE = { versionVector: VECTOR, latestWrites: VECTOR, floor: TIME }

/** Hand-written for speed, because nearly all records are writes. The author is the first origin of the table. */
export const WRITE: Field<WriteRecord> = {
  bound: ({ origin, entries }) => textBound(origin) + TIME_BYTES + entriesBound(entries),
  listOrigins: ({ origin, entries }, table) => {
    table.indexOf(origin)
    listAuthors(entries, table)
  },
  put: (bytes, at, { upTo, entries }, table) => putEntries(bytes, putTime(bytes, at, upTo), entries, table),
  read: (reader) => {
    const [origin = ''] = reader.origins
    const upTo = reader.time()
    const entries = reader.list(readEntry)
    if (origin === '' || entries.some((entry) => entry.origin !== origin)) reader.break()
    return { kind: 'write', origin, upTo, entries }
  },
}

export const RECORD_FIELDS: Readonly<Record<StoredRecord['kind'], Field<StoredRecord>>> = {
  write: WRITE,
  ...structs<Exclude<StoredRecord, WriteRecord>>({
    origin: { origin: RUN },
    stage: { exchange: TIME, entries: ENTRIES },
    stageRemovals: { exchange: TIME, removals: ENTRIES },
    openExchanges: { exchanges: list(TIME) },
    commit: { exchange: TIME, entries: ENTRIES, ...RESPONDER_STATE },
    vector: { versionVector: VECTOR },
    member: { origin: RUN, address: TEXT },
    reconciled: { exchange: TIME, entries: ENTRIES, removed: list({ ...TEXT, read: readKey }), ...RESPONDER_STATE },
    floor: { floor: TIME },
    cacheFloor: { floor: TIME, cuts: list(TIME), slack: TIME, cachePrefixes: list(TEXT) },
    forgottenRuns: { runs: RUNS },
    missedRuns: { runs: RUNS },
    clock: { to: TIME },
    base: { records: TIME },
    held: { entries: ENTRIES },
    end: { through: TIME },
    establishment: { isEstablished: FLAG },
    revocations: { revocations: ENTRIES },
    election: { change: ELECTION_CHANGE },
  }),
}
