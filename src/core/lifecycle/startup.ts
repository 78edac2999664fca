/**
 * Owns the start of a node, and decides when it serves clients and when it is ready. Neither is ever withdrawn.
 * `README.md` in this folder has the rules.
 */

import type { Voting } from '../agreement/voting.ts'
import type { ReplicaContext } from '../context/replica-context.ts'
import { invariant } from '../errors.ts'
import type { Garbage } from '../garbage/garbage.ts'
import { isAbove } from '../membership/forgotten-runs.ts'
import type { SeedTally } from '../membership/seed-table.ts'
import type { VolatileRuns } from '../membership/volatile-runs.ts'
import type { MemoryGuard } from '../memory/memory-guard.ts'
import { unixMsFromHlc } from '../model/hybrid-clock.ts'
import { type OriginId, parseOrigin } from '../model/origin.ts'
import type { LogRecord } from '../protocol/log-record.ts'
import type { Now } from '../protocol/step.ts'
import type { AntiEntropy } from '../sync/anti-entropy.ts'
import type { RevocationExchange } from '../sync/revocation-exchange.ts'
import { ClusterIdentity } from './cluster-identity.ts'
import { Establishment } from './establishment.ts'
import { FolderPlace } from './folder-place.ts'
import { Halt } from './halt.ts'
import type { Identity } from './identity.ts'
import { InheritedBounds } from './inherited-bounds.ts'
import { Join, lacksMajority } from './join.ts'
import { MergeConsent } from './merge-consent.ts'
import { OwnSecret } from './own-secret.ts'
import { Phases, type Transitions } from './phases.ts'
import { ReachedSeeds } from './reached-seeds.ts'
import { MEET_MS, Readiness } from './readiness.ts'
import type { SalvageRecovery } from './salvage-recovery.ts'
import { TokenGate } from './token-gate.ts'

type Phase =
  /** The host passes the records of the log. */
  | { readonly kind: 'replaying' }
  /** The node has seeds and an empty disk, and copies the entries of one member. */
  | { readonly kind: 'joining'; readonly join: Join }
  /** Its values may have been deleted during its absence, so it looks for a member with which to compare them. */
  | { readonly kind: 'returning'; sinceMs: number }
  /** It has the data of one member, or is alone. Clients wait briefly for the other members. */
  | { readonly kind: 'catchingUp' }
  /** It admits clients, but must not replace another node yet. */
  | { readonly kind: 'serving' }
  /** It has had the data of all reachable members. */
  | { readonly kind: 'ready' }

const TRANSITIONS: Transitions<Phase> = {
  replaying: ['joining', 'returning', 'catchingUp'],
  joining: ['catchingUp'],
  returning: ['catchingUp', 'serving'],
  catchingUp: ['serving'],
  serving: ['ready'],
  ready: [],
}

interface Parts {
  readonly antiEntropy: AntiEntropy
  readonly revocationExchange: RevocationExchange
  readonly salvageRecovery: SalvageRecovery
  readonly identity: Identity
  readonly garbage: Garbage
  readonly memory: MemoryGuard
  readonly voting: Voting
  readonly volatileRuns: VolatileRuns
}

export class Startup {
  readonly clusterIdentity: ClusterIdentity
  readonly establishment: Establishment
  readonly ownSecret: OwnSecret
  readonly place: FolderPlace
  readonly reachedSeeds: ReachedSeeds
  readonly mergeConsent: MergeConsent
  readonly halt: Halt
  readonly readiness: Readiness
  readonly inheritedBounds: InheritedBounds
  readonly #tokenGate: TokenGate
  readonly #context: ReplicaContext
  readonly #parts: Parts
  readonly #phases = new Phases<Phase>(TRANSITIONS, { kind: 'replaying' })
  /** When this node first completed a comparison with a member, in monotonic ms. */
  #comparedMs: number | undefined
  /** The number of compared members after the previous step. */
  #comparedCount = 0
  /** If this node started alone and empty: the monotonic time at which it becomes ready even without a member. */
  #unreadyUntilMs = 0
  /** Whether the rule `refused` keeps this node from being ready. */
  #isRefused = false
  #hasLoggedMissingMajority = false
  /** The host then decides whether to believe the machine's clock, so the next step is the first with the final time. */
  #hasJustAdmittedClients = false

