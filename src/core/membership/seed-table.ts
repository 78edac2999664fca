/**
 * What this node has learned by dialling its seeds. It answers one question for the start and for the first voters: may
 * this node's cluster be running elsewhere? `../lifecycle/README.md` compares the answers.
 */

import { invariant } from '../errors.ts'
import { withoutUser } from '../model/address.ts'
import { REFUSED, type RefusalCause } from '../ports.ts'
import type { ReplicaOptions } from '../protocol/options.ts'
import type { StatusReport } from '../protocol/report.ts'
import type { DialFailure, DialOutcome } from '../protocol/step.ts'
import type { OwnRun } from '../state/own-run.ts'
import { isDialOnly, type Member, type MemberTable } from './member-table.ts'

/** A server that has rejected this node is assumed to be running for this long. */
const REJECTION_MS = 120_000

class Seed {
  readonly address: string
  /** The address for logs and reports. */
  readonly label: string
  /** The latest other node that has accepted this one there. */
  name: string | undefined
  /** The number of machines to which the address resolves. */
  machines = 1
  /** The latest other nodes that have answered there, oldest first. Never more than `machines`. */
  names: readonly string[] = []
  /** Whether this node has answered its own dial there. The address may lead to other nodes too. */
  hasLedToSelf = false
  /** Whether the address resolves to machines that the host has not tried yet. */
  isUnexplored = false
  /** Why the latest failed dial has failed. */
  failure: DialFailure | undefined
  /** Whether no dial has succeeded since `failure`. */
  isFailing = false
  /** The latest rejection by any server, and the monotonic time until which it counts. */
  rejection: { readonly reason: string; readonly untilMs: number } | undefined
  /** Until when a rejection counts that has probably come from a node. Never after `rejection.untilMs`. */
  foreignUntilMs = Number.NEGATIVE_INFINITY
  /** The latest refusal there that only a node can have sent; `undefined` once any link opens. */
  nodeRefusal: { readonly cause: RefusalCause; readonly untilMs: number } | undefined

  constructor(address: string) {
    this.address = address
    this.label = withoutUser(address)
  }
}

/** Of the machines that the seeds resolve to, how many this node has met. It counts itself only if it is one of them. */
export interface SeedTally {
  readonly met: number
  readonly all: number
}

interface Parts {
  readonly options: Pick<ReplicaOptions, 'name' | 'address' | 'seeds'>
  readonly run: Pick<OwnRun, 'isEstablished'>
  readonly members: MemberTable
  readonly linked: ReadonlySet<string>
}

export class SeedTable {
  /** `10.0.0.5:7070: the node has another secret`: the latest refusal since this node had a link. */
  refusal: string | undefined
  readonly #parts: Parts
  readonly #seeds: readonly Seed[]
  /** When a seed last refused this node while it had no link, in monotonic ms. */
  #refusedMs: number | undefined

  constructor(parts: Parts) {
    this.#parts = parts
    this.#seeds = [...new Set(parts.options.seeds)].map((address) => new Seed(address))
  }

  dialled(address: string, outcome: DialOutcome, nowMs: number, machines = 1): void {
    const seed = this.#at(address)
    seed.machines = machines
    seed.isFailing = 'reason' in outcome
    if (outcome.kind === 'reached') {
      seed.name = outcome.name
      seed.names = [...seed.names.filter((name) => name !== outcome.name), outcome.name].slice(-machines)
    } else if (outcome.kind === 'self') seed.hasLedToSelf = true
    else this.#failed(seed, outcome, nowMs)
  }

