/**
 * A marker is a single entry that deletes a large value or sets its expiry, however many elements the value has. It
 * hides entries from readers, and the upkeep removes them later. Each run writes its own markers. A marker contains a
 * JSON object.
 */

import { type Entry, type EntryHead, type LiveEntry, REMOVED, type Version } from '../model/entry.ts'
import { DELETE_MARKER, elementOf, isMarkerKey, runOf } from '../model/hidden-key.ts'
import { hlcFromUnixMs } from '../model/hybrid-clock.ts'
import { parseJson } from '../model/json-text.ts'
import type { OriginId } from '../model/origin.ts'
import type { VectorEntries } from '../model/version-vector.ts'
import { keyBytesOf, readKey } from '../store/table/key-bytes.ts'
import { type Expiry, expiryOf, NEVER_MS, NO_EXPIRY, winningExpiry } from './expiry-order.ts'

/** A moment at which the value has expired. All times are HLC. */
export interface End {
  /** Entries that were written before it are hidden. */
  readonly at: number
  /** These two fields identify the expiry: the latest delete that its author had seen, and when it was requested. */
  readonly deletedAt: number
  readonly askedAt: number
}

export const NO_END: End = { at: 0, deletedAt: 0, askedAt: 0 }

/** The content of one marker. Only an expiry marker has an expiry. */
export interface Marker extends Expiry {
  /** The writes that a delete has seen. An expiry marker lists only those with timestamps at or after its expiry. */
  readonly seen: VectorEntries
  /** HLC of the latest delete that the author knew. */
  readonly deletedAt: number
  /** The most recent past expiry that the author knew of. */
  readonly formerEnd: End
}

/** The combined effect of all markers of a value at a given time. */
export interface Markers {
  readonly entries: readonly LiveEntry[]
  /** Origin → the time up to which its writes are hidden. */
  readonly deleted: ReadonlyMap<OriginId, number>
  /** HLC of the latest delete. */
  readonly deletedAt: number
  /** The winning expiry marker, even if its time has passed. */
  readonly expiry: Marker | undefined
  /** Whether that time has passed. If not, `pending` is this expiry. */
  readonly hasEnded: boolean
  readonly pending: Expiry
  /** The latest request in any expiry marker, even in one that a delete marker cancels. */
  readonly latest: Expiry
  /** The last time the value expired, excluding (`formerEnd`) and including (`end`) that marker. */
  readonly formerEnd: End
  readonly end: End
  /** Equal for markers that hide the same entries; empty if they hide none. */
  readonly hidingId: string
}

/** The run name of the *alarm*: an empty marker that expires with the value, so that watchers are notified. */
export const ALARM = ''

export const NO_MARKERS: Markers = {
  entries: [],
  deleted: new Map(),
  deletedAt: 0,
  expiry: undefined,
  hasEnded: false,
  pending: NO_EXPIRY,
  latest: NO_EXPIRY,
  formerEnd: NO_END,
  end: NO_END,
  hidingId: '',
}

/** `nowMs` is in Unix ms. */
export function readMarkers(entries: readonly LiveEntry[], nowMs: number): Markers {
  if (entries.length === 0) return NO_MARKERS
  const isDelete = ({ key }: LiveEntry): boolean => elementOf(key) === DELETE_MARKER
  const deletes = entries.filter(isDelete).map(decodeMarker)
  const expiries = entries.filter(isExpiryMarker).map(decodeMarker)
  const deletedAt = Math.max(0, ...deletes.map((marker) => marker.deletedAt))
  const expiry = effectiveExpiry(expiries, deletedAt)
  const ended = expiry !== undefined && (expiry.expiresAt ?? NEVER_MS) <= nowMs ? expiry : undefined
  const formerEnd = latestFormerEnd(deletes, expiries)
  const end = ended === undefined ? formerEnd : laterEnd(formerEnd, endOf(ended))
  const deleted = unionOf(ended === undefined ? deletes : [...deletes, ended])
  return {
    entries,
    deleted,
    deletedAt,
    expiry,
    hasEnded: ended !== undefined,
    pending: ended === undefined ? (expiry ?? NO_EXPIRY) : NO_EXPIRY,
    latest: expiries.reduce<Expiry>(winningExpiry, NO_EXPIRY),
    formerEnd,
    end,
    hidingId: `${end.at || ''}${[...deleted].sort()}`,
  }
}

/** The expiry markers whose author had not seen the latest delete. */
export function ignoredMarkers({ entries, deletedAt }: Markers): readonly LiveEntry[] {
  return entries.filter((entry) => isExpiryMarker(entry) && decodeMarker(entry).deletedAt < deletedAt)
}

function isExpiryMarker({ key }: LiveEntry): boolean {
  return elementOf(key) !== DELETE_MARKER && runOf(key) !== ALARM
}

