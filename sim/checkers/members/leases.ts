/**
 * I28: leases. Fencing tokens are unique, and a candidate that starts after another has won gets a greater token. Every
 * holder sees the state that earlier holders saved. Two holders never both believe that they have a lease, unless the
 * clocks of the earlier holder and of a voter drifted too far apart during that particular lease. A real client believes
 * so until its own deadline, whatever has become of its node.
 */

import { hasCommon } from '../../../src/core/lifecycle/cluster-identity.ts'
import { compareKeys } from '../../../src/core/model/key.ts'
import type { OriginId } from '../../../src/core/model/origin.ts'
import type { StateRange } from '../../../src/core/protocol/election-message.ts'
import type { Effect, Input, LeaseEvent, Now } from '../../../src/core/protocol/step.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import type { ClientLease, LeaseClient } from '../../history/history.ts'
import type { Checker, Handles } from '../../oracle/checker.ts'
import { SceneChecker } from '../../oracle/scene-checker.ts'
import { SavedStates } from './saved-states.ts'

/** The manual allows each clock to run this much too fast or too slow. */
const DRIFT_MAX = 0.047
/** The greatest ratio between the rates of two clocks within that tolerance. */
const RATIO_MAX = (1 + DRIFT_MAX) / (1 - DRIFT_MAX)

interface Grant {
  readonly name: string
  readonly token: number
  readonly attempt: number | undefined
  /** The latest generation that has reached a node. */
  generation: number
  /** The node that has granted it. */
  readonly node: SimNode
  readonly host: SimNode['host']
  readonly founders: readonly OriginId[]
  /** True time at which the candidate began, and at which it won. */
  readonly begunMs: number
  readonly wonMs: number
  /** By the monotonic clock of the node. */
  deadlineMs: number
  readonly leaseMs: number
  latest: Renewal
  /** Whether the node has stopped believing in the lease before that deadline. */
  isOver: boolean
  /** Set once a real client knows of the grant. */
  client?: LeaseClient & { readonly lease: ClientLease }
  /** The grants with which it may overlap, because an assumption was broken. */
  readonly overlaps: Set<Grant>
}

/** A request that a quorum has answered. */
interface Renewal {
  readonly node: SimNode
  /** True time. */
  readonly askedMs: number
  /** The voters that the node knew. */
  readonly voters: readonly string[]
}

interface Candidate {
  readonly name: string
  readonly leaseMs: number
  readonly begunMs: number
  /** Whether it works for a real client, which may save any values. */
  readonly isRemote: boolean
  /** 0 unless it resumes a lease. */
  readonly generation: number
  grant: Grant | undefined
  /** The counter value that it is saving. */
  saving: number | undefined
  savingSinceMs: number
}

interface Save {
  readonly count: number
  /** The true time of the answer. */
  readonly atMs: number
  readonly grant: Grant
}

export class Leases extends SceneChecker implements Checker {
  readonly id = 'I28'
  readonly rule =
    'a lease has one holder at a time, each holder has a greater token than those before it, and finds what they saved'
  readonly handles: Handles = {
    inputs: ['compete', 'resign', 'releaseLease', 'saveLease', 'listStates'],
    effects: ['lease', 'listed'],
  }
  readonly #candidates = new Map<string, Candidate>()
  /** By the name of the lease, oldest first. */
  readonly #grants = new Map<string, Grant[]>()
  /** The grants that a client may still count on. */
  readonly #ofClients = new Set<Grant>()
  /** By the name of the lease. */
  readonly #saves = new Map<string, Save[]>()
  readonly #userStates = new SavedStates<Grant>()
  /** The pages that nodes have been asked for, with the true time of the request. */
  readonly #listings = new Map<string, { readonly range: StateRange; readonly begunMs: number }>()

  stepped(node: SimNode, _now: Now, input: Input, effects: readonly Effect[]): void {
    if (input.kind === 'compete') this.#began(node, input)
    else if (input.kind === 'listStates')
      this.#listings.set(keyOf(node, input.op), { range: input.range, begunMs: this.scene.world.nowMs })
    else if (input.kind === 'releaseLease') {
      const grant = this.#grantWith(input.name, input.attempt)
      if (grant !== undefined) grant.isOver = true
    } else if (input.kind === 'saveLease') {
      const candidate = this.#candidates.get(keyOf(node, input.op))
      if (candidate !== undefined) this.#saving(candidate, input.value)
    } else if (input.kind === 'resign') {
      const grant = this.#candidates.get(keyOf(node, input.op))?.grant
      if (grant !== undefined) grant.isOver = true
    }
    for (const effect of effects) {
      if (effect.kind === 'listed') this.#checkPage(node, effect)
      const candidate = effect.kind === 'lease' ? this.#candidates.get(keyOf(node, effect.op)) : undefined
      if (effect.kind === 'lease' && candidate !== undefined) this.#handleLeaseEvent(node, candidate, effect.event)
    }
    this.sample()
  }

