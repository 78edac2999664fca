/**
 * An upper bound on replication lag: this node has every write that a member accepted longer ago than its staleness.
 *
 * Each member has its own bound, and the staleness is the greatest of them. A bound stays true if the elapsed time is
 * added to it, so the members need not all agree at the same moment, which they rarely do during a deploy. `README.md` in
 * this folder explains the rules.
 */

import { unixMsFromHlc } from '../model/hybrid-clock.ts'
import { birthOf, type OriginId, parseOrigin } from '../model/origin.ts'
import type { Heartbeat, MemberBound } from '../protocol/message.ts'
import type { Now } from '../protocol/step.ts'
import type { Coverage } from '../state/coverage.ts'
import { isPresent, type Member, type MemberTable } from './member-table.ts'
import { type Disputes, RecentViews } from './recent-views.ts'

const UNKNOWN = Number.POSITIVE_INFINITY
/** Beyond this many former members, their bounds are combined into one. */
export const DEPARTED_MAX = 256

/** A past instant on both clocks of this node, because the monotonic one stops while the machine is suspended. */
export type Instant = Pick<Now, 'monoMs' | 'wallMs'>
const NEVER: Instant = { monoMs: Number.NEGATIVE_INFINITY, wallMs: Number.NEGATIVE_INFINITY }

interface Bound {
  /** This node has all writes that any run of this name accepted before that instant. */
  since: Instant
  /** The rule `newcomer`: heartbeats of this run with an unknown view can advance `since` up to that instant. */
  readonly newcomer: { readonly run: OriginId; readonly since: Instant } | undefined
  /** The version of the latest view of this node that the member has shared. */
  sharedVersion: number
  /** The member's latest heartbeat that says `joining`. It had no writes then. */
  joining: SeenHeartbeat | undefined
  /** `undefined` while it is a member. */
  departure: Departure | undefined
}

interface SeenHeartbeat {
  readonly heartbeat: Heartbeat
  /** When this node first saw it, in monotonic ms. */
  readonly seenMs: number
}

interface Departure {
  /** The version of the first view without the member. */
  readonly version: number
  /** When `update` first saw that view. */
  at?: Instant
}

export class Staleness {
  readonly #members: MemberTable
  readonly #coverage: Coverage
  readonly #views: RecentViews
  /** By name: the members, and the former members that the rule `departed` still counts. */
  readonly #bounds = new Map<string, Bound>()
  /** The earliest `since` of all bounds, as of the latest `update`. */
  #allSince = NEVER
  #membershipVersion = -1

  constructor(members: MemberTable, coverage: Coverage) {
    this.#members = members
    this.#coverage = coverage
    this.#views = new RecentViews(members, coverage)
  }