/** The rule `ending`: ignores markers whose author had not seen the latest delete. They would expire the next value. */
function effectiveExpiry(expiries: readonly Marker[], deletedAt: number): Marker | undefined {
  const [first, ...others] = expiries.filter((marker) => marker.deletedAt >= deletedAt)
  return first && others.reduce(winningExpiry, first)
}

/**
 * The latest past expiry that the markers record. It is ignored if, before that time, another node had extended the
 * expiry, or had deleted the value and so may have created a new one.
 */
function latestFormerEnd(deletes: readonly Marker[], expiries: readonly Marker[]): End {
  const isProlongedBy = (end: End, marker: Marker): boolean =>
    marker.askedAt >= end.askedAt && marker.formerEnd.at < end.at && end.at < endTimeOf(marker)
  const isDeletedBy = (end: End, { deletedAt }: Marker): boolean => end.deletedAt < deletedAt && deletedAt < end.at
  const isCancelled = (end: End): boolean =>
    expiries.some((marker) => isProlongedBy(end, marker)) || deletes.some((marker) => isDeletedBy(end, marker))
  const ends = [...deletes, ...expiries].map(({ formerEnd }) => formerEnd)
  return ends.filter((end) => !isCancelled(end)).reduce(laterEnd, NO_END)
}

function unionOf(markers: readonly Marker[]): ReadonlyMap<OriginId, number> {
  const union = new Map<OriginId, number>()
  for (const [origin, time] of markers.flatMap(({ seen }) => seen))
    union.set(origin, Math.max(time, union.get(origin) ?? 0))
  return union
}

/**
 * The rules `hiding` and `ending`. An entry survives an expiry marker if a client touched it after requesting that
 * expiry.
 */
export function hides(markers: Markers, entry: EntryHead): boolean {
  if (markers.hidingId === '') return false
  const isAskedLater = markers.hasEnded && expiryOf(entry).askedAt > (markers.expiry?.askedAt ?? 0)
  const end = isAskedLater && entry.expiresAt !== REMOVED ? markers.formerEnd : markers.end
  return isDeleted(markers, entry) || (entry.renews ?? entry).time < end.at
}

export function isDeleted({ deleted }: Markers, entry: EntryHead): boolean {
  const isSeen = ({ origin, time }: Version): boolean => time <= (deleted.get(origin) ?? 0)
  return isSeen(entry) || isSeen(entry.renews ?? entry)
}

/** Whether a shard has replaced an entry whose count a delete has seen. */
export function wasDeleted(markers: Markers, former: Entry | undefined): boolean {
  return former?.kind === 'live' && isDeleted(markers, former)
}

/** Whether an entry or event only removes a marker or an entry that markers hide, which is invisible to readers. */
export function isUpkeep(entry: Entry, markers: Markers): boolean {
  return entry.expiresAt === REMOVED && (isMarkerKey(entry.key) || hides(markers, entry))
}

/** The expiry as an HLC time. */
export function endTimeOf({ expiresAt }: Expiry): number {
  return expiresAt === undefined ? Number.POSITIVE_INFINITY : hlcFromUnixMs(expiresAt)
}

function endOf(marker: Marker): End {
  return { at: endTimeOf(marker), deletedAt: marker.deletedAt, askedAt: marker.askedAt }
}

function laterEnd(a: End, b: End): End {
  return (a.at - b.at || a.deletedAt - b.deletedAt || a.askedAt - b.askedAt) < 0 ? b : a
}

/** The JSON form of a marker. Older versions omit `askedAt` from `since`. */
interface StoredMarker extends Partial<Omit<Marker, 'formerEnd' | 'extendedFromMs'>> {
  readonly from?: number
  readonly since?: readonly [at: number, deletedAt: number, askedAt?: number]
}

export function encodeMarker(marker: Partial<Marker>): Uint8Array {
  const { askedAt, expiresAt, extendedFromMs, seen, formerEnd, deletedAt } = marker
  const end = formerEnd && [formerEnd.at, formerEnd.deletedAt, ...(formerEnd.askedAt === 0 ? [] : [formerEnd.askedAt])]
  return keyBytesOf(JSON.stringify({ askedAt, expiresAt, from: extendedFromMs, seen, since: end, deletedAt }))
}

function decodeMarker(entry: LiveEntry): Marker {
  const stored = (parseJson(readKey(entry.value, 0, entry.value.length)) ?? {}) as StoredMarker
  const [at, deletedAt, askedAt = 0] = stored.since ?? [0, 0]
  // Older versions set an expiry by touching all entries, including the markers.
  const own = { askedAt: stored.askedAt ?? 0, expiresAt: stored.expiresAt, extendedFromMs: stored.from }
  const expiry = winningExpiry<Expiry>(own, expiryOf(entry))
  return { ...expiry, seen: stored.seen ?? [], deletedAt: stored.deletedAt ?? 0, formerEnd: { at, deletedAt, askedAt } }
}
