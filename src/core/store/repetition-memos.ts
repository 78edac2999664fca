/**
 * A *repetition* writes an overtaken write again, as a late write. An entry has no room for what else its receivers must
 * know, so the node writes a memo just before it. Both reach every member together, and the memo is collected when no
 * rival of the repetition can arrive any more.
 */

import { type Entry, isMemo, isNeverVisible, type Version, valueVersionOf } from '../model/entry.ts'
import { hiddenStartOf, requestKeyOf } from '../model/hidden-key.ts'
import { isNatural, parseJson } from '../model/json-text.ts'
import { RESERVED_PREFIX } from '../model/key.ts'
import { isLateWrite, madeAtOf } from '../model/late-write.ts'
import { lettersOf, type OriginId } from '../model/origin.ts'
import { hashesOf, seedOf } from '../sketch/key-hash.ts'
import { keyBytesOf, readKey } from './table/key-bytes.ts'

/** What a repetition stands for. Any other entry stands for itself. */
export interface Original {
  /** The version that the value had before its first repetition. */
  readonly version: Version
  /** HLC of the touch that gave the value its expiry; 0 if there was none. */
  readonly touchedAt: number
}

/** Finds the entry under the key of a memo. */
export type MemoOf = (key: string) => Entry | undefined

/** The `touchedAt` of a delete, which no touch undoes. */
const DELETED = Number.MAX_SAFE_INTEGER
const OWNER = `${RESERVED_PREFIX}repeated/`
export const REPETITION_MEMOS: string = hiddenStartOf(OWNER)
const SEED = seedOf(OWNER)

/** The key of the memo for a repetition by `origin`. It has a hash of the key, which may itself have the maximum length. */
export function memoKeyOf(key: string, origin: OriginId, madeAt: number, kind: Entry['kind']): string {
  const { a, b } = hashesOf(key, SEED)
  return requestKeyOf(`${OWNER}${lettersOf(origin)}/${madeAt}/${kind}/${a}/${b}`)
}

export function isRepetitionMemo(entry: { readonly key: string; readonly expiresAt: number | undefined }): boolean {
  return entry.expiresAt !== undefined && entry.key.startsWith(REPETITION_MEMOS)
}

export function encodeOriginal({ touchedAt, version }: Original): Uint8Array {
  return keyBytesOf(JSON.stringify([touchedAt, version.time, version.origin]))
}

/** What the memo of a repetition records; `undefined` if the entry is none, or its memo was collected. */
export function recordedOriginal(entry: Entry, memoOf: MemoOf): Original | undefined {
  if (!isLateWrite(entry)) return undefined
  const memo = memoOf(memoKeyOf(entry.key, valueVersionOf(entry).origin, madeAtOf(entry), entry.kind))
  if (memo?.kind !== 'live' || !isMemo(memo)) return undefined
  const fields = parseJson(readKey(memo.value, 0, memo.value.length))
  if (!Array.isArray(fields)) return undefined
  const [touchedAt, time, origin] = fields
  const isValid = isNatural(touchedAt) && isNatural(time) && typeof origin === 'string'
  return isValid ? { touchedAt, version: { time, origin } } : undefined
}

/** A tombstone that repeats an expired value counts as that value, so a later touch still wins. */
export function originalOf(entry: Entry, memoOf: MemoOf): Original {
  const recorded = recordedOriginal(entry, memoOf)
  const version = recorded?.version ?? valueVersionOf(entry)
  if (isNeverVisible(entry)) return { version, touchedAt: DELETED }
  if (entry.renews !== undefined) return { version, touchedAt: entry.time }
  return recorded ?? { version, touchedAt: entry.kind === 'tombstone' ? DELETED : 0 }
}