  leaseHeld(client: LeaseClient, lease: ClientLease): void {
    const grant = this.#grantsOf(lease.name).findLast(({ token }) => token === lease.token)
    if (grant === undefined) return
    grant.client = { ...client, lease }
    this.#ofClients.add(grant)
  }

  /** Finds a client that counts on its lease again, after somebody else has had it. */
  sample(): void {
    for (const grant of this.#ofClients) {
      const { name, token, client } = grant
      const later = this.#successorOf(grant)
      if (client?.lease.isKept && later !== undefined)
        throw this.broken(`${client.name} holds ${name} with ${token} after ${later.node.name} got ${later.token}`)
      if (client?.lease.signal.aborted && !client.lease.isKept) this.#ofClients.delete(grant)
    }
  }

  #began(node: SimNode, { op, name, leaseMs, isRemote, resumes }: Extract<Input, { readonly kind: 'compete' }>): void {
    const generation = resumes?.generation ?? 0
    const grant = resumes && this.#grantWith(name, resumes.attempt)
    if (grant !== undefined) grant.generation = Math.max(grant.generation, generation)
    this.#candidates.set(keyOf(node, op), {
      name,
      leaseMs,
      begunMs: this.scene.world.nowMs,
      isRemote: isRemote === true || resumes !== undefined,
      generation,
      grant,
      saving: undefined,
      savingSinceMs: 0,
    })
  }

  #grantWith(name: string, attempt: number): Grant | undefined {
    return this.#grantsOf(name).findLast((grant) => grant.attempt === attempt)
  }

  #grantsOf(name: string): Grant[] {
    return this.#grants.getOrInsert(name, [])
  }

  /** The latest grant of that name, unless it may overlap with this one. */
  #successorOf(grant: Grant): Grant | undefined {
    const latest = this.#grantsOf(grant.name).at(-1) ?? grant
    return latest === grant || grant.overlaps.has(latest) ? undefined : latest
  }

  #savesAnyValue({ isRemote }: Candidate): boolean {
    return isRemote || this.scene.hasUserProgram
  }

  #saving(candidate: Candidate, value: Uint8Array): void {
    if (!this.#savesAnyValue(candidate)) {
      candidate.saving = countIn(value)
      candidate.savingSinceMs = this.scene.world.nowMs
    } else if (candidate.grant !== undefined) this.#userStates.saving(candidate.grant, candidate.generation, value)
  }

  #handleLeaseEvent(node: SimNode, candidate: Candidate, event: LeaseEvent): void {
    const { grant, generation } = candidate
    if (event.kind === 'held') this.#won(node, candidate, event)
    else if (grant === undefined) return
    else if (event.kind === 'lost') grant.isOver ||= generation === 0
    else if (event.kind === 'renewed' && generation === 0) this.#renewed(grant, event.deadlineMs)
    else if (event.kind === 'renewed' || event.kind === 'resumed') {
      // Voters also renew a stale attempt. That does no harm unless its client believes it, which `sample` finds.
      grant.latest = renewalOf(node, event.deadlineMs, grant.leaseMs)
    } else if (event.kind === 'saved' && !this.#savesAnyValue(candidate)) this.#saved(grant, candidate)
    // A client that has moved on never hears of this save.
    else if (event.kind === 'saved' && generation === grant.generation)
      this.#userStates.saved(grant, generation, event.value, this.scene.world.nowMs)
  }

  #won(node: SimNode, candidate: Candidate, event: Extract<LeaseEvent, { readonly kind: 'held' }>): void {
    const { name, leaseMs, begunMs } = candidate
    const { token, deadlineMs } = event
    const grant: Grant = {
      name,
      token,
      attempt: event.attempt,
      generation: 0,
      node,
      host: node.host,
      founders: node.host?.founders ?? [],
      begunMs,
      wonMs: this.scene.world.nowMs,
      deadlineMs,
      leaseMs,
      latest: renewalOf(node, deadlineMs, leaseMs),
      isOver: false,
      overlaps: new Set(),
    }
    candidate.grant = grant
    const grants = this.#grantsOf(name)
    for (const other of grants) this.#compare(grant, other)
    this.#checkState(grant, event.state)
    grants.push(grant)
  }

  /** `other` is the earlier grant. */
  #compare(grant: Grant, other: Grant): void {
    const who = `${grant.node.name} gets ${grant.name} with ${grant.token}`
    if (other.token === grant.token) throw this.broken(`${who}, as ${other.node.name} before`)
    const isLower = grant.token < other.token
    if (isLower && (other.wonMs < grant.begunMs || !this.#mayOverlap(grant, other)))
      throw this.broken(`${who} after ${other.node.name} got ${other.token}`)
    if (!isLower && isBelievedHeld(other) && !this.#mayOverlap(other, grant))
      throw this.broken(`${who} while ${other.client?.name ?? other.node.name} holds it with ${other.token}`)
  }

  #mayOverlap(earlier: Grant, later: Grant): boolean {
    const areKnown = earlier.founders.length > 0 && later.founders.length > 0
    const isOfFormerCluster = areKnown && !hasCommon(earlier.founders, later.founders) && !isHeldByNode(earlier)
    const isExempt =
      this.isExempt('leaseOfFormerCluster', isOfFormerCluster) ||
      this.isExempt('leaseWithDriftingClock', isBelievedHeld(earlier) && this.#hasDrifted(earlier, later))
    if (!isExempt) return false
    earlier.overlaps.add(later)
    later.overlaps.add(earlier)
    return true
  }

  /**
   * Whether clock drift may have expired the lease of `earlier` at a voter before it expired at its holder. Since the
   * last successful renewal, the voter's clock must have gained more than the tolerance for a whole lease time, or for
   * the time that the holder has counted if that is longer. Or both clocks of its client have stood still.
   */
  #hasDrifted({ latest, leaseMs, client }: Grant, later: Grant): boolean {
    if (client !== undefined && client.clock.wallMs() < this.scene.world.nowMs) return true
    const countedBy = ({ clock }: SimNode): number => clock.monoMs() - clock.monoMsAt(latest.askedMs)
    const holderMs = Math.min(countedBy(latest.node), this.scene.world.nowMs - latest.askedMs)
    const isVoter = ({ name }: SimNode): boolean => latest.voters.includes(name) || later.latest.voters.includes(name)
    return this.scene.nodes.some((node) => isVoter(node) && countedBy(node) > RATIO_MAX * Math.max(leaseMs, holderMs))
  }

  #checkState(grant: Grant, state: Uint8Array | undefined): void {
    const { name, node, begunMs, token, overlaps } = grant
    const isBefore = (holder: Grant, savedMs: number): boolean =>
      savedMs < begunMs || (holder.token < token && !overlaps.has(holder))
    const fault = this.#userStates.faultOf(name, state, isBefore)
    if (fault !== undefined) throw this.broken(`${node.name} ${fault}`)
    const count = countIn(state)
    const missed = this.#saves.get(name)?.find((save) => isBefore(save.grant, save.atMs) && save.count > count)
    if (missed !== undefined)
      throw this.broken(
        `${node.name} finds ${count} in ${name}, and ${missed.grant.node.name} had saved ${missed.count}`,
      )
  }

  #checkPage(node: SimNode, { op, page }: Extract<Effect, { readonly kind: 'listed' }>): void {
    const listing = this.#listings.get(keyOf(node, op))
    if (listing === undefined) return
    this.#listings.delete(keyOf(node, op))
    const { prefix, after } = listing.range
    const isCovered = (name: string): boolean =>
      name.startsWith(prefix) && compareKeys(name, after) > 0 && compareKeys(name, page.last ?? name) <= 0
    const listed = page.states.map(({ name }) => name)
    const fault = this.#userStates.faultOfListing(listed, isCovered, listing.begunMs)
    if (fault !== undefined) throw this.broken(`${node.name} ${fault}`)
  }

  #renewed(grant: Grant, deadlineMs: number): void {
    // The node may not know that its client has released the lease elsewhere.
    if (grant.isOver) return
    const { name, node, token } = grant
    grant.deadlineMs = deadlineMs
    grant.latest = renewalOf(node, deadlineMs, grant.leaseMs)
    const later = this.#successorOf(grant)
    if (later !== undefined)
      throw this.broken(`${node.name} renews ${name} with ${token} after ${later.node.name} got ${later.token}`)
  }

  #saved(grant: Grant, { saving: count, savingSinceMs }: Candidate): void {
    if (count === undefined) return
    const { name, node } = grant
    const saves = this.#saves.getOrInsert(name, [])
    const older = saves.find((one) => one.count === count || (one.atMs < savingSinceMs && one.count > count))
    if (older !== undefined)
      throw this.broken(
        `${node.name} saves ${count} in ${name} after ${older.grant.node.name} has saved ${older.count}`,
      )
    saves.push({ count, atMs: this.scene.world.nowMs, grant })
  }
}

function keyOf({ name, starts }: SimNode, op: number): string {
  return `${name} ${starts} ${op}`
}

function renewalOf(node: SimNode, deadlineMs: number, leaseMs: number): Renewal {
  const voters = node.host?.replica.voting.election.seats.holders.map((holder) => holder.node) ?? []
  return { node, askedMs: node.clock.trueMsAt(deadlineMs - leaseMs), voters }
}

function isBelievedHeld(grant: Grant): boolean {
  return isHeldByNode(grant) || grant.client?.lease.isKept === true
}

function isHeldByNode({ node, host, isOver, deadlineMs }: Grant): boolean {
  return !isOver && node.host === host && host !== undefined && node.clock.monoMs() < deadlineMs
}

function countIn(value: Uint8Array | undefined): number {
  return Number(Buffer.from(value ?? []).toString() || '0')
}