  setUnexplored(addresses: readonly string[]): void {
    for (const seed of this.#seeds) seed.isUnexplored = addresses.includes(seed.address)
  }

  linked(): void {
    this.refusal = undefined
    for (const seed of this.#seeds) seed.nodeRefusal = undefined
  }

  failureAt(address: string): DialFailure | undefined {
    return this.#at(address).failure
  }

  /** Whether the seed is the address of one member, or has led to one. */
  belongsToMember(address: string): boolean {
    const seed = this.#at(address)
    return this.#isMemberAddress(seed) || (seed.machines === 1 && seed.name !== undefined)
  }

  /** Whether the seed is a name of several machines, including this one. */
  isSharedWithSelf(address: string): boolean {
    const { hasLedToSelf, machines } = this.#at(address)
    return hasLedToSelf && machines > 1
  }

  /** The rule `majority`. A node counts once, however many seeds lead to it, and only while it is new too and within reach. */
  get tally(): SeedTally {
    const met = new Set<string>()
    let unmet = 0
    for (const seed of this.#seeds) {
      const names = this.#newNodesAt(seed)
      for (const name of names) met.add(name)
      // The own name of a node leads to one machine, however many addresses that has.
      const isOneNode = seed.address === this.#parts.options.address || this.#isMemberAddress(seed)
      unmet += Math.max(0, (isOneNode ? 1 : seed.machines) - names.size)
    }
    return { met: met.size, all: met.size + unmet }
  }

  /** Like `refusal`, if at least as many seeds lead to another cluster as to the one that this node has begun to join. */
  get dispute(): string | undefined {
    const foreign = this.#seeds.filter(leadsToOtherCluster)
    const own = this.#seeds.filter((seed) => !seed.isFailing && seed.name !== undefined)
    const [first] = foreign
    if (first?.failure === undefined || foreign.length < own.length) return undefined
    return `${first.label}: ${withoutCode(first.failure)}`
  }

  /** Whether a seed has ever refused this node, which has no link. */
  get isRefused(): boolean {
    return this.#refusedMs !== undefined && this.#parts.linked.size === 0
  }

  /** Whether a seed has recently refused this node, which has had no link since. */
  isStillRefused(nowMs: number): boolean {
    return this.refusal !== undefined && this.#refusedMs !== undefined && nowMs < this.#refusedMs + REJECTION_MS
  }

  /** Like `isStillRefused`, but without the answers that may come from a captive portal. */
  isRefusedByNode(nowMs: number): boolean {
    return this.#seeds.some(({ nodeRefusal }) => nodeRefusal !== undefined && nowMs < nodeRefusal.untilMs)
  }

  /** The number of seeds that have recently refused this node for this cause, unless it has had a link since. */
  countRefusing(cause: RefusalCause, nowMs: number): number {
    return this.#seeds.filter(({ nodeRefusal }) => nodeRefusal?.cause === cause && nowMs < nodeRefusal.untilMs).length
  }

  /** Whether a seed has refused this node for lack of a secret since it had a link. That does not expire. */
  get hasDemandedSecret(): boolean {
    return this.#seeds.some(({ nodeRefusal }) => nodeRefusal?.cause === 'lacksSecret')
  }

  /** Whether the first dial of another node's seed address is still under way. */
  get hasUnanswered(): boolean {
    return this.#seeds.some((seed) => !this.#isOwn(seed) && seed.name === undefined && seed.failure === undefined)
  }

  get hasUnexplored(): boolean {
    return this.#seeds.some(({ isUnexplored }) => isUnexplored)
  }

  /** Whether a node of another cluster has recently answered. The own address of a linked member hides no cluster. */
  hasForeign(nowMs: number): boolean {
    return this.#seeds.some((seed) => nowMs < seed.foreignUntilMs && !this.#isPeerAddress(seed))
  }

  /** Whether this node may be the first of its cluster: it answers at its seeds, and no other cluster does. */
  isFirstNode(nowMs: number): boolean {
    return this.#seeds.some(({ hasLedToSelf }) => hasLedToSelf) && !this.hasForeign(nowMs)
  }

  /** Whether this member may be at one of the seeds. A silent seed that has never answered may be an alias of any. */
  mayLeadTo({ name, heartbeat }: Member): boolean {
    return this.#seeds.some((seed) => {
      if (seed.address === heartbeat.address) return true
      // A name that all nodes share belongs to none of them.
      if (seed.hasLedToSelf) return false
      return seed.name === undefined ? this.#isSilent(seed) : seed.name === name
    })
  }

  /** The seeds that may lead to a node other than this one and its members. */
  get silent(): readonly string[] {
    const isExploring = !this.#parts.run.isEstablished
    const silent = this.#seeds.filter((seed) => this.#isSilent(seed) || (isExploring && seed.isUnexplored))
    return silent.map(({ label }) => label)
  }

