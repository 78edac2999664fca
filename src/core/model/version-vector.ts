/**
 * The version vector maps origins to times. A time t claims that, for every write of that origin up to t, this replica
 * has the write or a newer entry for its key. A missing origin defaults to its birth, since it has no write at or
 * before that time. The vector maintains its own hash, so that replicas can compare vectors by exchanging a few bytes.
 */

import type { Version } from './entry.ts'
import { birthOf, type OriginId } from './origin.ts'
import { hashString, mixNumber, SetHash } from './set-hash.ts'

/** A version vector on the wire and on disk: each origin once, in any order. */
export type VectorEntries = readonly (readonly [origin: OriginId, time: number])[]

/** The time of an origin, and the two lanes of the origin's hash. */
interface Claim {
  time: number
  a: number
  b: number
}

export type VectorView = Pick<VersionVector, 'get' | 'covers'>

/** The period between two views. Only views refer to past periods, so these are freed together. */
interface Period {
  /** The origins that have changed in this period, with their times at its beginning. */
  readonly formerTimes: Map<OriginId, number>
  next: Period | undefined
}

export class VersionVector {
  readonly #claims = new Map<OriginId, Claim>()
  /** The hash of all claims except `#open`. */
  readonly #closedSum = new SetHash()
  /** The most recently raised claim. It is hashed lazily, because writes of one origin arrive in long sequences. */
  #open: Claim | undefined
  #openOrigin: OriginId | undefined
  #period: Period | undefined

  constructor(entries: VectorEntries = []) {
    this.union(entries)
  }

  /** The time up to which the vector covers the writes of `origin`. */
  get(origin: OriginId): number {
    return this.#claims.get(origin)?.time ?? birthOf(origin)
  }

  has(origin: OriginId): boolean {
    return this.#claims.has(origin)
  }

  covers(version: Version): boolean {
    return this.get(version.origin) >= version.time
  }

