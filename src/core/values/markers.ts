/**
 * One entry deletes a large value, or tells when it ends, however many elements the value has. Such a marker hides entries
 * from readers, and the upkeep removes them later. Each run has markers of its own. They hold a JSON object, which older
 * versions take for a shard that counts nothing.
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
  /** These two identify the expiry that has ended: the latest delete that its author knew, and when a client asked for it. */
  readonly deletedAt: number
  readonly askedAt: number
}

export const NO_END: End = { at: 0, deletedAt: 0, askedAt: 0 }

/** The content of one marker. Only an expiry marker has an expiry. */
export interface Marker extends Expiry {
  /** The writes that a delete has seen. For an expiry, those that are stamped behind its end. */
  readonly seen: VectorEntries
  /** HLC of the latest delete that the author knew. */
  readonly deletedAt: number
  /** The latest end that the author knew. */
  readonly formerEnd: End
}

/** What all markers of a value say together at one time. */
export interface Markers {
  readonly entries: readonly LiveEntry[]
  /** Origin → the time up to which its writes are hidden. */
  readonly deleted: ReadonlyMap<OriginId, number>
  /** HLC of the latest delete. */
  readonly deletedAt: number
  /** The expiry marker that counts, also if its time has passed. */
  readonly expiry: Marker | undefined
  /** Whether that time has passed. If not, `pending` is this expiry. */
  readonly hasEnded: boolean
  readonly pending: Expiry
  /** The latest end before that expiry, and the latest end of all. They differ only once it has ended. */
  readonly formerEnd: End
  readonly end: End
  /** Equal for markers that hide the same entries; empty if they hide none. */
  readonly hidingId: string
}

/** In place of a run: the expiry marker that only expires with the value, so that watchers hear of the end. */
export const ALARM = ''

export const NO_MARKERS: Markers = {
  entries: [],
  deleted: new Map(),
  deletedAt: 0,
  expiry: undefined,
  hasEnded: false,
  pending: NO_EXPIRY,
  formerEnd: NO_END,
  end: NO_END,
  hidingId: '',
}

/** `nowMs`: Unix ms. */
export function readMarkers(entries: readonly LiveEntry[], nowMs: number): Markers {
  if (entries.length === 0) return NO_MARKERS
  const isDelete = ({ key }: LiveEntry): boolean => elementOf(key) === DELETE_MARKER
  const deletes = entries.filter(isDelete).map(decodeMarker)
  const expiries = entries.filter((entry) => !isDelete(entry) && runOf(entry.key) !== ALARM).map(decodeMarker)
  const deletedAt = Math.max(0, ...deletes.map((marker) => marker.deletedAt))
  const expiry = countingExpiry(expiries, deletedAt)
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
    formerEnd,
    end,
    hidingId: `${end.at || ''}${[...deleted].sort()}`,
  }
}

/** The rule `ending`: an expiry for a value that another node has deleted meanwhile would end the next value. */
function countingExpiry(expiries: readonly Marker[], deletedAt: number): Marker | undefined {
  const [first, ...others] = expiries.filter((marker) => marker.deletedAt >= deletedAt)
  return first && others.reduce(winningExpiry, first)
}

/** Before an end that a marker repeats, another node may have prolonged the value, or deleted it and begun the next one. */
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

/** The rules `hiding` and `ending`. A touch that a client asked for later than for the expiry saves its entry from that end. */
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

/** Whether an entry or an event removes a marker, or something that the markers hide. Readers notice nothing of that. */
export function isUpkeep(entry: Entry, markers: Markers): boolean {
  return entry.expiresAt === REMOVED && (isMarkerKey(entry.key) || hides(markers, entry))
}

/** HLC. */
export function endTimeOf({ expiresAt }: Expiry): number {
  return expiresAt === undefined ? Number.POSITIVE_INFINITY : hlcFromUnixMs(expiresAt)
}

function endOf(marker: Marker): End {
  return { at: endTimeOf(marker), deletedAt: marker.deletedAt, askedAt: marker.askedAt }
}

function laterEnd(a: End, b: End): End {
  return (a.at - b.at || a.deletedAt - b.deletedAt || a.askedAt - b.askedAt) < 0 ? b : a
}

/** A marker as JSON. Older versions write no `askedAt` in an end. */
interface StoredMarker extends Partial<Omit<Marker, 'formerEnd'>> {
  readonly since?: readonly [at: number, deletedAt: number, askedAt?: number]
}

export function encodeMarker({ askedAt, expiresAt, seen, formerEnd, deletedAt }: Partial<Marker>): Uint8Array {
  const end = formerEnd && [formerEnd.at, formerEnd.deletedAt, ...(formerEnd.askedAt === 0 ? [] : [formerEnd.askedAt])]
  return keyBytesOf(JSON.stringify({ askedAt, expiresAt, seen, since: end, deletedAt }))
}

function decodeMarker(entry: LiveEntry): Marker {
  const stored = (parseJson(readKey(entry.value, 0, entry.value.length)) ?? {}) as StoredMarker
  const [at, deletedAt, askedAt = 0] = stored.since ?? [0, 0]
  // An older version touches all entries, the markers too.
  const expiry = winningExpiry({ askedAt: stored.askedAt ?? 0, expiresAt: stored.expiresAt }, expiryOf(entry))
  return { ...expiry, seen: stored.seen ?? [], deletedAt: stored.deletedAt ?? 0, formerEnd: { at, deletedAt, askedAt } }
}
