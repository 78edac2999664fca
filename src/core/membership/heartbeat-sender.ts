/**
 * Renews this node's heartbeat once per interval and sends it to all peers; one or two of them also get updates about
 * other members. `localStableTime` and `viewHash` are computed from the durable state, so they remain true after a
 * crash; `#vectorToHash` explains the one addition. A joining node announces no stable time.
 */

import { invariant } from '../errors.ts'
import { type VectorEntries, VersionVector } from '../model/version-vector.ts'
import { machineMsOf, type Now } from '../protocol/step.ts'
import { CLOCK_UNLOGGED_MAX } from '../state/replica-state.ts'
import { isDialOnly } from './member-table.ts'
import type { MembershipContext } from './membership-context.ts'

/** After this many heartbeats one peer gets all updates again, in case a message was lost. */
const FULL_GOSSIP_HEARTBEATS = 60
/** Random gossip would only repeat what the broadcast tree delivers, so it then happens this many times less often. */
const GOSSIP_BESIDE_TREE_EVERY = 10
/** A relay sends updates about all members with one in this many heartbeats. */
const NEWS_EVERY = 2

export class HeartbeatSender {
  readonly #context: MembershipContext
  /** The version of the member table for which `localStableTime` and `viewHash` were computed. */
  #membershipVersion = -1
  /** The latest writes of this run with timestamps ahead of its clock, as of the latest heartbeat. */
  #aheadWrites: VectorEntries = []

  constructor(context: MembershipContext) {
    this.#context = context
  }

  /**
   * Creates the next heartbeat, and logs the vector entries that advanced without a write. All writes of this node must
   * already be in the log. Returns whether `localStableTime` and `viewHash` were recomputed, which happens less often
   * in a large cluster because it visits all members.
   */
  renew(now: Now): boolean {
    const { run, state, membership, effects, linked, pendingRecords, options } = this.#context
    const { origin, isJoining, isDurable } = run
    const { coverage } = state
    const { raisedOrigins, members } = membership
    if (linked.size > 0 || members.size === 0) run.notePresence(now)
    // Peers adopt the closed time, and none has confirmed the clock of a new node before its first link.
    const closedTime = isJoining && linked.size === 0 ? effects.heartbeat.closedTime : state.clock.now(now.wallMs)
    if (!isJoining && coverage.closeUpTo(origin, closedTime)) raisedOrigins.add(origin)
    const versionVector = [...raisedOrigins].map((one) => [one, coverage.versionVector.get(one)] as const)
    raisedOrigins.clear()
    if (versionVector.length > 0) effects.append({ kind: 'vector', versionVector })
    const former = effects.heartbeat
    const isSameView =
      former.origin === origin && former.localStableTime >= 0 && members.membershipVersion === this.#membershipVersion
    const aheadWrites = state.coverage.latestWrites.toEntriesOf(run.aheadOrigins)
    const mayWait = isSameView && aheadWrites.join() === this.#aheadWrites.join()
    this.#aheadWrites = aheadWrites
    const isRenewed = !mayWait || (former.sequence + 1) % membership.heartbeatsPerRelay === 0
    this.#membershipVersion = members.membershipVersion
    const durable = pendingRecords.coverage.versionVector
    const stableTime = (): number => Math.min(members.localStableTimeOf(durable, origin), state.overtaken.stableTimeMax)
    // All heartbeats list their fields in this order, so that V8 keeps call sites monomorphic.
    effects.heartbeat = {
      origin,
      sequence: former.sequence + 1,
      address: options.address,
      lastWrite: coverage.latestWrites.get(origin),
      closedTime,
      localStableTime: !isDurable || isJoining ? -1 : isRenewed ? stableTime() : former.localStableTime,
      viewHash: isRenewed ? members.viewHashOf(this.#vectorToHash(durable), origin) : former.viewHash,
      wallMs: Math.max(0, Math.floor(machineMsOf(now))),
      forgottenHash: membership.forgottenRuns.hash(),
      joining: isJoining,
      incarnation: former.incarnation,
      zone: former.zone,
    }
    const keepsPromise = former.origin !== origin || effects.heartbeat.closedTime >= former.closedTime
    invariant(keepsPromise, 'the closed time of a run never decreases')
    if (isRenewed) members.noteSameViews(effects.heartbeat)
    return isRenewed
  }

  /**
   * Writes ahead of the clock have their own origins, so only `viewHash` tells a peer that it lacks one. The hash must
   * include them even before they are durable, or that peer would report too low a staleness. The stable time remains
   * true, because `localStableTime` cannot pass a write of this node that is not durable.
   */
  #vectorToHash(durable: VersionVector): VersionVector {
    const pending = this.#aheadWrites.filter(([origin, time]) => time > durable.get(origin))
    return pending.length === 0 ? durable : new VersionVector([...durable, ...pending])
  }

  /**
   * Whether this node's clock has jumped far ahead to follow a peer's. The jump must be logged, or values that have
   * expired because of it would reappear after a restart.
   */
  get hasClockJumped(): boolean {
    const { run, state } = this.#context
    if (!run.isActive) return false
    return state.clock.last - state.coverage.versionVector.get(run.origin) > CLOCK_UNLOGGED_MAX
  }

  /** All writes of this node must already be in the log, as for `renew`. */
  logClockJump(): void {
    const { run, state, effects } = this.#context
    const { last } = state.clock
    state.coverage.closeUpTo(run.origin, last)
    effects.append({ kind: 'vector', versionVector: [[run.origin, last]] })
  }

  /** Notifies all peers that this process is shutting down, so that none of them probes it. */
  announceShutdown(): void {
    const { effects, linked } = this.#context
    effects.send([...linked], {
      kind: 'gossip',
      updates: [{ heartbeat: effects.heartbeat, status: 'left', suspectedBy: '' }],
    })
  }

  /** `gossipTargets`: random peers that may also get updates about other members. */
  send(gossipTargets: readonly string[], now: Now): void {
    const { effects, membership, linked, routes } = this.#context
    const [first] = gossipTargets
    if (first === undefined) return
    const { memberGossip, heartbeatsPerRelay: every } = membership
    const { sequence } = effects.heartbeat
    if (sequence % (FULL_GOSSIP_HEARTBEATS * every) === 0) memberGossip.forgetPeer(first)
    // The rule `news`.
    const served = sequence % NEWS_EVERY === 0 ? routes.served : []
    const recipients = [...this.#dueForGossip(gossipTargets, now), ...served]
    for (const peer of recipients) effects.send([peer], { kind: 'gossip', updates: memberGossip.updatesFor(peer) })
    effects.send(
      [...linked].filter((peer) => !recipients.includes(peer)),
      { kind: 'gossip', updates: [] },
    )
  }

  /** A dial-only node has no news that its peers lack, and a node gets no random gossip from its relay. */
  #dueForGossip(targets: readonly string[], now: Now): readonly string[] {
    const { effects, membership, options, routes } = this.#context
    const every = membership.heartbeatsPerRelay
    const interval = membership.doesTreeCarryHeartbeats(now.monoMs) ? every * GOSSIP_BESIDE_TREE_EVERY : every
    if (isDialOnly(options) || effects.heartbeat.sequence % interval !== 0) return []
    return targets.filter((peer) => !routes.served.has(peer))
  }
}
