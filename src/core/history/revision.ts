/** A revision records one put or delete. This file defines its key and its bytes, as `storage/FORMAT.md` specifies them. */

import type { Version } from '../model/entry.ts'
import { escaped } from '../model/hidden-key.ts'
import { REVISIONS } from '../model/history-key.ts'
import { lettersOf } from '../model/origin.ts'
import type { MergedType } from '../model/page-entry.ts'
import { hashesOf, seedOf } from '../sketch/key-hash.ts'
import { keyBytesOf, readKey } from '../store/table/key-bytes.ts'

/** What a key held at one moment. */
export interface KeyState {
  /** `large` is a plain value above `VALUE_BYTES_MAX`. */
  readonly kind: 'absent' | 'plain' | 'large' | MergedType
  /** Empty unless the kind is `plain` or `counter`. */
  readonly value: Uint8Array
  readonly expiresAt: number | undefined
  /** For a counter: whether its increments add to a number that was put. Versions up to 0.7.0 do not record this. */
  readonly hasBase?: boolean | undefined
}

export interface Revision {
  readonly key: string
  readonly version: Version
  /** When the node accepted the write, in Unix ms. The version may be far ahead of that. */
  readonly atMs: number
  /** The name of the writer's token. */
  readonly by: string | undefined
  readonly before: KeyState
  readonly after: KeyState
  /** The time of the entry that the write replaced. Without one, the time up to which it may have been collected. */
  readonly replacedTime: number
  readonly isAgreed: boolean
  readonly isRevert: boolean
  /** The time of the oldest change that a revert has undone. Versions up to 0.7.0 do not record it. */
  readonly undoneFrom?: number | undefined
  /** The sum of the increments that the write has cancelled, if `before` is not a number and has hidden them. */
  readonly hiddenCount?: number | undefined
  /** If `before` is a counter: the time of its latest put or increment. A touch changes only `replacedTime`. */
  readonly countedTime?: number | undefined
  /** The write has created the key, and deleted the same value from a key that has no history. */
  readonly isMovedIn: boolean
}

export const VALUE_BYTES_MAX: number = 2 ** 20
export const ABSENT: KeyState = { kind: 'absent', value: new Uint8Array(0), expiresAt: undefined }

const FORMAT = 1
const LINE_FEED = 10
const AGREED = 1
const REVERT = 2
const MOVED_IN = 4
/** The part of a key that always fits into the key of its revision. */
const NAMED_CHARS_MAX = 200
const NAME_SEED = seedOf('history')
const TIME_DIGITS = 11

type StateHead = readonly [kind: KeyState['kind'], length: number, expiresAt: number, hasBase?: boolean]
type Notes = Pick<Revision, 'undoneFrom' | 'hiddenCount' | 'countedTime'>
type Head = readonly [
  key: string,
  time: number,
  atMs: number,
  by: string,
  replacedTime: number,
  flags: number,
  before: StateHead,
  after: StateHead,
  notes?: Notes,
]

export function hasContent({ kind }: KeyState): boolean {
  return kind === 'plain' || kind === 'counter'
}

/** The start of the revisions of all keys with this prefix. For a long prefix, it also matches those of other keys. */
export function revisionsUnder(prefix: string): string {
  return REVISIONS + escaped(namedPartOf(prefix))
}

export function namedPartOf(key: string): string {
  return key.length <= NAMED_CHARS_MAX ? key : [...key].slice(0, NAMED_CHARS_MAX).join('')
}

/** The start of the revisions of one key. A hash keeps apart long keys that begin alike. */
export function revisionsOf(key: string): string {
  if (key.length <= NAMED_CHARS_MAX) return `${revisionsUnder(key)}\0\u0001`
  const { a, b } = hashesOf(key, NAME_SEED)
  return `${revisionsUnder(key)}\0\u0003${a.toString(36)}.${b.toString(36)}\0\u0001`
}

/** The revisions of a key are neighbours in key order, the newest first. */
export function revisionKeyOf({ key, version }: Revision): string {
  const age = (Number.MAX_SAFE_INTEGER - version.time).toString(36).padStart(TIME_DIGITS, '0')
  return revisionsOf(key) + age + lettersOf(version.origin)
}

export function encodeRevision(revision: Revision): Uint8Array {
  const { key, version, atMs, by = '', replacedTime, before, after, undoneFrom, hiddenCount, countedTime } = revision
  const flags =
    (revision.isAgreed ? AGREED : 0) | (revision.isRevert ? REVERT : 0) | (revision.isMovedIn ? MOVED_IN : 0)
  const hasNotes = (undoneFrom ?? hiddenCount ?? countedTime) !== undefined
  const notes: [Notes?] = hasNotes ? [{ undoneFrom, hiddenCount, countedTime }] : []
  const head: Head = [key, version.time, atMs, by, replacedTime, flags, headOf(before), headOf(after), ...notes]
  const line = keyBytesOf(`${JSON.stringify(head)}\n`)
  const beforeAt = 1 + line.length
  const afterAt = beforeAt + before.value.length
  const bytes = new Uint8Array(afterAt + after.value.length)
  bytes[0] = FORMAT
  bytes.set(line, 1)
  bytes.set(before.value, beforeAt)
  bytes.set(after.value, afterAt)
  return bytes
}

/** `origin` is that of the entry with these bytes. Returns `undefined` for the format of a later version. */
export function decodeRevision(bytes: Uint8Array, origin: string): Revision | undefined {
  if (bytes[0] !== FORMAT) return undefined
  const lineEnd = bytes.indexOf(LINE_FEED)
  const head: Head = JSON.parse(readKey(bytes, 1, lineEnd - 1))
  const [key, time, atMs, by, replacedTime, flags, beforeHead, afterHead, notes] = head
  const before = stateOf(beforeHead, bytes, lineEnd + 1)
  return {
    key,
    version: { time, origin },
    atMs,
    by: by || undefined,
    before,
    after: stateOf(afterHead, bytes, lineEnd + 1 + before.value.length),
    replacedTime,
    isAgreed: (flags & AGREED) !== 0,
    isRevert: (flags & REVERT) !== 0,
    undoneFrom: notes?.undoneFrom,
    hiddenCount: notes?.hiddenCount,
    countedTime: notes?.countedTime,
    isMovedIn: (flags & MOVED_IN) !== 0,
  }
}

function headOf({ kind, value, expiresAt = 0, hasBase }: KeyState): StateHead {
  return hasBase === undefined ? [kind, value.length, expiresAt] : [kind, value.length, expiresAt, hasBase]
}

function stateOf([kind, length, expiresAt, hasBase]: StateHead, bytes: Uint8Array, at: number): KeyState {
  return { kind, value: bytes.subarray(at, at + length), expiresAt: expiresAt || undefined, hasBase }
}
