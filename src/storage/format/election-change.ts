/** Encodes a change of the election state: the body of a record of type 14, after its empty origin table. See FORMAT.md. */

import type {
  AttemptId,
  ElectionChange,
  IncomingChange,
  LeaseState,
  Promised,
  SeatHolder,
  Seats,
} from '../../core/protocol/election-message.ts'
import { OriginTable } from '../../core/protocol/origin-table.ts'
import { type Field, list, putBytes, struct, structs, TEXT, TIME, VARINT, VARINT_BYTES_MAX } from './field.ts'
import { FieldReader } from './field-reader.ts'

/**
 * A `nominee` with this epoch encodes the change `distrusted`, which records a damaged log. Its incarnation identifies
 * the damage.
 */
const NO_EPOCH = 0
/** Flag in the seat field of a nominee: the list replaces existing voters. */
const AGAIN = 8
/** Flag in the seat field of a nominee: the list is automatic. */
const AUTOMATIC = 16

/**
 * A `free` with this attempt encodes the change `incoming`. No attempt has this id, so older versions ignore the
 * record.
 */
const INCOMING_ATTEMPT = Number.MAX_SAFE_INTEGER
/** Likewise, a `free` with this attempt encodes the change `automatic`. */
const AUTOMATIC_ATTEMPT: number = INCOMING_ATTEMPT - 1

/** A change in its stored form, in which `distrusted`, `isAgain` and `isAutomatic` are encoded in a nominee. */
type Stored =
  | Exclude<ElectionChange, { kind: 'nominee' | 'distrusted' | 'incoming' | 'automatic' }>
  | Omit<Extract<ElectionChange, { kind: 'nominee' }>, 'isAgain' | 'isAutomatic'>

/** 0 encodes an unknown attempt. */
const ATTEMPT: Field<AttemptId | undefined> = {
  bound: () => TIME.bound(0),
  put: (bytes, at, attempt, table) => TIME.put(bytes, at, attempt ?? 0, table),
  read: (reader) => reader.time() || undefined,
}
const STATE = struct<LeaseState>({
  number: TIME,
  count: TIME,
  value: { bound: ({ length }) => VARINT_BYTES_MAX + length, put: putBytes, read: (reader) => reader.bytes() },
})
const STATES = list(STATE)
/** A list of one state at most. */
const ANY_STATE: Field<LeaseState | undefined> = {
  bound: (state) => STATES.bound(state === undefined ? [] : [state]),
  put: (bytes, at, state, table) => STATES.put(bytes, at, state === undefined ? [] : [state], table),
  read: (reader) => {
    const [state, other] = STATES.read(reader)
    if (other !== undefined) reader.break()
    return state
  },
}
const SEATS = struct<Seats>({ epoch: TIME, holders: list(struct<SeatHolder>({ node: TEXT, incarnation: TIME })) })
const PROMISED = list(struct<Promised>({ name: TEXT, number: TIME, leaseMs: TIME, state: ANY_STATE }))

const CHANGES = structs<Stored>({
  nominee: { epoch: TIME, seat: VARINT, incarnation: TIME },
  seat: { seat: VARINT, incarnation: TIME, seats: SEATS, floor: TIME, promised: PROMISED },
  seats: { seats: SEATS },
  vote: { name: TEXT, number: TIME, attempt: ATTEMPT, leaseMs: TIME },
  state: { name: TEXT, state: STATE },
  free: { name: TEXT, attempt: ATTEMPT },
  forget: { name: TEXT, floor: TIME },
  left: {},
  resumed: { incarnation: TIME, floor: TIME },
  closed: { witnesses: list(VARINT) },
})
const INCOMING = struct<IncomingChange>(
  { epoch: TIME, ballot: TIME, seat: VARINT, incarnation: TIME, floor: TIME, promised: PROMISED, latestEnd: TIME },
  'incoming',
)
/** A kind is stored as its index plus one. Stored numbers never change their meaning, so append new kinds. */
const KINDS: readonly Stored['kind'][] = [
  'nominee',
  'seat',
  'seats',
  'vote',
  'state',
  'free',
  'forget',
  'left',
  'resumed',
  'closed',
]

export const ELECTION_CHANGE: Field<ElectionChange> = {
  bound: (change) => {
    const stored = toStored(change)
    return 1 + CHANGES[stored.kind].bound(stored)
  },
  put: (bytes, at, change, table) => {
    const stored = toStored(change)
    bytes[at] = KINDS.indexOf(stored.kind) + 1
    return CHANGES[stored.kind].put(bytes, at + 1, stored, table)
  },
  read: (reader) => {
    const kind = KINDS[reader.byte() - 1]
    if (kind === undefined) reader.breakUnknown()
    const stored = CHANGES[kind ?? 'left'].read(reader)
    if (stored.kind !== 'free') return fromStored(stored)
    if (stored.attempt === INCOMING_ATTEMPT) return incomingIn(stored.name, reader)
    return stored.attempt === AUTOMATIC_ATTEMPT ? automaticIn(stored.name, reader) : stored
  },
}

function toStored(change: ElectionChange): Stored {
  if (change.kind === 'distrusted') return { kind: 'nominee', epoch: NO_EPOCH, seat: 0, incarnation: change.damage }
  if (change.kind === 'incoming') return { kind: 'free', name: base64Of(change), attempt: INCOMING_ATTEMPT }
  if (change.kind === 'automatic') return { kind: 'free', name: `${change.epoch}`, attempt: AUTOMATIC_ATTEMPT }
  if (change.kind !== 'nominee') return change
  const flags = (change.isAgain ? AGAIN : 0) | (change.isAutomatic ? AUTOMATIC : 0)
  return { ...change, seat: change.seat + flags }
}

function fromStored(stored: Stored): ElectionChange {
  if (stored.kind !== 'nominee') return stored
  if (stored.epoch === NO_EPOCH) return { kind: 'distrusted', damage: stored.incarnation }
  const { seat } = stored
  return { ...stored, seat: seat % AGAIN, isAgain: (seat & AGAIN) !== 0, isAutomatic: (seat & AUTOMATIC) !== 0 }
}

/** Marks the reader of the record as broken unless the text is an epoch in decimal digits. */
function automaticIn(digits: string, record: FieldReader): ElectionChange {
  const epoch = Number(digits)
  if (!/^[1-9]\d*$/.test(digits) || !Number.isSafeInteger(epoch)) record.break()
  return { kind: 'automatic', epoch }
}

function base64Of(change: IncomingChange): string {
  const bytes = Buffer.allocUnsafe(INCOMING.bound(change))
  const end = INCOMING.put(bytes, 0, change, new OriginTable())
  return bytes.toString('base64', 0, end)
}

/** Marks the reader of the record as broken unless the text is exactly one change. */
function incomingIn(base64: string, record: FieldReader): IncomingChange {
  const bytes = Buffer.from(base64, 'base64')
  const reader = new FieldReader(bytes, 0, bytes.length)
  const change = INCOMING.read(reader)
  if (!reader.isAtEnd || bytes.toString('base64') !== base64) record.break()
  return change
}
