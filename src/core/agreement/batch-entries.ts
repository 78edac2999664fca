/**
 * The two hidden entries of an attempt of an agreed batch. Its *notice* names its keys, and its *decision* says whether
 * it takes effect. Both are ordinary entries, so logs, the recovery of a seat and a reconfiguration preserve them.
 */

import { encodeJson } from '../history/manifest.ts'
import type { Version } from '../model/entry.ts'
import type { DecidedChange } from '../model/entry-change.ts'
import { DECISIONS, NOTICES } from '../model/history-key.ts'
import { keyBytesOf, readKey } from '../store/table/key-bytes.ts'

const LINE_FEED = 10

export interface NoticeContent {
  readonly writes: readonly string[]
  /** The keys that the batch only checks. */
  readonly checks: readonly string[]
  /**
   * The rule `once`: set in a version of the notice that was written in one piece with the values. It is the time of the
   * first version.
   */
  readonly announcedAt?: number | undefined
}

export interface Commit {
  readonly kind: 'commit'
  /** The first version of the notice. */
  readonly notice: Version
  readonly changes: readonly DecidedChange[]
  /** The name of the caller's token, for the history. */
  readonly by: string | undefined
}

export type Decision = Commit | { readonly kind: 'abort'; readonly notice: Version }

/** A delete has only a key. 0 stands for no expiry. */
type ChangeHead = [key: string] | [key: string, valueBytes: number, expiresAt: number]
type DecisionHead = [noticeTime: number, noticeOrigin: string, changes?: ChangeHead[], by?: string]

export function decisionKeyOf(noticeKey: string): string {
  return DECISIONS + noticeKey.slice(NOTICES.length)
}

export function noticeKeyOf(decisionKey: string): string {
  return NOTICES + decisionKey.slice(DECISIONS.length)
}

export function encodeNotice({ writes, checks, announcedAt }: NoticeContent): Uint8Array {
  return encodeJson(announcedAt === undefined ? [writes, checks] : [writes, checks, announcedAt])
}

/** Returns `undefined` for bytes that no node writes. */
export function decodeNotice(bytes: Uint8Array): NoticeContent | undefined {
  const [writes, checks, announcedAt] = listIn(bytes, bytes.length)
  if (!isKeyList(writes) || !isKeyList(checks)) return undefined
  return { writes, checks, announcedAt: typeof announcedAt === 'number' ? announcedAt : undefined }
}

/** One line of JSON, followed by the values. */
export function encodeDecision(decision: Decision): Uint8Array {
  const { time, origin } = decision.notice
  const changes = decision.kind === 'commit' ? decision.changes : []
  const head: DecisionHead =
    decision.kind === 'commit' ? [time, origin, changes.map(headOf), decision.by ?? ''] : [time, origin]
  const values = changes.flatMap((change) => (change.kind === 'delete' ? [] : [change.value]))
  const parts = [keyBytesOf(`${JSON.stringify(head)}\n`), ...values]
  const bytes = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0))
  let at = 0
  for (const part of parts) {
    bytes.set(part, at)
    at += part.length
  }
  return bytes
}

/** The values are views of `bytes`. Returns like `decodeNotice`. */
export function decodeDecision(bytes: Uint8Array): Decision | undefined {
  const lineEnd = bytes.indexOf(LINE_FEED)
  const [time, origin, heads, by] = listIn(bytes, Math.max(0, lineEnd))
  if (typeof time !== 'number' || typeof origin !== 'string') return undefined
  const notice = { time, origin }
  if (heads === undefined) return { kind: 'abort', notice }
  if (!Array.isArray(heads) || !heads.every(isChangeHead) || typeof by !== 'string') return undefined
  let at = lineEnd + 1
  const changes = heads.map(([key, valueBytes, expiresAt]): DecidedChange => {
    if (valueBytes === undefined) return { kind: 'delete', key }
    at += valueBytes
    return { kind: 'putUntil', key, value: bytes.subarray(at - valueBytes, at), expiresAt: expiresAt || undefined }
  })
  return { kind: 'commit', notice, changes, by: by || undefined }
}

/** The JSON array in the first `length` bytes, or an empty one. An error here would recur at every start of the node. */
function listIn(bytes: Uint8Array, length: number): readonly unknown[] {
  try {
    const parsed: unknown = JSON.parse(readKey(bytes, 0, length))
    return Array.isArray(parsed) ? parsed : []
  } catch (error) {
    if (error instanceof SyntaxError) return []
    throw error
  }
}

function isKeyList(list: unknown): list is string[] {
  return Array.isArray(list) && list.every((key) => typeof key === 'string')
}

function isChangeHead(head: unknown): head is ChangeHead {
  return Array.isArray(head) && typeof head[0] === 'string' && head.slice(1).every(Number.isSafeInteger)
}

function headOf(change: DecidedChange): ChangeHead {
  return change.kind === 'delete' ? [change.key] : [change.key, change.value.length, change.expiresAt ?? 0]
}