  /** Raises V[origin] to `time`; a lower time changes nothing. Returns whether it rose. */
  raise(origin: OriginId, time: number): boolean {
    let claim = origin === this.#openOrigin ? this.#open : this.#claims.get(origin)
    // An entry at the birth claims nothing, but would give two equal vectors different hashes.
    if (time <= (claim?.time ?? birthOf(origin))) return false
    if (origin !== this.#openOrigin) this.#keepForViews(origin)
    if (claim === undefined) {
      claim = { time, a: 0, b: 0 }
      hashString(origin, claim)
      this.#claims.set(origin, claim)
    } else if (claim !== this.#open) subtract(this.#closedSum, claim)
    if (claim !== this.#open) {
      this.#closeAndSum()
      this.#open = claim
      this.#openOrigin = origin
    }
    claim.time = time
    return true
  }

  /** Closes the open claim, and returns the sum of all. */
  #closeAndSum(): SetHash {
    if (this.#open !== undefined) add(this.#closedSum, this.#open)
    this.#open = this.#openOrigin = undefined
    return this.#closedSum
  }

  /**
   * Lowers V[origin] to at most `time`, and drops the origin if that is its birth. Used for origins that are not the
   * current run of any member.
   */
  clamp(origin: OriginId, time: number): void {
    const claim = this.#claims.get(origin)
    if (claim === undefined || claim.time <= time) return
    this.#keepForViews(origin)
    subtract(this.#closeAndSum(), claim)
    claim.time = time
    if (time <= birthOf(origin)) this.#claims.delete(origin)
    else add(this.#closedSum, claim)
  }

  #keepForViews(origin: OriginId): void {
    if (this.#period?.formerTimes.has(origin) === false) this.#period.formerTimes.set(origin, this.get(origin))
  }

  /** The vector as it is now, without a copy. A view retains all later changes, so it must not outlive its exchange. */
  view(): VectorView {
    // `raise` keeps the former time of a claim only when it opens it.
    this.#closeAndSum()
    let period: Period = { formerTimes: new Map(), next: undefined }
    if (this.#period !== undefined) this.#period.next = period
    this.#period = period
    const times = new Map<OriginId, number>()
    const get = (origin: OriginId): number => {
      while (period.next !== undefined) {
        for (const [changed, time] of period.formerTimes) if (!times.has(changed)) times.set(changed, time)
        period = period.next
      }
      return times.get(origin) ?? period.formerTimes.get(origin) ?? this.get(origin)
    }
    return { get, covers: ({ origin, time }) => get(origin) >= time }
  }

  union(entries: VectorEntries): void {
    for (const [origin, time] of entries) this.raise(origin, time)
  }

  get size(): number {
    return this.#claims.size
  }

  /** Iterates over a copy, so the vector may change meanwhile. */
  [Symbol.iterator](): IterableIterator<readonly [OriginId, number]> {
    return this.toEntries()[Symbol.iterator]()
  }

  /** Returns a copy, which later changes do not affect. */
  toEntries(): VectorEntries {
    const entries: (readonly [OriginId, number])[] = []
    for (const [origin, { time }] of this.#claims) entries.push([origin, time])
    return entries
  }

  /** Returns a copy with only these origins. An origin that is missing from the vector is listed with its birth. */
  toEntriesOf(origins: Iterable<OriginId>): VectorEntries {
    const entries: (readonly [OriginId, number])[] = []
    for (const origin of origins) entries.push([origin, this.get(origin)])
    return entries
  }

  /**
   * The entries above `time` or in `named`, and a hash of all others. So two replicas exchange the recent part and
   * compare the old part by its hash.
   */
  split(time: number, named: ReadonlySet<OriginId>): { readonly above: VectorEntries; readonly rest: string } {
    const above: (readonly [OriginId, number])[] = []
    const sum = this.#closeAndSum().clone()
    for (const [origin, claim] of this.#claims) {
      if (claim.time <= time && !named.has(origin)) continue
      above.push([origin, claim.time])
      subtract(sum, claim)
    }
    return { above, rest: sum.toHex() }
  }

  /** The origins whose `tagOf` is among these. */
  originsWithTags(tags: Pick<ReadonlySet<number>, 'has'>): readonly OriginId[] {
    const origins: OriginId[] = []
    for (const [origin, { a }] of this.#claims) if (tags.has(a >>> 1)) origins.push(origin)
    return origins
  }

  /** Hash of all entries, 16 hex digits. Equal vectors have equal hashes. */
  hash(): string {
    return this.#closeAndSum().toHex()
  }

  /** What this origin of the vector would add to the hash if it had this time. */
  hashOf(origin: OriginId, time: number): SetHash {
    const sum = new SetHash()
    const claim = this.#claims.get(origin)
    if (claim !== undefined && time > birthOf(origin)) add(sum, { ...claim, time })
    return sum
  }

  /** The hash of the vector without these distinct origins. The cost depends only on their number. */
  hashWithout(origins: Iterable<OriginId>): string {
    const sum = this.#closeAndSum().clone()
    for (const origin of origins) {
      const claim = this.#claims.get(origin)
      if (claim !== undefined) subtract(sum, claim)
    }
    return sum.toHex()
  }
}

/** 31 bits of the hash of an origin, which nearly always identify it to a node that knows it. */
export function tagOf(origin: OriginId): number {
  const lanes = { a: 0, b: 0 }
  hashString(origin, lanes)
  return lanes.a >>> 1
}

function add(sum: SetHash, { time, a, b }: Claim): void {
  sum.add(mixNumber(a, time), mixNumber(b, time))
}

function subtract(sum: SetHash, { time, a, b }: Claim): void {
  sum.subtract(mixNumber(a, time), mixNumber(b, time))
}

/** Reconstructs a peer's version vector from the part that it sent and from `rest`, which is equal on both nodes. */
export function completedVector(sent: VectorEntries, rest: VectorView | undefined): Pick<VersionVector, 'get'> {
  const claimed = new VersionVector(sent)
  if (rest === undefined) return claimed
  const named = new Set(sent.map(([origin]) => origin))
  return { get: (origin) => (named.has(origin) ? claimed : rest).get(origin) }
}
