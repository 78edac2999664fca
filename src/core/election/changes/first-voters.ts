/**
 * Decides when a cluster without voters gets its first ones: those of the option `voters` or of a waiting `setVoters`, or
 * else a list that the cluster chooses at its first agreed call or on request. Invariant: two nodes never choose different
 * voters. A node chooses only when every member has known the members that it knows itself, and the choice follows from
 * those. A node that is naming voters gives no answer.
 */

import type { Refusal } from '../../errors.ts'
import { isPresent } from '../../membership/member-table.ts'
import type { MembersAnswer } from '../../protocol/agreement-message.ts'
import type { NamingInput, Now } from '../../protocol/step.ts'
import { LEASE_MS_MAX, VOTER_MARGIN } from '../base/election-ports.ts'
import { Round } from '../base/round.ts'
import type { FirstVotersPorts } from './first-voters-ports.ts'
import { PendingNaming } from './pending-naming.ts'
import { AUTOMATIC_VOTERS, chooseFirstVoters } from './voter-choice.ts'

const ASK_EVERY_MS = 1_000
/** A request for voters fails after this time, ms. Clients wait 10 s, and shall hear the reason. */
const REQUEST_MS = 8_000
/** Every lease of former voters has ended after this time, ms. */
const LEASES_END_MS: number = LEASE_MS_MAX * VOTER_MARGIN
/** Nodes with the option try in the order of their names, this far apart, so that only one list comes to exist, ms. */
const STAGGER_MS = 500
const ADVICE = 'or name the voters with `hearsay voters set NAME…`'
const AWAITS_PEERS = 'this node has just started, and waits a few seconds for members of a former cluster'
const AFTER_RESTORE = 'a lease from before the restore may still be held'
const ABORTED: Refusal = { code: 'ERR_ABORTED', reason: 'the caller aborted the call' }
const CLOSED: Refusal = { code: 'ERR_CLOSED', reason: 'the node is not running' }

export class FirstVoters {
  readonly #ports: FirstVotersPorts
  /** Command → when it fails, monotonic ms. The host limits their number. */
  readonly #requests = new Map<number, number>()
  /** The calls of `setVoters`, by their number. The host limits them too. */
  readonly #namings = new Map<number, PendingNaming>()
  #option: PendingNaming | undefined
  /** The latest time at which a voter of the option was absent, monotonic ms. */
  #absentMs = 0
  /** The latest time at which the option had any obstacle, monotonic ms. */
  #blockedMs = 0
  #attempt = 0
  /** Each member answers with the members that it knows. Answers get stale, so each attempt has a new round. */
  #round: Round<string> | undefined

  constructor(ports: FirstVotersPorts) {
    this.#ports = ports
  }

