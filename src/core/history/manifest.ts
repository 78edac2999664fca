/** A manifest declares which history a run keeps, and where that has gaps. It is stored as JSON. */

import { keyBytesOf, readKey } from '../store/table/key-bytes.ts'

/** Why a node has not recorded a write. `outdatedMember` occurs only in manifests that releases up to 0.9.0 have stored. */
export type SkipCause = 'memory' | 'disk' | 'batch' | 'outdatedMember'
export type RemovalCause = 'dropped' | 'erased'

/** Revisions of keys with this prefix may be missing in this period, which includes both ends. */
export interface Gap<Cause = SkipCause | RemovalCause> {
  readonly cause: Cause
  readonly prefix: string
  readonly fromMs: number
  readonly toMs: number
}

export interface Manifest {
  readonly prefixes: readonly string[]
  readonly keepMs: number
  readonly gaps: readonly Gap[]
}

/** A gap names only the folder of its keys. */
const FOLDER = /^.{0,63}[/:]/su

export function overlaps(gap: Gap<string>, fromMs: number, toMs: number): boolean {
  return gap.fromMs <= toMs && gap.toMs >= fromMs
}

/** Widens `one` until it includes `other`. */
export function joinGaps<G extends Gap<string>>(one: G, other: G): G {
  let { prefix } = one
  while (!other.prefix.startsWith(prefix)) prefix = folderOf(prefix.slice(0, -1))
  return { ...one, prefix, fromMs: Math.min(one.fromMs, other.fromMs), toMs: Math.max(one.toMs, other.toMs) }
}

export function folderOf(key: string): string {
  return FOLDER.exec(key)?.[0] ?? ''
}

export function encodeJson(value: object): Uint8Array {
  return keyBytesOf(JSON.stringify(value))
}

export function decodeJson<T>(bytes: Uint8Array): T {
  return JSON.parse(readKey(bytes, 0, bytes.length))
}
