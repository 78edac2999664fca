/**
 * An edit of a key, and how it is saved. Invariant: a save writes only what the user has changed. An unchanged value is
 * not written again, and an unchanged expiry is kept.
 */

import { toMs } from '../../client/calls/time-span.ts'
import type { LeaselessClient } from '../../client/client.ts'
import { partsOf } from '../../client/client-parts.ts'
import { changesType, typeChangeWords } from '../../client/merged-type.ts'
import type { WatchItem } from '../../client/store/byte-store.ts'
import { HearsayError, invalidArgument } from '../../core/errors.ts'
import { compareBytes } from '../../core/model/entry.ts'
import { unixMsFromHlc } from '../../core/model/hybrid-clock.ts'
import { toStored, toValueText, type ValueForm, type ValueText } from '../parts/value-text.ts'
import { hasSameBytes, isCollection, isSameValue, type KeyValue } from './key-value.ts'

const TTL_MS_MAX = 10 * 365 * 86_400_000
/** Browsers need seconds for a field with more text. */
const EDITED_BYTES_MAX = 128 * 1024

export interface Draft {
  /** What the key held when the edit began; `null`: no value. */
  readonly base: KeyValue | null
  /** `undefined` for a value that is not shown as text. */
  readonly value: ValueText | undefined
  /** The new expiry as typed: a duration or `never`. Empty if the user has not changed it. */
  readonly ttl: string
}

export const EMPTY_VALUE: ValueText = toValueText(new Uint8Array(), 'json')

/** A draft that changes nothing. */
export function draftOf(base: KeyValue | null, form?: ValueForm): Draft {
  if (base === null) return { base, value: { ...EMPTY_VALUE, form: form ?? 'json' }, ttl: '' }
  const isShownAsText = !isCollection(base) && base.value.length <= EDITED_BYTES_MAX
  return { base, value: isShownAsText ? toValueText(base.value, form) : undefined, ttl: '' }
}

export function changesValue({ base, value }: Draft): boolean {
  if (value === undefined) return false
  const stored = toStored(value)
  return base === null || typeof stored === 'string' || compareBytes(stored, base.value) !== 0
}

/** Changes of a merged value do not conflict with a new expiry, so such a draft follows them. */
export function withCurrentElements(draft: Draft, current: KeyValue | null): Draft {
  const { base, value, ttl } = draft
  if (!isSameMergedType(base, current) || base?.expiresAt !== current?.expiresAt) return draft
  const isTextUntouched = value?.text === draftOf(base, value?.form).value?.text
  return isTextUntouched ? { ...draftOf(current, value?.form), ttl } : draft
}

/** What another client has changed since the edit began. */
export function conflictOf(draft: Draft, current: KeyValue | null): 'value' | 'expiry' | undefined {
  const { base } = withCurrentElements(draft, current)
  const hasNewExpiry = base?.expiresAt !== current?.expiresAt
  // A touch gives a merged value a new version.
  const mayBeTouched = hasNewExpiry && isSameMergedType(base, current) && hasSameBytes(base, current)
  if (!isSameValue(base, current) && !mayBeTouched) return 'value'
  return hasNewExpiry ? 'expiry' : undefined
}

/**
 * Whether a write may replace `current` although the user has only seen `shown`. A busy merged value would otherwise
 * never be written, and an expiry is taken from `current` anyway.
 */
export function isAsShown(shown: KeyValue | null, current: KeyValue | null): boolean {
  return isSameMergedType(shown, current) || isSameValue(shown, current)
}

function isSameMergedType(one: KeyValue | null, other: KeyValue | null): boolean {
  return one?.merged !== undefined && one.merged.type === other?.merged?.type
}

/** Applies the changes of the draft to `current`, which the caller has just read. Returns false if there are none. */
export async function saveDraft(
  client: LeaselessClient<Uint8Array>,
  key: string,
  draft: Draft,
  current: KeyValue | null,
): Promise<boolean> {
  const typedTtl = ttlOf(draft.ttl)
  const ifVersion = current?.version ?? null
  if (draft.value === undefined || !changesValue(draft)) {
    if (typedTtl === undefined) return false
    const touched = await client.touch(key, current?.merged ? { ttl: typedTtl } : { ttl: typedTtl, ifVersion })
    if (touched === undefined) throw invalidArgument('it has no value any more')
    return true
  }
  const stored = checkedBytes(key, draft.value, current)
  const ttl = typedTtl === undefined ? await keptTtl(client, key, current ?? draft.base) : (typedTtl ?? undefined)
  await client.put(key, stored, { ifVersion, ttl })
  return true
}

/** `null`: never. `undefined`: unchanged. */
function ttlOf(typed: string): number | null | undefined {
  const text = typed.trim()
  if (text === '') return undefined
  return text.toLowerCase() === 'never' ? null : toMs('the expiry', text, TTL_MS_MAX)
}

function checkedBytes(key: string, value: ValueText, current: KeyValue | null): Uint8Array {
  const stored = toStored(value)
  if (typeof stored === 'string') throw invalidArgument(stored)
  if (stored.length === 0 && value.form === 'json')
    throw invalidArgument('enter a value, or choose Text to store an empty one')
  const type = current?.merged?.type
  if (!changesType(type, stored)) return stored
  const advice = type === 'counter' ? 'save a whole number below 2^53' : 'change its elements on the command line'
  throw invalidArgument(typeChangeWords(key, type, advice))
}

async function keptTtl(
  client: LeaselessClient<Uint8Array>,
  key: string,
  held: KeyValue | null,
): Promise<number | undefined> {
  if (held?.expiresAt === undefined) return undefined
  const ttl = await ttlUntil(client, key, held.expiresAt)
  if (ttl < 1) throw invalidArgument('it has expired. Enter a new expiry, or never')
  return ttl
}

/**
 * The time to live that makes a write, if it is sent now, expire at `expiresAt`. It is below 1 if that time has passed.
 * The cursor of a watch is the only precise reading of the node's clock that every token may get.
 */
export async function ttlUntil(client: LeaselessClient<Uint8Array>, key: string, expiresAt: number): Promise<number> {
  const { bytes, link } = partsOf(client)
  const { promise, resolve, reject } = Promise.withResolvers<number>()
  const push = (item: WatchItem): void => {
    if (typeof item === 'object' && 'at' in item) resolve(unixMsFromHlc(item.at))
  }
  const askedMs = performance.now()
  const watch = bytes.watch({ gte: key, lte: key }, undefined, { hasRoom: true, isChangesOnly: true, push }, reject)
  const timer = setTimeout(() => reject(new HearsayError('ERR_TIMEOUT', 'no cursor has arrived')), bytes.timeoutMs)
  try {
    const nodeMs = await promise
    // The cursor may have been delayed, and the link's figure may date from a slow handshake.
    const roundTripMs = Math.min(performance.now() - askedMs, link.roundTripMs ?? 0)
    return Math.round(expiresAt - nodeMs - roundTripMs)
  } finally {
    clearTimeout(timer)
    watch.stop()
  }
}