  /** The node has begun to serve. It names the voters of its option unless the cluster has other fixed ones. */
  followOption(now: Now): void {
    const { options, effects } = this.#ports.node
    const nodes = options.voters
    if (nodes === undefined) return
    this.#absentMs = now.monoMs
    this.#blockedMs = now.monoMs
    this.#option = new PendingNaming(this.#ports, {
      nodes,
      isAgain: false,
      untilMs: Number.POSITIVE_INFINITY,
      obstacle: (later) => this.#obstacleOfOption(nodes, later),
      end: (refusal) => {
        if (refusal === undefined || refusal.code === 'ERR_CLOSED') return
        effects.log('warn', { voters: nodes }, `The option voters has no effect: ${refusal.reason}`)
      },
    })
    this.#option.tick(now)
  }

  take(input: NamingInput, now: Now): void {
    if (input.kind === 'abortNaming') {
      this.#namings.get(input.op)?.cancel(ABORTED)
      return
    }
    const { op, nodes, isAgain, withinMs } = input
    const naming = new PendingNaming(this.#ports, {
      nodes,
      isAgain,
      untilMs: now.monoMs + withinMs,
      obstacle: () => this.#absence(nodes),
      end: (refusal) => {
        this.#namings.delete(op)
        this.#end(op, refusal)
      },
    })
    this.#namings.set(op, naming)
    naming.tick(now)
  }

  /** Answers the command when the cluster has voters, and chooses them if it has none. */
  request(op: number, { monoMs }: Now): void {
    this.#requests.set(op, monoMs + REQUEST_MS)
  }

  stop(): void {
    this.#option?.cancel(CLOSED)
    for (const naming of this.#namings.values()) naming.cancel(CLOSED)
  }

  tick(now: Now): void {
    this.#option?.tick(now)
    for (const naming of this.#namings.values()) naming.tick(now)
    const { hasVoters } = this.#ports.election
    for (const [op, untilMs] of this.#requests) {
      if (!hasVoters && now.monoMs < untilMs) continue
      this.#requests.delete(op)
      this.#end(op, hasVoters ? undefined : { code: 'ERR_NO_VOTERS', reason: this.reason(now) })
    }
    if (this.#requests.size > 0 && this.#namings.size === 0) this.ask(now)
  }

  /** A call waits for voters. */
  ask(now: Now): void {
    if (this.#round?.isLate(now) === false || this.#obstacle(now) !== undefined) return
    this.#attempt = this.#ports.nextAttempt()
    const times = { askEveryMs: ASK_EVERY_MS, untilMs: now.monoMs + ASK_EVERY_MS }
    this.#round = new Round(this.#members, (name) => this.#askMember(name), times)
    this.#round.askIfDue(now)
  }

  #askMember(name: string): void {
    const { linked, effects, options } = this.#ports.node
    if (name !== options.name && !linked.has(name)) effects.dial(name)
    this.#ports.send(name, { kind: 'membersQuery', attempt: this.#attempt })
  }

  answer(to: string, attempt: number, now: Now): void {
    // Every message names the voters that its sender knows.
    if (this.#ports.election.hasVoters || this.#obstacle(now) === undefined)
      this.#ports.send(to, { kind: 'members', attempt, names: this.#members })
  }

  answered(from: string, { attempt, names }: MembersAnswer, now: Now): void {
    const { election } = this.#ports
    if (attempt !== this.#attempt || election.hasVoters) return
    this.#round?.answered(from, names.join(' '))
    const chosen = chooseFirstVoters(this.#members, this.#ports.isVolatile)
    if (!this.#haveEnoughAnswered(chosen) || this.#obstacle(now) !== undefined) return
    const absent = this.#missing.filter((name) => chosen.includes(name))
    this.#round = undefined
    election.nameFirstVoters(chosen, absent, now)
  }

  /** Why the cluster has no voters yet. */
  reason(now: Now): string {
    const missing = this.#missing.join(', ')
    const absent = `it names them when its members answer, and ${missing} did not: start, upgrade or forget them, ${ADVICE}`
    const awaited = this.#namings.size > 0 ? 'a call of setVoters waits for its members' : undefined
    return `the cluster has no voters yet: ${this.#obstacle(now) ?? awaited ?? absent}`
  }

  #end(op: number, refusal: Refusal | undefined): void {
    const { effects } = this.#ports.node
    if (refusal === undefined) effects.done(op)
    else effects.refuse(op, refusal.code, refusal.reason, refusal.maybeApplied)
  }

  /** The rule `all`. */
  #haveEnoughAnswered(chosen: readonly string[]): boolean {
    const missing = this.#missing
    const hasMajorityOf = (names: readonly string[]): boolean =>
      names.filter((name) => !missing.includes(name)).length > names.length / 2
    return hasMajorityOf(this.#members) && hasMajorityOf(chosen) && missing.every((name) => this.#isExcused(name))
  }

  /** The rule `absent`: wherever this member is now, it knows these members or more, and cannot name others without them. */
  #isExcused(name: string): boolean {
    const { node, featureSupport } = this.#ports
    const { members } = node.membership
    const member = members.get(name)
    if (member === undefined || isPresent(member.status) || !featureSupport.has(name, 'agree')) return false
    const ownView = members.viewHashOf(node.pendingRecords.coverage.versionVector, node.run.origin)
    return member.heartbeat.viewHash === ownView
  }

  /** Why this node takes no part in choosing voters now. */
  #obstacle(now: Now): string | undefined {
    const { node, election } = this.#ports
    const { silentSeeds } = election.formerPeers
    const { voters } = node.options
    if (voters !== undefined) return `the option voters waits for ${voters.join(', ')}`
    if (election.isNaming) return 'this node is naming them'
    if (election.isRestored && now.monoMs - node.createdMs < LEASES_END_MS) return AFTER_RESTORE
    // The rule `seeds`: this node may be cut off from a cluster that has voters, and have lost its disk or forgotten them.
    if (silentSeeds.length > 0 && this.#members.length < AUTOMATIC_VOTERS)
      return `no member answers at the seeds ${silentSeeds.join(', ')}: start them, ${ADVICE}`
    return node.run.isActive ? this.#awaitedPeers(now) : 'this node is joining'
  }

  #obstacleOfOption(voters: readonly string[], now: Now): string | undefined {
    const { monoMs } = now
    const absence = this.#absence(voters)
    if (absence !== undefined) this.#absentMs = monoMs
    // The rule `option`: former voters have granted nothing since the time when all listed ones were present.
    const mayLeasesLast = monoMs - this.#absentMs < LEASES_END_MS
    const formerLeases = mayLeasesLast ? this.#formerLeases() : undefined
    const obstacle = absence ?? formerLeases ?? this.#awaitedPeers(now)
    if (obstacle !== undefined) {
      this.#blockedMs = monoMs
      return obstacle
    }
    const position = this.#heardMembers.filter((name) => name < this.#ports.node.options.name).length
    return monoMs - this.#blockedMs < position * STAGGER_MS ? 'other members try first' : undefined
  }

  #awaitedPeers(now: Now): string | undefined {
    return this.#ports.election.formerPeers.mayStillArrive(now) ? AWAITS_PEERS : undefined
  }

  #absence(voters: readonly string[]): string | undefined {
    const absent = this.#unheard(voters)
    return absent.length === 0 ? undefined : `all of them must run, and ${absent.join(', ')} did not answer yet`
  }

  /** Why someone may hold a lease of voters that have lost their disks. */
  #formerLeases(): string | undefined {
    const { isRestored, formerPeers } = this.#ports.election
    const end = `this wait ends after ${Math.round(LEASES_END_MS / 1_000)} s`
    if (isRestored) return `${AFTER_RESTORE}; ${end}`
    const silent = [...this.#unheard(this.#members), ...formerPeers.silentSeeds]
    if (silent.length === 0) return undefined
    return `${silent.join(', ')} did not answer yet, and may still count on a lease; ${end}`
  }

  #unheard(names: readonly string[]): readonly string[] {
    const heard = new Set([this.#ports.node.options.name, ...this.#heardMembers])
    return names.filter((name) => !heard.has(name))
  }

  /** The other members that are alive. A member that only the log names counts after a sign of life. */
  get #heardMembers(): readonly string[] {
    const { membership, linked } = this.#ports.node
    const alive = [...membership.members.values()].filter(({ status }) => status === 'alive')
    return alive.filter(({ name, heardMs, knownMs }) => heardMs > knownMs || linked.has(name)).map(({ name }) => name)
  }

  /** With this node, sorted. */
  get #members(): readonly string[] {
    const { membership, options } = this.#ports.node
    return [options.name, ...Array.from(membership.members.values(), ({ name }) => name)].sort()
  }

  /** The members that have not answered with the members that this node knows. */
  get #missing(): readonly string[] {
    const members = this.#members
    const known = members.join(' ')
    return members.filter((name) => this.#round?.answers.get(name) !== known)
  }
}
