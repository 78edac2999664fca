/**
 * One entry deletes a large value, or tells when it ends, however many elements the value has. Such a marker hides entries
 * from readers, and the upkeep removes them later. Each run has markers of its own. They hold a JSON object, which older
 * versions take for a shard that counts nothing.
 */

import type { Entry, LiveEntry, Version } from '../model/entry.ts'
import { DELETE_MARKER, elementOf, runOf } from '../model/hidden-key.ts'
import { hlcFromUnixMs } from '../model/hybrid-clock.ts'
import { parseJson } from '../model/json-text.ts'
import type { OriginId } from '../model/origin.ts'
import type { VectorEntries } from '../model/version-vector.ts'
import { readKey } from '../store/table/key-bytes.ts'
import { type Expiry, expiryOf, NEVER_MS, NO_EXPIRY, winningExpiry } from './expiry-order.ts'

/** The moment at which a value has expired, HLC, with `deletedAt` and `askedAt` of that expiry. Older versions write no `askedAt`. */
export type End = readonly [at: number, deletedAt: number, askedAt?: number]
export const NO_END: End = [0, 0]

/** Only an expiry marker has an expiry. */
export interface Marker extends Expiry {
  /** The writes that a delete has seen. For an expiry, those that are stamped behind its end. */
  readonly seen: VectorEntries
  /** HLC of the latest delete that the author knew. */
  readonly deletedAt: number
  /** The latest end that the author knew. */
  readonly since: End
}

const NO_MARKER: Marker = { ...NO_EXPIRY, seen: [], deletedAt: 0, since: NO_END }
/** In place of a run: the expiry marker that only expires with the value, so that watchers hear of the end. */
export const ALARM = ''

export class Markers {
  readonly entries: readonly LiveEntry[]
  /** All writes that deletes have seen. */
  readonly deleted: Map<OriginId, number> = new Map()
  readonly deletedAt: number
  /** That of the expiry markers, also if it has passed; `undefined` without one. */
  readonly expiry: Marker | undefined
  readonly hasEnded: boolean
  /** The latest end before that expiry, and the latest of all. */
  readonly since: End
  readonly end: End
  /** HLC of that end. Values that were written before it are hidden. */
  readonly endedAt: number
  /** Equal for markers that hide the same entries; empty if they hide none. */
  readonly id: string

  constructor(entries: readonly LiveEntry[], nowMs: number) {
    this.entries = entries
    const deletes = entries.filter(({ key }) => elementOf(key) === DELETE_MARKER).map(readMarker)
    const expiries = entries
      .filter(({ key }) => elementOf(key) !== DELETE_MARKER && runOf(key) !== ALARM)
      .map(readMarker)
    this.deletedAt = Math.max(0, ...deletes.map(({ deletedAt }) => deletedAt))
    // An expiry for a value that another node has deleted meanwhile would end the next value.
    const [first, ...others] = expiries.filter(({ deletedAt }) => deletedAt >= this.deletedAt)
    this.expiry = first && others.reduce(winningExpiry, first)
    this.hasEnded = (this.expiry?.expiresAt ?? NEVER_MS) <= nowMs
    // Before an end, another node may have prolonged the value, or deleted it and begun the next one.
    const isCancelled = ([at, deletedAt, askedAt = 0]: End): boolean =>
      expiries.some((one) => one.askedAt >= askedAt && one.since[0] < at && at < endOf(one)) ||
      deletes.some((one) => deletedAt < one.deletedAt && one.deletedAt < at)
    const ends = [...deletes, ...expiries].map(({ since }) => since)
    this.since = ends.filter((end) => !isCancelled(end)).reduce(laterEnd, NO_END)
    const ended = this.hasEnded && this.expiry !== undefined ? [this.expiry] : []
    this.end = ended.map((one): End => [endOf(one), one.deletedAt, one.askedAt]).reduce(laterEnd, this.since)
    this.endedAt = this.end[0]
    for (const [origin, time] of [...deletes, ...ended].flatMap(({ seen }) => seen))
      this.deleted.set(origin, Math.max(time, this.deleted.get(origin) ?? 0))
    this.id = `${this.endedAt || ''}${[...this.deleted].sort()}`
  }

  /** The expiry that is still to come. */
  get pending(): Expiry {
    return (this.hasEnded ? undefined : this.expiry) ?? NO_EXPIRY
  }

  /** A touch that a client asked for later than for the expiry saves its entry from that end. */
  hides(entry: Entry): boolean {
    if (this.id === '') return false
    const isSaved = this.hasEnded && expiryOf(entry).askedAt > (this.expiry?.askedAt ?? 0) && entry.expiresAt !== 0
    return this.isDeleted(entry) || (entry.renews ?? entry).time < (isSaved ? this.since[0] : this.endedAt)
  }

  isDeleted(entry: Entry): boolean {
    const isSeen = ({ origin, time }: Version): boolean => time <= (this.deleted.get(origin) ?? 0)
    return isSeen(entry) || isSeen(entry.renews ?? entry)
  }
}

export const NO_MARKERS: Markers = new Markers([], 0)

/** HLC. */
export function endOf({ expiresAt }: Expiry): number {
  return expiresAt === undefined ? Number.POSITIVE_INFINITY : hlcFromUnixMs(expiresAt)
}

function laterEnd(a: End, b: End): End {
  return (a[0] - b[0] || a[1] - b[1] || (a[2] ?? 0) - (b[2] ?? 0)) < 0 ? b : a
}

function readMarker(entry: LiveEntry): Marker {
  const marker = { ...NO_MARKER, ...(parseJson(readKey(entry.value, 0, entry.value.length)) as Partial<Marker>) }
  // An older version touches all entries, the markers too.
  return { ...marker, ...winningExpiry<Expiry>(marker, expiryOf(entry)) }
}