  constructor(context: ReplicaContext, parts: Parts) {
    this.#context = context
    this.#parts = parts
    this.clusterIdentity = new ClusterIdentity(context.effects)
    this.establishment = new Establishment(context)
    this.ownSecret = new OwnSecret(context)
    this.place = new FolderPlace(context)
    this.reachedSeeds = new ReachedSeeds(context)
    const { clusterIdentity, place, reachedSeeds } = this
    const { volatileRuns, voting } = parts
    this.mergeConsent = new MergeConsent(context, {
      clusterIdentity,
      place,
      reachedSeeds,
      volatileRuns,
      election: voting.election,
    })
    this.halt = new Halt(context, this.ownSecret, () => this.isServing)
    this.readiness = new Readiness(context, parts.antiEntropy, parts.memory)
    this.inheritedBounds = new InheritedBounds(context, parts.antiEntropy)
    this.#tokenGate = new TokenGate(context, parts.revocationExchange)
  }

  get isServing(): boolean {
    return this.isReady || this.#phases.is('serving')
  }

  get isReady(): boolean {
    return this.#phases.is('ready')
  }

  /** Whether this node started alone and empty, and may still be missing a cluster that runs elsewhere. */
  awaitsMember(nowMs: number): boolean {
    return nowMs < this.#unreadyUntilMs
  }