  /** The bound for the writes of all members; `undefined` if the node may lack writes of any age. */
  ofAllMs(now: Now): number | undefined {
    let boundMs = 0
    for (const [name, bound] of this.#bounds) boundMs = Math.max(boundMs, this.#boundMs(name, bound, now))
    return reported(boundMs)
  }

  /** The same for the writes of these other nodes. It is unknown if one of them is not a member. */
  ofMembersMs(names: readonly string[], now: Now): number | undefined {
    let boundMs = 0
    for (const name of names) {
      const bound = this.#bounds.get(name)
      if (bound === undefined || bound.departure !== undefined) return undefined
      boundMs = Math.max(boundMs, this.#boundMs(name, bound, now))
    }
    return reported(boundMs)
  }

  /** The lag behind the members that are neither dead nor stopped. Unlike the bounds, it guarantees nothing. */
  liveLagMs(now: Now): number {
    let lagMs = 0
    for (const member of this.#members.values())
      if (isPresent(member.status)) lagMs = Math.max(lagMs, this.#ofCurrentRunMs(member, now))
    return lagMs
  }

  /** Called after each step, so that every member has a bound. */
  followMembers(): void {
    const { membershipVersion } = this.#members
    if (membershipVersion === this.#membershipVersion) return
    this.#membershipVersion = membershipVersion
    for (const member of this.#members.values()) {
      const bound = this.#bounds.get(member.name)
      if (bound === undefined) this.#bounds.set(member.name, this.#firstBoundOf(member))
      else bound.departure = undefined
    }
    for (const [name, bound] of this.#bounds)
      if (this.#members.get(name) === undefined) bound.departure ??= { version: membershipVersion }
  }

  /**
   * Called on each tick. Keeps the bounds that can be measured now, for the time in which they cannot. `own` is this
   * node's heartbeat, and `knowsMembers` says whether its list of members is that of the cluster.
   */
  update(own: Heartbeat, knowsMembers: boolean, disputes: Disputes, now: Now): void {
    this.followMembers()
    this.#views.record(own, disputes)
    const holders: Bound[] = []
    for (const [name, bound] of this.#bounds) {
      const member = this.#members.get(name)
      if (member === undefined) continue
      const measuredMs = this.#measuredMs(member, bound, now)
      if (measuredMs < ageOf(bound.since, now)) bound.since = before(now, measuredMs)
      const { heartbeat } = member
      if (heartbeat.joining && heartbeat !== bound.joining?.heartbeat) bound.joining = { heartbeat, seenMs: now.monoMs }
      bound.sharedVersion = Math.max(bound.sharedVersion, this.#sharedVersionOf(member) ?? -1)
      // A member that has stopped cleanly has handed over what it knew.
      if (member.status !== 'left') holders.push(bound)
    }
    this.#dropDeparted(holders, now)
    this.#allSince = knowsMembers ? before(now, this.ofAllMs(now) ?? UNKNOWN) : NEVER
  }

  /** All bounds, for a peer that has just started. */
  toSend(now: Now): MemberBound[] {
    this.followMembers()
    return Array.from(this.#bounds, ([name, bound]) => ({ name, boundMs: reported(this.#boundMs(name, bound, now)) }))
  }

  /** The rule `vouch`: this node has every write that a peer had when it reported these bounds, after `askedAt`. */
  adopt(bounds: readonly MemberBound[], askedAt: Instant, now: Now): void {
    this.followMembers()
    for (const { name, boundMs = UNKNOWN } of bounds) {
      const since = before(askedAt, boundMs)
      const bound = this.#bounds.get(name)
      const departure = { version: this.#membershipVersion }
      if (bound === undefined)
        this.#bounds.set(name, { since, newcomer: undefined, sharedVersion: -1, joining: undefined, departure })
      else if (ageOf(since, now) < ageOf(bound.since, now)) bound.since = since
    }
  }

  #boundMs(name: string, bound: Bound, now: Now): number {
    const member = this.#members.get(name)
    const keptMs = ageOf(bound.since, now)
    return member === undefined ? keptMs : Math.min(keptMs, this.#measuredMs(member, bound, now))
  }

  #measuredMs(member: Member, { newcomer }: Bound, now: Now): number {
    const lagMs = this.#ofCurrentRunMs(member, now)
    // A joining member has no writes, so its view does not matter.
    const hasSharedView = member.heartbeat.joining || this.#sharedVersionOf(member) !== undefined
    const newcomerSince = newcomer?.run === member.heartbeat.origin ? newcomer.since : NEVER
    return hasSharedView ? lagMs : Math.max(lagMs, ageOf(newcomerSince, now))
  }

  /** The rule `view`. A joining member announces no stable time, and so shares no view. */
  #sharedVersionOf({ heartbeat }: Member): number | undefined {
    return heartbeat.localStableTime < 0 ? undefined : this.#views.versionOf(heartbeat.viewHash)
  }

  /** The rule `newcomer`. Any other new member may bring writes of any age. */
  #firstBoundOf({ firstHeartbeat, heartbeat, knownMs }: Member): Bound {
    const wasJoining = firstHeartbeat.joining
    const isFirstRun = parseOrigin(heartbeat.origin)?.run === 1
    // A run that is older than this node's bound may have joined a separate cluster, and written there.
    const bornEarlierMs = Math.max(0, this.#allSince.wallMs - unixMsFromHlc(birthOf(firstHeartbeat.origin)))
    return {
      since: wasJoining ? before(this.#allSince, bornEarlierMs) : NEVER,
      newcomer: isFirstRun ? { run: heartbeat.origin, since: this.#allSince } : undefined,
      sharedVersion: -1,
      joining: wasJoining ? { heartbeat: firstHeartbeat, seenMs: knownMs } : undefined,
      departure: undefined,
    }
  }

  /**
   * The rule `departed`. `holders` are the members that may have a former member's writes. An absent one shares no new
   * view, so former members accumulate until it is back.
   */
  #dropDeparted(holders: readonly Bound[], now: Now): void {
    let oldest: Bound | undefined
    for (const [name, bound] of this.#bounds) {
      const { departure } = bound
      if (departure === undefined) continue
      departure.at ??= before(now, 0)
      const { version, at } = departure
      if (holders.every(({ sharedVersion, joining }) => sharedVersion >= version || isMadeAfter(joining, at)))
        this.#bounds.delete(name)
      else if (oldest === undefined) oldest = bound
      else if (this.#bounds.size - this.#members.size > DEPARTED_MAX) {
        if (ageOf(bound.since, now) > ageOf(oldest.since, now)) oldest.since = bound.since
        if (version >= (oldest.departure?.version ?? 0)) oldest.departure = departure
        this.#bounds.delete(name)
      }
    }
  }

  #ofCurrentRunMs({ heartbeat, ages }: Member, now: Now): number {
    return Math.max(0, ages.lagMs(this.#coverage.versionVector.get(heartbeat.origin), now))
  }
}

/** A heartbeat can arrive late, and its clock can be ahead, so both its time and its arrival must be later. */
function isMadeAfter(seen: SeenHeartbeat | undefined, { monoMs, wallMs }: Instant): boolean {
  return seen !== undefined && seen.heartbeat.wallMs >= wallMs && seen.seenMs > monoMs
}

function ageOf({ monoMs, wallMs }: Instant, now: Now): number {
  return Math.max(now.monoMs - monoMs, now.wallMs - wallMs)
}

function before({ monoMs, wallMs }: Instant, ms: number): Instant {
  return { monoMs: monoMs - ms, wallMs: wallMs - ms }
}

function reported(boundMs: number): number | undefined {
  return boundMs === UNKNOWN ? undefined : Math.round(boundMs)
}
