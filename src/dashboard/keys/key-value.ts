/** Reads what the page shows of one key. A large map, set or ranking is never transferred as a whole. */

import { withPlaceholders } from '../../client/calls/placeholders.ts'
import type { LeaselessClient } from '../../client/client.ts'
import { partsOf } from '../../client/client-parts.ts'
import { mergedTypeAt } from '../../client/merged-type.ts'
import type { Elements } from '../../client/store/elements.ts'
import { compareBytes, isSameWrite, type Version } from '../../core/model/entry.ts'
import { toElement } from '../../core/model/hidden-key.ts'
import type { MergedType } from '../../core/values/reading.ts'

/** The maximum number of elements read. Undo is available only for a value that was read completely. */
const READ_ELEMENTS_MAX = 256
const NUMBER_BYTES_MAX = 32
const HIGHEST_FIRST = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY] as const

export interface MergedState {
  readonly type: MergedType
  /** The number of all elements. */
  readonly size: number
  /** At most `READ_ELEMENTS_MAX` elements. */
  readonly elements: Elements
}

export interface KeyValue {
  /** Empty for a map, set or ranking. */
  readonly value: Uint8Array
  readonly version: Version
  readonly expiresAt?: number | undefined
  readonly merged?: MergedState | undefined
}

export function isCollection(held: KeyValue | null): boolean {
  return held?.merged !== undefined && held.merged.type !== 'counter'
}

export function isLarge({ merged }: KeyValue): boolean {
  return merged !== undefined && merged.elements.size < merged.size
}

export function hasSameBytes(one: KeyValue | null, other: KeyValue | null): boolean {
  if (one === null || other === null) return one === other
  return one.value === other.value || compareBytes(one.value, other.value) === 0
}

/** A counter may change without a new version. */
export function isSameValue(one: KeyValue | null, other: KeyValue | null): boolean {
  return isSameWrite(one?.version, other?.version) && hasSameBytes(one, other)
}

/** Returns `null` if the key has no value. The bytes of a `former` result are not transferred again. */
export async function readKey(
  client: LeaselessClient<Uint8Array>,
  key: string,
  former?: KeyValue | null,
): Promise<KeyValue | null> {
  const { entry: head } = await partsOf(client).bytes.read(key, false, undefined)
  if (head?.kind !== 'live') return null
  const { time, origin, expiresAt } = head
  // An increment from another node can turn a number into a counter without a new version.
  const isSettled = former != null && former.merged === undefined && former.value.length > NUMBER_BYTES_MAX
  if (isSettled && isSameWrite(former.version, head)) return { ...former, expiresAt }
  const merged = await readMerged(client, key)
  const withoutBytes = { value: new Uint8Array(), version: { time, origin }, expiresAt, merged }
  if (isCollection(withoutBytes)) return withoutBytes
  const entry = await client.getEntry(key, withPlaceholders())
  if (entry === undefined) return null
  // The key may have got another type between the requests.
  const hasSameType = isSameWrite(entry.version, head) || (await mergedTypeAt(client.admin, key)) === merged?.type
  return hasSameType ? { ...entry, merged } : readKey(client, key)
}

async function readMerged(client: LeaselessClient<Uint8Array>, key: string): Promise<MergedState | undefined> {
  const type = await mergedTypeAt(client.admin, key)
  if (type === undefined) return undefined
  const query = { limit: READ_ELEMENTS_MAX, scores: type === 'ranking' ? HIGHEST_FIRST : undefined }
  const parts = await partsOf(client).bytes.parts(key, query, undefined)
  if (parts.type !== (type === 'counter' ? 'plain' : type)) return readMerged(client, key)
  const elements = new Map(Array.from(parts.elements, ([name, one]) => [toElement(parts.type, name), one]))
  return { type, size: parts.size ?? elements.size, elements }
}
