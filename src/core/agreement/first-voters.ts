/**
 * Names the voters of a cluster that has none, at its first agreed call or when a caller asks for them. Invariant: two nodes
 * never name different voters. A node names them only when every member has known the members that it knows itself, and the
 * choice follows from those. A node that is naming voters gives no answer.
 */

import { LEASE_MS_MAX, VOTER_MARGIN } from '../election/election-ports.ts'
import { SELF_NAMED_VOTERS } from '../election/voter-choice.ts'
import { REDIAL_MS_MAX } from '../membership/dialer.ts'
import { isPresent } from '../membership/member-table.ts'
import type { MembersAnswer } from '../protocol/agreement-message.ts'
import type { Now } from '../protocol/step.ts'
import type { AgreementPorts } from './agreement-ports.ts'

const ASK_EVERY_MS = 1_000
/** A request for voters fails after this time, ms. */
const REQUEST_MS = 6_000
/** A node that has restarted without a disk or seeds is dialled by its former peers within this time, ms. */
const FOUND_BY_PEERS_MS = REDIAL_MS_MAX + 1_000
const ADVICE = 'or name the voters with `hearsay voters set NAME…`'

export class FirstVoters {
  readonly #ports: AgreementPorts
  /** The seeds that lead to no member, as of the latest tick. */
  #silentSeeds: readonly string[] = []
  /** Command → when it fails, monotonic ms. The host limits their number. */
  readonly #requests = new Map<number, number>()
  #attempt = 0
  #askDueMs = 0
  /** Member → the members that it knows. */
  readonly #answers = new Map<string, string>()

  constructor(ports: AgreementPorts) {
    this.#ports = ports
  }

  request(op: number, { monoMs }: Now): void {
    this.#requests.set(op, monoMs + REQUEST_MS)
  }

  tick(silentSeeds: readonly string[], now: Now): void {
    this.#silentSeeds = silentSeeds
    if (this.#requests.size === 0) return
    const { node, election } = this.#ports
    for (const [op, untilMs] of this.#requests) {
      if (!election.hasVoters && now.monoMs < untilMs) continue
      this.#requests.delete(op)
      if (election.hasVoters) node.effects.reply({ op, version: { time: 0, origin: '' } })
      else node.effects.refuse(op, 'ERR_NO_VOTERS', this.reason(now))
    }
    const hasWaitedForPeers = now.monoMs >= node.createdMs + FOUND_BY_PEERS_MS
    if (this.#requests.size > 0 && hasWaitedForPeers && election.waitingNamings === 0) this.ask(now)
  }

  /** A call waits for voters. */
  ask(now: Now): void {
    if (now.monoMs < this.#askDueMs || this.#obstacle(now) !== undefined) return
    this.#attempt = this.#ports.nextAttempt()
    this.#answers.clear()
    this.#askDueMs = now.monoMs + ASK_EVERY_MS
    const { linked, effects, options } = this.#ports.node
    for (const name of this.#members) {
      if (name !== options.name && !linked.has(name)) effects.dial(name)
      this.#ports.send(name, { kind: 'membersQuery', attempt: this.#attempt })
    }
  }

  answer(to: string, attempt: number, now: Now): void {
    // Every message names the voters that its sender knows.
    if (this.#ports.election.hasVoters || this.#obstacle(now) === undefined)
      this.#ports.send(to, { kind: 'members', attempt, names: this.#members })
  }

  answered(from: string, { attempt, names }: MembersAnswer, now: Now): void {
    const { election } = this.#ports
    if (attempt !== this.#attempt || election.hasVoters) return
    this.#answers.set(from, names.join(' '))
    const chosen = this.#chosen
    if (!this.#haveEnoughAnswered(chosen) || this.#obstacle(now) !== undefined) return
    const absent = this.#missing.filter((name) => chosen.includes(name))
    this.#answers.clear()
    election.nameFirstVoters(chosen, absent, now)
  }

  /** Why the cluster has no voters yet. */
  reason(now: Now): string {
    const missing = this.#missing.join(', ')
    const absent = `it names them when its members answer, and ${missing} did not: start, upgrade or forget them, ${ADVICE}`
    const awaited = this.#ports.election.waitingNamings > 0 ? 'a call of setVoters waits for its members' : undefined
    return `the cluster has no voters yet: ${this.#obstacle(now) ?? awaited ?? absent}`
  }

  /** Nodes of older versions choose in the same way. Zones count only in later reconfigurations. */
  get #chosen(): readonly string[] {
    const { isVolatile } = this.#ports
    const members = this.#members.toSorted((one, other) => Number(isVolatile(one)) - Number(isVolatile(other)))
    return members.slice(0, members.length < SELF_NAMED_VOTERS ? 1 : SELF_NAMED_VOTERS)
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

  #obstacle(now: Now): string | undefined {
    const { node, election } = this.#ports
    const upMs = now.monoMs - node.createdMs
    if (election.expected !== undefined) return `the option voters waits for ${election.expected.join(', ')}`
    if (election.isNaming) return 'this node is naming them'
    if (election.isRestored && upMs < LEASE_MS_MAX * VOTER_MARGIN)
      return 'a lease from before the restore may still be held'
    // The rule `seeds`: this node may be cut off from a cluster that has voters, and have lost its disk or forgotten them.
    if (this.#silentSeeds.length > 0 && this.#members.length < SELF_NAMED_VOTERS)
      return `no member answers at the seeds ${this.#silentSeeds.join(', ')}: start them, ${ADVICE}`
    return node.run.isActive ? undefined : 'this node is joining'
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
    return members.filter((name) => this.#answers.get(name) !== known)
  }
}
