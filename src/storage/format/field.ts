/**
 * A field of a record's body: one definition bounds its size, writes it, and reads it. A record is a table of its fields
 * in the order of FORMAT.md.
 */

import { invariant } from '../../core/errors.ts'
import type { OriginTable } from '../../core/protocol/origin-table.ts'
import { shortKeyLength, writeShortKey } from '../../core/store/table/key-bytes.ts'
import type { FieldReader } from './field-reader.ts'
import { TIME_BYTES } from './record-type.ts'

export const VARINT_BYTES_MAX = 5
const UTF8_BYTES_PER_UNIT = 3
const TWO_32 = 0x1_0000_0000
/** Up to this length, a loop in JavaScript is faster than a call of the runtime. */
const SHORT_TEXT = 64

export interface Field<T> {
  /** An upper bound for the bytes of the field, and of its origins in the table. */
  bound(value: T): number
  /** Adds the origins of the field to the table that precedes all fields. */
  listOrigins?(value: T, table: OriginTable): void
  /** Writes the field at `at`, and returns its end. The caller must have reserved `bound` bytes. */
  put(bytes: Buffer, at: number, value: T, table: OriginTable): number
  read(reader: FieldReader): T
}

/** The fields of an object by name. */
export type FieldsOf<T> = { readonly [K in keyof Omit<T, 'kind'>]-?: Field<T[K]> }

export const VARINT: Field<number> = {
  bound: () => VARINT_BYTES_MAX,
  put: putVarint,
  read: (reader) => reader.varint(),
}
export const TIME: Field<number> = { bound: () => TIME_BYTES, put: putTime, read: (reader) => reader.time() }
export const TEXT: Field<string> = { bound: textBound, put: putText, read: (reader) => reader.text() }

/** A count, followed by that many items. */
export function list<T>(item: Field<T>): Field<readonly T[]> {
  return {
    bound: (values) => values.reduce((bytes, value) => bytes + item.bound(value), VARINT_BYTES_MAX),
    put: (bytes, at, values, table) =>
      values.reduce((end, value) => item.put(bytes, end, value, table), putVarint(bytes, at, values.length)),
    read: (reader) => reader.list(item.read),
  }
}

/** A sequence of fields. `read` adds `kind` to the object that it returns. */
export function struct<T>(fields: FieldsOf<T>, kind?: string): Field<T> {
  const all = Object.entries(fields) as [keyof T, Field<T[keyof T]>][]
  const listOrigins = (value: T, table: OriginTable): void => {
    for (const [name, field] of all) field.listOrigins?.(value[name], table)
  }
  return {
    bound: (value) => all.reduce((bytes, [name, field]) => bytes + field.bound(value[name]), 0),
    ...(all.some(([, field]) => field.listOrigins !== undefined) && { listOrigins }),
    put: (bytes, at, value, table) => all.reduce((end, [name, field]) => field.put(bytes, end, value[name], table), at),
    read: (reader) => {
      const value = (kind === undefined ? {} : { kind }) as T
      for (const [name, field] of all) value[name] = field.read(reader)
      return value
    },
  }
}

/** The structs of a union, by kind. */
export function structs<U extends { readonly kind: string }>(
  kinds: { readonly [K in U['kind']]: FieldsOf<Extract<U, { kind: K }>> },
): Readonly<Record<U['kind'], Field<U>>> {
  const all = Object.entries(kinds).map(([kind, fields]) => [kind, struct(fields as FieldsOf<U>, kind)])
  return Object.fromEntries(all)
}

export function textBound(text: string): number {
  return VARINT_BYTES_MAX + UTF8_BYTES_PER_UNIT * text.length
}

export function putBytes(bytes: Buffer, at: number, value: Uint8Array): number {
  at = putVarint(bytes, at, value.length)
  bytes.set(value, at)
  return at + value.length
}

export function putVarint(bytes: Buffer, at: number, value: number): number {
  while (value >= 0x80) {
    bytes[at++] = (value & 0x7f) | 0x80
    value >>>= 7
  }
  bytes[at] = value
  return at + 1
}

export function putTime(bytes: Buffer, at: number, time: number): number {
  invariant(Number.isSafeInteger(time) && time >= 0, 'times and exchange numbers are safe integers from 0')
  const low = time >>> 0
  const high = Math.floor(time / TWO_32)
  bytes[at] = low
  bytes[at + 1] = low >>> 8
  bytes[at + 2] = low >>> 16
  bytes[at + 3] = low >>> 24
  bytes[at + 4] = high
  bytes[at + 5] = high >>> 8
  bytes[at + 6] = high >>> 16
  return at + TIME_BYTES
}

export function putText(bytes: Buffer, at: number, text: string): number {
  const isWritten = text.length <= SHORT_TEXT && writeShortKey(text, bytes, at + 1)
  if (!isWritten) return putLongText(bytes, at, text)
  const length = shortKeyLength(text)
  bytes[at] = length
  return at + 1 + length
}

function putLongText(bytes: Buffer, at: number, text: string): number {
  const length = Buffer.byteLength(text)
  at = putVarint(bytes, at, length)
  bytes.write(text, at, length, 'utf8')
  return at + length
}