  /**
   * `10.0.0.5:7070 (the node has another secret)`, for each seed that has recently rejected this node. An established
   * node ignores seeds that lead to its members. A new one ignores only their own addresses, because a shared name or a
   * load balancer may lead both to the cluster and to other new nodes.
   */
  rejecting(nowMs: number): readonly string[] {
    return this.#seeds.flatMap((seed) => {
      const { label, rejection } = seed
      if (rejection === undefined || nowMs >= rejection.untilMs) return []
      const mayHideCluster = this.#parts.run.isEstablished ? this.#isSilent(seed) : !this.#isMemberAddress(seed)
      return mayHideCluster ? [`${label} (${rejection.reason})`] : []
    })
  }

  /** `10.0.0.5:7070 (no answer yet)`, for each seed. */
  get summary(): string {
    return this.#seeds.map(({ label, failure }) => `${label} (${failure?.reason ?? 'no answer yet'})`).join(', ')
  }

  /** The seeds whose latest dial has failed, unless their member has opened a link itself. */
  get failures(): StatusReport['seedFailures'] {
    return this.#seeds.flatMap((seed) => {
      const { label, name = '', failure, isFailing } = seed
      const isLinked = this.#parts.linked.has(name) || this.#isPeerAddress(seed)
      return isFailing && failure !== undefined && !isLinked ? [{ seed: label, reason: withoutCode(failure) }] : []
    })
  }

  #failed(seed: Seed, failure: DialFailure, nowMs: number): void {
    const { options, linked } = this.#parts
    const { kind } = failure
    seed.failure = failure
    if (isSilence(failure)) return
    const reason = withoutCode(failure)
    const untilMs = nowMs + REJECTION_MS
    seed.rejection = { reason, untilMs }
    // A mismatch alone may come from any server. If the address also leads to nodes, it comes from their peers.
    const leadsToNodes = seed.name !== undefined || (seed.hasLedToSelf && seed.address !== options.address)
    if (kind !== 'mismatch' || leadsToNodes) seed.foreignUntilMs = untilMs
    if (kind !== 'refused' || linked.size > 0) return
    this.#refusedMs = nowMs
    this.refusal = `${seed.label}: ${reason}`
    // Neither a portal nor another cluster knows anything about this node's tokens or votes.
    const isFromStranger = failure.refusal === 'noKeyedNode' || failure.refusal === 'otherCluster'
    if (!isFromStranger) seed.nodeRefusal = { cause: failure.refusal, untilMs }
  }

  #at(address: string): Seed {
    const seed = this.#seeds.find((one) => one.address === address)
    invariant(seed !== undefined, 'the host reports only the dials of seeds')
    return seed
  }

  #isOwn({ hasLedToSelf, address }: Seed): boolean {
    return hasLedToSelf || address === this.#parts.options.address
  }

  #newNodesAt(seed: Seed): ReadonlySet<string> {
    const { options, members, linked } = this.#parts
    // A peer that has dialled this node need not be dialled again.
    const peers = [...linked].filter((peer) => members.get(peer)?.heartbeat.address === seed.address)
    const isNewAndPresent = (name: string): boolean => {
      const member = members.get(name)
      // A link stays open for seconds after a partition has begun.
      const isPresent = linked.size > 0 && member?.status === 'alive'
      return isPresent && member?.heartbeat.joining === true && !isDialOnly(member.heartbeat)
    }
    const names = [...seed.names, ...peers].filter(isNewAndPresent)
    return new Set(this.#isOwn(seed) && !isDialOnly(options) ? [...names, options.name] : names)
  }

  #isSilent(seed: Seed): boolean {
    if (this.#isOwn(seed)) return false
    return this.#parts.members.get(seed.name ?? '') === undefined && !this.#isMemberAddress(seed)
  }

  #isMemberAddress({ address }: Seed): boolean {
    return [...this.#parts.members.values()].some(({ heartbeat }) => heartbeat.address === address)
  }

  #isPeerAddress({ address }: Seed): boolean {
    const { linked, members } = this.#parts
    return [...linked].some((peer) => members.get(peer)?.heartbeat.address === address)
  }
}

/** Whether nothing suggests that a node is running at the address. */
export function isSilence({ kind }: DialOutcome): boolean {
  return kind === 'unreachable' || kind === 'notListening'
}

function leadsToOtherCluster({ isFailing, failure }: Seed): boolean {
  return isFailing && failure?.kind === 'refused' && failure.refusal === 'otherCluster'
}

function withoutCode({ reason }: DialFailure): string {
  return reason.replace(REFUSED, '').trim()
}
