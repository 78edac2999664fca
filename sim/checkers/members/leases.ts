/**
 * I28: leases. Fencing tokens are unique, and a candidate that starts after another has won gets a greater token. Every
 * holder sees the state that earlier holders saved. Two nodes never both believe that they hold a lease, unless the
 * clocks of the earlier holder and of a voter drifted too far apart during that particular lease.
 */

import type { Effect, Input, LeaseEvent, Now } from '../../../src/core/protocol/step.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import { getOrInsert } from '../../get-or-insert.ts'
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
  readonly node: SimNode
  readonly host: SimNode['host']
  readonly op: number
  /** True time at which the candidate began, and at which it won. */
  readonly begunMs: number
  readonly wonMs: number
  /** By the monotonic clock of the node. */
  deadlineMs: number
  readonly leaseMs: number
  /** The voters that the node knew at its latest renewal. */
  voters: readonly string[]
  isOver: boolean
  /** The grants with which it may overlap, because a clock has drifted. */
  readonly overlaps: Set<Grant>
}

interface Candidate {
  readonly name: string
  readonly leaseMs: number
  readonly begunMs: number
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
  readonly handles: Handles = { inputs: ['compete', 'resign', 'saveLease'], effects: ['lease'] }
  readonly #candidates = new Map<string, Candidate>()
  readonly #grants: Grant[] = []
  /** By the name of the lease. */
  readonly #saves = new Map<string, Save[]>()
  readonly #userStates = new SavedStates<Grant>()

  stepped(node: SimNode, _now: Now, input: Input, effects: readonly Effect[]): void {
    const { nowMs } = this.scene.world
    const keyOf = (op: number): string => `${node.name} ${node.starts} ${op}`
    if (input.kind === 'compete') {
      const { name, leaseMs } = input
      this.#candidates.set(keyOf(input.op), { name, leaseMs, begunMs: nowMs, saving: undefined, savingSinceMs: 0 })
    } else if (input.kind === 'saveLease' && this.scene.hasUserProgram) {
      const grant = this.#grantOf(node, input.op)
      if (grant !== undefined) this.#userStates.saving(grant, input.value)
    } else if (input.kind === 'saveLease') {
      const candidate = this.#candidates.get(keyOf(input.op))
      if (candidate !== undefined) {
        candidate.saving = countIn(input.value)
        candidate.savingSinceMs = nowMs
      }
    } else if (input.kind === 'resign') {
      const grant = this.#grantOf(node, input.op)
      if (grant !== undefined) grant.isOver = true
    }
    for (const effect of effects) {
      const candidate = effect.kind === 'lease' ? this.#candidates.get(keyOf(effect.op)) : undefined
      if (effect.kind === 'lease' && candidate !== undefined)
        this.#handleLeaseEvent(node, candidate, effect.op, effect.event)
    }
  }

  #grantOf(node: SimNode, op: number): Grant | undefined {
    return this.#grants.findLast((one) => one.node === node && one.host === node.host && one.op === op)
  }

  #handleLeaseEvent(node: SimNode, candidate: Candidate, op: number, event: LeaseEvent): void {
    const grant = this.#grantOf(node, op)
    if (event.kind === 'held') this.#won(node, candidate, op, event)
    else if (grant === undefined) return
    else if (event.kind === 'lost') grant.isOver = true
    else if (event.kind === 'renewed') this.#renewed(grant, event.deadlineMs)
    else if (event.kind === 'saved' && this.scene.hasUserProgram)
      this.#userStates.saved(grant, event.value, this.scene.world.nowMs)
    else if (event.kind === 'saved') this.#saved(grant, candidate)
  }

  #won(node: SimNode, candidate: Candidate, op: number, event: Extract<LeaseEvent, { readonly kind: 'held' }>): void {
    const { name, leaseMs, begunMs } = candidate
    const { token, deadlineMs } = event
    const grant: Grant = {
      name,
      token,
      node,
      host: node.host,
      op,
      begunMs,
      wonMs: this.scene.world.nowMs,
      deadlineMs,
      leaseMs,
      voters: votersOf(node),
      isOver: false,
      overlaps: new Set(),
    }
    for (const other of this.#grants) if (other.name === name) this.#compare(grant, other)
    this.#checkState(grant, event.state)
    this.#grants.push(grant)
  }

  /** `other` is the earlier grant. */
  #compare(grant: Grant, other: Grant): void {
    const who = `${grant.node.name} gets ${grant.name} with ${grant.token}`
    if (other.token === grant.token) throw this.broken(`${who}, as ${other.node.name} before`)
    const isLower = grant.token < other.token
    if (isLower && (other.wonMs < grant.begunMs || !this.#mayOverlap(grant, other)))
      throw this.broken(`${who} after ${other.node.name} got ${other.token}`)
    if (!isLower && isBelievedHeld(other) && !this.#mayOverlap(other, grant))
      throw this.broken(`${who} while ${other.node.name} holds it with ${other.token}`)
  }

  /**
   * Whether clock drift may have expired the lease of `earlier` at a voter before it expired at its holder. Since the
   * last successful renewal, the voter's clock must have gained more than the tolerance for a whole lease time.
   */
  #mayOverlap(earlier: Grant, later: Grant): boolean {
    const askedMs = earlier.node.clock.trueMsAt(earlier.deadlineMs - earlier.leaseMs)
    const hasOutrun = ({ name, clock }: SimNode): boolean => {
      const isVoter = earlier.voters.includes(name) || later.voters.includes(name)
      return isVoter && clock.monoMs() - clock.monoMsAt(askedMs) > RATIO_MAX * earlier.leaseMs
    }
    if (!this.isExempt('leaseWithDriftingClock', isBelievedHeld(earlier) && this.scene.nodes.some(hasOutrun)))
      return false
    earlier.overlaps.add(later)
    later.overlaps.add(earlier)
    return true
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

  #renewed(grant: Grant, deadlineMs: number): void {
    const { name, node, token } = grant
    grant.deadlineMs = deadlineMs
    grant.voters = votersOf(node)
    const later = this.#grants.findLast((one) => one.name === name) ?? grant
    if (later !== grant && !grant.overlaps.has(later))
      throw this.broken(`${node.name} renews ${name} with ${token} after ${later.node.name} got ${later.token}`)
  }

  #saved(grant: Grant, { saving: count, savingSinceMs }: Candidate): void {
    if (count === undefined) return
    const { name, node } = grant
    const saves = getOrInsert(this.#saves, name, () => [])
    const older = saves.find((one) => one.count === count || (one.atMs < savingSinceMs && one.count > count))
    if (older !== undefined)
      throw this.broken(
        `${node.name} saves ${count} in ${name} after ${older.grant.node.name} has saved ${older.count}`,
      )
    saves.push({ count, atMs: this.scene.world.nowMs, grant })
  }
}

function votersOf({ host }: SimNode): readonly string[] {
  return host?.replica.voting.election.seats.holders.map(({ node }) => node) ?? []
}

function isBelievedHeld({ node, host, isOver, deadlineMs }: Grant): boolean {
  return !isOver && node.host === host && host !== undefined && node.clock.monoMs() < deadlineMs
}

function countIn(value: Uint8Array | undefined): number {
  return Number(Buffer.from(value ?? []).toString() || '0')
}