  /** How many seeds this node has met, while nothing but the rule `majority` keeps it from serving. */
  get missingMajority(): SeedTally | undefined {
    const { seeds } = this.#context
    const phase = this.#phases.current
    const needsCluster = phase.kind === 'joining' ? !phase.join.hasSource : phase.kind === 'returning' && this.#isNew
    return needsCluster && !seeds.isRefused && lacksMajority(this.#context) ? seeds.tally : undefined
  }

  /** Why a seed refuses this node, while that keeps it from serving or from being ready. */
  get refusal(): string | undefined {
    const { seeds, run } = this.#context
    if (run.isJoining && seeds.dispute !== undefined) return seeds.dispute
    return !this.isServing || this.#isRefused ? seeds.refusal : undefined
  }

  /** Whether this node has reached a member, and does not have its revocations yet. */
  get awaitsRevocations(): boolean {
    return this.#tokenGate.isClosed
  }

  /**
   * The runs that founded this node's cluster. Empty while a joining node accepts its seeds only; `undefined` while it
   * accepts any node of a cluster with this name.
   */
  get founders(): readonly OriginId[] | undefined {
    const { founders } = this.clusterIdentity
    return founders.length > 0 || this.#phases.is('joining') ? founders : undefined
  }

  /** The time that this node's clock had reached according to its log, in Unix ms; `undefined` if it is about to join. */
  get loggedMs(): number | undefined {
    const { state, run } = this.#context
    if (this.#mustJoin) return undefined
    return unixMsFromHlc(Math.max(state.clock.last, state.coverage.versionVector.get(run.origin) || 0))
  }

  recover(record: LogRecord): void {
    invariant(this.#phases.is('replaying'), 'the log is replayed before the replica starts')
    if (record.kind === 'origin') this.#context.run.origin = record.origin
    this.clusterIdentity.recover(record)
    this.establishment.recover(record)
    this.ownSecret.recover(record)
    this.place.recover(record)
    this.reachedSeeds.recover(record)
  }

  salvage(record: LogRecord, now: Now): void {
    const { run, membership, salvagedEntries } = this.#context
    if (record.kind === 'origin' && !isAbove(run.origin, record.origin)) run.origin = record.origin
    const isNews = membership.salvage(record, now.monoMs) || this.clusterIdentity.recover(record)
    if (isNews) salvagedEntries.memberRecords.push(record)
    this.#parts.salvageRecovery.add(record)
  }

  /** Ends the replay, and begins a new run. */
  begin(now: Now): void {
    const { run, state, membership, options, pendingRecords, salvagedEntries, effects, isCurrent } = this.#context
    const { salvageRecovery, memory, voting, identity } = this.#parts
    const former = parseOrigin(run.origin)
    this.place.start()
    salvageRecovery.start(state.finishReplay(now, former))
    this.#enter(this.#phaseAfterReplay(now.monoMs))
    this.establishment.start()
    const mayLackData = membership.isAlone && (state.store.heldCount === 0 || !run.isEstablished)
    if (this.#phases.is('returning') && mayLackData) this.#unreadyUntilMs = now.monoMs + options.readyAloneAfterMs
    this.readiness.start(now.monoMs)
    this.inheritedBounds.start(now)
    memory.startingLimit.start(run.isEstablished)
    voting.finishReplay()
    for (const coverage of [state.coverage, pendingRecords.coverage]) coverage.retireAllFormer(isCurrent)
    const forgotten = parseOrigin(membership.forgottenRuns.of(options.name) ?? '')
    identity.startRun(Math.max(former?.run ?? 0, forgotten?.run ?? 0) + 1, now)
    for (const fact of salvagedEntries.memberRecords.splice(0)) effects.append(fact)
    // A backup of another node, or the log of an older version, has no cuts for the runs that have ended.
    this.#parts.garbage.cuts.ended.noteCopy(state.coverage.versionVector.toEntries())
    this.ensureFounders()
    voting.election.start(now)
  }

  /** Founds a cluster if this node starts alone. If a damaged log has lost the founders, peers will supply them. */
  ensureFounders(): void {
    const { run, state, membership, salvagedEntries } = this.#context
    if (this.founders !== undefined || salvagedEntries.isPending) return
    if (state.coverage.latestWrites.size > 0) this.clusterIdentity.derive(state.coverage)
    else if (membership.members.size === 0) this.clusterIdentity.found(run.origin)
  }

  linked(peer: string, nowMs: number): void {
    this.#context.seeds.linked()
    this.place.linked()
    this.#tokenGate.linked(peer, nowMs)
  }

  heard(peer: string): void {
    if (!this.isReady) this.readiness.heard(peer)
  }

  linkDown(peer: string, nowMs: number): void {
    this.inheritedBounds.forgetPeer(peer)
    if (!this.isReady) this.readiness.linkDown(peer, nowMs)
  }

  firstDialFailed(address: string): void {
    if (!this.isReady) this.readiness.firstDialFailed(address)
  }

  dialRefused(address: string, nowMs: number): void {
    if (!this.isReady) this.readiness.dialRefused(address, nowMs)
  }

  /** The first pull of a joining node is its copy. */
  pullMerged(): void {
    if (this.#phases.is('joining')) this.#enter({ kind: 'catchingUp' })
  }

  tick(now: Now): void {
    this.reachedSeeds.tick()
    if (!this.isServing) this.#logMissingMajority(now.monoMs)
    const phase = this.#phases.current
    if (phase.kind !== 'joining') return
    const decision = phase.join.decide(now.monoMs)
    if (decision.kind === 'copy') this.#copyFrom(decision.source, now)
    else if (decision.kind === 'found') this.#foundCluster()
    else if (decision.kind === 'startAlone') this.#startAlone(now.monoMs)
  }

  beforeStep(now: Now): void {
    if (this.#hasJustAdmittedClients) this.#context.state.followLog(now)
    this.#hasJustAdmittedClients = false
  }

  /** Called after each step. Admits clients and makes the node ready as soon as the rules allow it. */
  settle(isTick: boolean, now: Now): void {
    const { memory, voting } = this.#parts
    const wasServing = this.isServing
    this.inheritedBounds.settle(now)
    if (!this.isReady) this.#settleUnready(isTick, now)
    this.#tokenGate.settle(this, now.monoMs)
    memory.settleStart(wasServing, this.isReady)
    const hasBegunServing = this.isServing && !wasServing
    // The file with the secret may change at any time.
    if (hasBegunServing || (this.isServing && isTick)) this.ownSecret.note()
    if (!hasBegunServing) return
    this.#context.effects.add({ kind: 'ready' })
    this.#hasJustAdmittedClients = true
    voting.agreement.firstVoters.followOption(now)
  }

  #enter(phase: Phase): void {
    this.#phases.enter(phase)
    this.#context.run.isJoining = phase.kind === 'joining'
  }

  get #mustJoin(): boolean {
    const { store, coverage } = this.#context.state
    const isEmpty = store.heldCount === 0 && !store.isApplying
    return this.#context.options.hasSeeds && coverage.versionVector.size === 0 && isEmpty
  }

  #phaseAfterReplay(nowMs: number): Phase {
    const context = this.#context
    if (this.#mustJoin) return { kind: 'joining', join: new Join(context, this.#parts.antiEntropy, this.readiness) }
    const mayHavePeers = context.options.hasSeeds || context.membership.members.size > 0
    return mayHavePeers ? { kind: 'returning', sinceMs: nowMs } : { kind: 'catchingUp' }
  }

  #logMissingMajority(nowMs: number): void {
    const { createdMs, options, effects, seeds } = this.#context
    if (this.#hasLoggedMissingMajority || nowMs < createdMs + options.joinTimeoutMs) return
    const tally = this.missingMajority
    if (tally === undefined) return
    this.#hasLoggedMissingMajority = true
    const text = 'This node has no data, and serves nothing until it reaches its cluster or a majority of its seeds'
    effects.log('warn', { reached: tally.met, of: tally.all, seeds: seeds.summary }, text)
  }

  #copyFrom(source: string, now: Now): void {
    // The commit of the copy precedes its merge, and a crash may fall between them.
    if (this.#context.unestablishedPeers.has(source)) this.establishment.deny()
    this.#parts.antiEntropy.pullFrom(source, now, () => this.#phases.is('joining'))
  }

  #foundCluster(): void {
    this.#enter({ kind: 'catchingUp' })
    if (this.clusterIdentity.founders.length === 0) this.clusterIdentity.found(this.#context.run.origin)
    this.#parts.antiEntropy.stopJoining()
  }

  #startAlone(nowMs: number): void {
    const { seeds, linked, options, effects } = this.#context
    this.#foundCluster()
    // Otherwise a rolling update with wrong seeds would replace every node with an empty one.
    if (!seeds.isFirstNode(nowMs)) this.#unreadyUntilMs = nowMs + options.readyAloneAfterMs
    const why = linked.size === 0 ? 'No member could be reached' : 'No member provided its data in time'
    effects.log('warn', {}, `${why}: this node begins alone`)
  }

  #settleUnready(isTick: boolean, now: Now): void {
    const { run } = this.#context
    if (this.#parts.antiEntropy.hasComparedWithEstablished) this.establishment.establish()
    if (run.isActive) this.#advance(isTick, now)
    if (this.isReady) this.establishment.establish()
    else if (!run.isEstablished && !run.isJoining) this.establishment.deny()
  }

  #advance(isTick: boolean, now: Now): void {
    if (!this.isServing && this.#parts.salvageRecovery.isInProgress) return
    const { compared } = this.#parts.antiEntropy
    if (compared.size > 0) {
      this.#comparedMs ??= now.monoMs
      if (this.#phases.is('returning')) this.#enter({ kind: 'catchingUp' })
    }
    const phase = this.#phases.current
    // The search begins again when the halt ends, so that the node compares its data before it serves.
    if (phase.kind === 'returning' && this.halt.applies(now.monoMs)) phase.sinceMs = now.monoMs
    const mightMissCluster = this.#mayMissCluster(now.monoMs)
    this.#judgeSeeds(now.monoMs)
    const hasNews = compared.size !== this.#comparedCount || mightMissCluster !== this.#mayMissCluster(now.monoMs)
    if (isTick || this.#mayAdmitClients(now) || hasNews) this.#checkReadiness(now)
    this.#comparedCount = compared.size
  }

  #judgeSeeds(nowMs: number): void {
    const { createdMs, options, seeds, run } = this.#context
    // New nodes with the same wrong secret or cluster name find each other, so a comparison with any member is not enough.
    const mayHideCluster = seeds.hasForeign(nowMs) || seeds.hasUnexplored
    if (mayHideCluster && !run.isEstablished) this.#unreadyUntilMs = createdMs + options.readyAloneAfterMs
    // The node is the first of its cluster or has found a member, so its seeds are not wrong.
    else if (seeds.isFirstNode(nowMs) || this.#comparedMs !== undefined) this.#unreadyUntilMs = 0
    // The rule `refused`. A node that is not established awaits a member instead.
    const hasReturnedAlone = run.isEstablished && this.#comparedMs === undefined
    this.#isRefused = hasReturnedAlone && seeds.isStillRefused(nowMs) && nowMs < createdMs + options.readyAloneAfterMs
  }

  #mayMissCluster(nowMs: number): boolean {
    return this.#isRefused || this.awaitsMember(nowMs)
  }

  #checkReadiness(now: Now): void {
    const { effects, options } = this.#context
    const wasServing = this.isServing
    const mayMissCluster = this.#mayMissCluster(now.monoMs)
    if (wasServing && mayMissCluster) {
      // No round can make the node ready yet, and each one would double the time that the rule `recent` allows.
      this.readiness.updateAwaited(now.monoMs)
      this.readiness.pullIfDue(now)
      return
    }
    this.readiness.check(now)
    if (this.#mayAdmitClients(now)) this.#enter({ kind: 'serving' })
    if (!this.isServing || this.readiness.awaited.length > 0 || mayMissCluster) return
    this.#enter({ kind: 'ready' })
    // Otherwise the host reports readiness together with the start.
    if (wasServing) effects.log('info', { url: options.address }, 'The node is ready')
  }

  /** Whether the phase `serving` may begin now. */
  #mayAdmitClients({ monoMs: nowMs, isInDoubt }: Now): boolean {
    const phase = this.#phases.current
    if (isInDoubt === true) return false
    if (phase.kind === 'returning') return nowMs - phase.sinceMs >= this.#searchMs
    if (phase.kind !== 'catchingUp') return false
    if (this.#comparedMs === undefined || this.readiness.awaited.length === 0) return true
    // A node that is out of memory may need the deletes of its clients to catch up.
    return nowMs - this.#comparedMs >= MEET_MS
  }

  /** How long the clients of a returning node wait for its first comparison. */
  get #searchMs(): number {
    const { seeds, linked, options } = this.#context
    // A restart does not let a new node serve an empty store next to its cluster.
    if (this.#isNew && (seeds.isRefused || lacksMajority(this.#context))) return Number.POSITIVE_INFINITY
    const isDialling = seeds.hasUnanswered || this.readiness.hasUnanswered
    const mayReachMember = linked.size > 0 || seeds.isRefused || isDialling
    return mayReachMember ? options.joinTimeoutMs : Math.min(MEET_MS, options.joinTimeoutMs)
  }

  /** Whether this node has seeds, but has never had a member and has no entries. */
  get #isNew(): boolean {
    const { membership, state } = this.#context
    return membership.isAlone && state.store.heldCount === 0
  }
}
