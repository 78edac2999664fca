/**
 * Decides when a starting node has the data of its reachable members, so that a supervisor may stop the node that it
 * replaces. Readiness is never withdrawn, or both sides of a partition would drop out of service. `README.md` in this
 * folder has the rules.
 */

import type { ReplicaContext } from '../context/replica-context.ts'
import { isDialOnly, isPresent, type Member } from '../membership/member-table.ts'
import { MESH_MAX } from '../membership/topology.ts'
import type { MemoryGuard } from '../memory/memory-guard.ts'
import { unixMsFromHlc } from '../model/hybrid-clock.ts'
import type { Heartbeat } from '../protocol/message.ts'
import type { Now } from '../protocol/step.ts'
import type { AntiEntropy } from '../sync/anti-entropy.ts'

/** A starting node normally links to a running member within this time. */
export const MEET_MS = 1_000
/** If the first round of comparisons takes longer, its results are outdated. */
const FIRST_ROUND_MS_MAX = 2_000
/** A peer may abort a pull, so the node retries at this interval. */
const PULL_EVERY_MS = 500
/** A write that has not arrived after this time is considered missing, not merely in flight. */
const IN_FLIGHT_MS_MAX = 5_000
/** Under the heaviest load, a member receives the writes in successive pulls, and lags by up to this much. */
const BUSY_LAG_MS_MAX = 10_000
/** A DNS cache may hide the new IP address of a restarted member. Kubernetes keeps answers for 30 s by default. */
const DNS_CACHE_MS_MAX = 90_000
/** An address with a qualified host name, such as `ws://db-0.peers.svc:7070`. */
const DNS_ADDRESS = /^\w+:\/\/[^/:[]+\.[a-z]/i

export class Readiness {
  /** The members that keep this node from being ready, as of the latest `updateAwaited`. */
  awaited: readonly string[] = []
  readonly #context: ReplicaContext
  readonly #antiEntropy: AntiEntropy
  readonly #memory: MemoryGuard
  /** Member → the run that this node's log knew at the start. */
  readonly #loggedRuns = new Map<string, string>()
  /** Member → the first of its heartbeats that this node has seen in this round. */
  readonly #announced = new Map<string, Heartbeat>()
  /** The members with which this node has met the rule `announced` in this round. */
  readonly #current = new Set<string>()
  /** The members whose addresses have refused a connection since their last message. */
  readonly #exited = new Set<string>()
  /** The members from the log whose first dial has had no outcome yet. */
  readonly #unanswered = new Set<string>()
  /** Member → until when the node waits for a link that has closed or was refused, in monotonic ms. */
  readonly #linkDeadlinesMs = new Map<string, number>()
  /** The peers that have sent a message over their current link. */
  readonly #heard = new Set<string>()
  /** The peers that were sent a digest in this round. */
  readonly #digested = new Set<string>()
  #startedMs = 0
  #roundStartedMs = 0
  #roundMsMax = FIRST_ROUND_MS_MAX
  #nextPullMs = 0

  constructor(context: ReplicaContext, antiEntropy: AntiEntropy, memory: MemoryGuard) {
    this.#context = context
    this.#antiEntropy = antiEntropy
    this.#memory = memory
  }

  /** Called once the log has been replayed. */
  start(nowMs: number): void {
    this.#startedMs = nowMs
    this.#roundStartedMs = nowMs
    for (const { name, heartbeat } of this.#context.membership.members.values()) {
      this.#loggedRuns.set(name, heartbeat.origin)
      if (!isDialOnly(heartbeat)) this.#unanswered.add(name)
    }
    // A node with data sends a digest on each new link, which usually makes a pull unnecessary.
    if (!this.#context.run.isJoining) this.#nextPullMs = nowMs + PULL_EVERY_MS
  }

  heard(peer: string): void {
    this.#heard.add(peer)
    this.#exited.delete(peer)
    this.#unanswered.delete(peer)
  }

  firstDialFailed(address: string): void {
    for (const { name, heartbeat } of this.#context.membership.members.values())
      if (heartbeat.address === address) this.#unanswered.delete(name)
  }

  /** Whether the first dial of a neighbour is still under way. */
  get hasUnanswered(): boolean {
    return this.#unanswered.values().some((name) => this.#context.membership.topology.wants(name))
  }

  /** A link that breaks during a long transfer must not make the node ready. */
  linkDown(peer: string, nowMs: number): void {
    const wasHeard = this.#heard.delete(peer)
    // A peer that closes every link after the hello is unreachable, and must not prolong the wait with each attempt.
    if (!wasHeard && this.#linkDeadlinesMs.has(peer)) return
    this.#linkDeadlinesMs.set(peer, nowMs + this.#context.options.joinTimeoutMs)
  }

  /** No process listens at this address, so the node need not wait for its member. */
  dialRefused(address: string, nowMs: number): void {
    for (const { name, heartbeat } of this.#context.membership.members.values()) {
      if (heartbeat.address !== address) continue
      this.#linkDeadlinesMs.set(name, nowMs)
      this.#exited.add(name)
    }
  }

  /** Updates `awaited` and pulls from these members. Visits all members, so it is not called in every step. */
  check(now: Now): void {
    this.updateAwaited(now.monoMs)
    // The rule `recent`.
    const isOutdated = now.monoMs - this.#roundStartedMs > this.#roundMsMax
    if (this.awaited.length === 0 && isOutdated) this.#startNextRound(now.monoMs)
    this.pullIfDue(now)
  }

  /** A comparison alone is not enough, because a long pull lacks the writes that were made meanwhile. */
  hasCaughtUpWith(peer: string): boolean {
    return this.#antiEntropy.compared.has(peer) && !this.awaited.includes(peer)
  }

  /** The live members whose writes have been missing here for seconds. This also finds a ready node that is stuck. */
  get behind(): readonly string[] {
    const { membership } = this.#context
    const isFarAhead = ({ status, heartbeat }: Member): boolean =>
      isPresent(status) && this.#lagMs(heartbeat) > IN_FLIGHT_MS_MAX
    const ahead = [...membership.members.values()].filter(isFarAhead).map(({ name }) => name)
    return [...new Set([...this.awaited, ...ahead])].sort()
  }

  /** Whether a member that has joined may still be running, and could supply the first copy. */
  get knowsSource(): boolean {
    const members = [...this.#context.membership.members.values()]
    return members.some((member) => hasCopy(member) && !this.#exited.has(member.name))
  }

  /** How far this node lags the writes that a heartbeat announces, by the clock of its sender. */
  #lagMs(heartbeat: Heartbeat): number {
    if (this.#hasWritesOf(heartbeat)) return 0
    const coveredTime = this.#context.state.coverage.versionVector.get(heartbeat.origin)
    return unixMsFromHlc(heartbeat.closedTime) - unixMsFromHlc(coveredTime)
  }

  #hasWritesOf({ origin, lastWrite }: Heartbeat): boolean {
    return this.#context.state.coverage.versionVector.get(origin) >= lastWrite
  }

  /** Each round may take twice as long, so that many distant members cannot keep the node unready forever. */
  #startNextRound(nowMs: number): void {
    if (this.#antiEntropy.compared.size > 0) this.#roundMsMax *= 2
    this.#antiEntropy.compared.clear()
    this.#announced.clear()
    this.#current.clear()
    this.#digested.clear()
    this.#roundStartedMs = nowMs
    this.#nextPullMs = nowMs
    this.updateAwaited(nowMs)
  }

  /** Unlike `check`, this starts neither a round nor a pull. */
  updateAwaited(nowMs: number): void {
    const awaited: string[] = []
    for (const member of this.#context.membership.members.values()) {
      if (member.heartbeat.sequence > 0) this.#noteProgress(member)
      if (this.#isAwaited(member, nowMs)) awaited.push(member.name)
    }
    this.awaited = this.#isExhaustedAfterFullRestart(awaited) ? [] : awaited.sort()
  }

  /** The rule `announced`. While clients write as fast as they can, no node ever has the very latest write. */
  #noteProgress({ name, heartbeat }: Member): void {
    const earlier = this.#announced.get(name)
    const first = earlier?.origin === heartbeat.origin ? earlier : heartbeat
    this.#announced.set(name, first)
    if (this.#hasWritesOf(first) && this.#lagMs(heartbeat) <= BUSY_LAG_MS_MAX) this.#current.add(name)
  }

  /** The rule `exhausted`. */
  #isExhaustedAfterFullRestart(awaited: readonly string[]): boolean {
    const { membership, run } = this.#context
    if (run.isJoining) return false
    return awaited.every((name) => {
      if (!this.#memory.lacksRoomFor(name)) return false
      const loggedRun = this.#loggedRuns.get(name)
      return loggedRun !== undefined && loggedRun !== membership.members.get(name)?.heartbeat.origin
    })
  }

  #isAwaited(member: Member, nowMs: number): boolean {
    const { linked, membership, options } = this.#context
    const { name } = member
    if (!hasCopy(member)) return false
    // The rule `announced`.
    if (isKnownToRun(member) && linked.size > 0 && !this.#current.has(name)) return true
    if (this.#antiEntropy.compared.has(name)) return false
    // The rule `peers`.
    if (linked.has(name)) return true
    // The rule `established`.
    const mayHaveTheData = !this.#context.run.isEstablished && !this.#exited.has(name)
    if (mayHaveTheData && nowMs - this.#startedMs < options.readyAloneAfterMs) return true
    return membership.topology.wants(name) && nowMs < this.#linkDeadlineMs(member)
  }

  /** The rule `reach`. */
  #linkDeadlineMs(member: Member): number {
    const { name, knownMs } = member
    const { joinTimeoutMs } = this.#context.options
    const sinceMs = Math.max(knownMs, this.#startedMs)
    // If a peer has told this node about the member, that news applies.
    const mayAnswer = this.#unanswered.has(name) && member.heartbeat.sequence === 0
    const patienceMs = isKnownToRun(member) || mayAnswer ? joinTimeoutMs : Math.min(MEET_MS, joinTimeoutMs)
    const deadlineMs = this.#linkDeadlinesMs.get(name) ?? sinceMs + patienceMs
    // A DNS cache may still return the previous address of a running member.
    const mayResolveLater = isKnownToRun(member) && DNS_ADDRESS.test(member.heartbeat.address)
    return mayResolveLater ? Math.max(deadlineMs, sinceMs + DNS_CACHE_MS_MAX) : deadlineMs
  }

  /** Digests are never equal while clients write, so only a pull is sure to complete a comparison. */
  pullIfDue(now: Now): void {
    if (now.monoMs < this.#nextPullMs) return
    this.#nextPullMs = now.monoMs + PULL_EVERY_MS
    this.#sendDigests(now)
    for (const peer of this.awaited) {
      const isNeeded = (): boolean => !this.#antiEntropy.compared.has(peer) || !this.#current.has(peer)
      if (this.#context.linked.has(peer)) this.#antiEntropy.pullFrom(peer, now, isNeeded)
    }
  }

  /** When a fleet starts, its seeds link to every node. Pulls run one by one, but digests can compare with all at once. */
  #sendDigests(now: Now): void {
    const { linked, run } = this.#context
    if (linked.size <= MESH_MAX || run.isJoining) return
    for (const peer of this.awaited) {
      if (!linked.has(peer) || this.#digested.has(peer)) continue
      this.#digested.add(peer)
      this.#antiEntropy.sendDigest(peer, now)
    }
  }
}

function hasCopy({ status, heartbeat }: Member): boolean {
  return !heartbeat.joining && status !== 'left'
}

/** A heartbeat with the sequence 0 comes from a log, so its member may be long gone. */
function isKnownToRun({ status, heartbeat }: Member): boolean {
  return isPresent(status) && heartbeat.sequence > 0
}
