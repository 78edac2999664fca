/**
 * I36: while nodes only join and are removed cleanly, no holder loses its lease, no agreed call fails, and neither
 * waits long. The checker applies only to plans without other faults. After a crash, a lease becomes available within
 * 1.4 times its duration, and a key within two seconds, however often the voters change meanwhile.
 */

import type { Effect, Input, LeaseEvent, Now } from '../../../src/core/protocol/step.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import type { Checker, Handles } from '../../oracle/checker.ts'
import { SceneChecker } from '../../oracle/scene-checker.ts'

const SMOOTH: ReadonlySet<string> = new Set(['join', 'remove', 'voterCommand', 'leases', 'agreedCall'])
/** The longest agreed call, ms: less than a timestamp range. */
const CALL_MS_MAX = 900
/** A free lease must be granted within this fraction of its duration. Candidates may split the vote several times. */
const FREE_SHARE_MAX = 2 / 3
const LEASE_SHARE_AFTER_CRASH = 1.4
const CALL_MS_AFTER_CRASH = 2_000

interface Waiting {
  readonly node: SimNode
  readonly sinceMs: number
}

export class SmoothDeploys extends SceneChecker implements Checker {
  readonly id = 'I36'
  readonly rule = 'voters move without a lost lease, a failed agreed call or a long pause'
  readonly handles: Handles = {
    inputs: ['compete', 'resign', 'agree'],
    effects: ['lease', 'agreed', 'refuse', 'election'],
  }
  readonly #isSmooth =
    this.scene.plan.steps.some(({ kind }) => kind === 'remove') &&
    this.scene.plan.steps.every(({ kind }) => SMOOTH.has(kind))
  /** Keyed by node and operation number. */
  readonly #calls = new Map<string, Waiting>()
  readonly #candidates = new Map<string, Waiting>()
  #holder: string | undefined
  #leaseMs = 0
  #freeSinceMs = 0
  /** The true time at which a node first knew voters. */
  #namedMs = Number.POSITIVE_INFINITY
  readonly #crashesMs = this.scene.plan.steps.flatMap((step) =>
    step.kind === 'remove' && step.how === 'crash' ? step.atMs : [],
  )

  stepped(node: SimNode, _now: Now, input: Input, effects: readonly Effect[]): void {
    if (!this.#isSmooth || this.scene.phase !== 'chaos') return
    const idOf = (op: number): string => `${node.name} ${op}`
    const waiting = { node, sinceMs: this.scene.world.nowMs }
    if (node.host?.replica.voting.election.hasVoters === true) this.#namedMs = Math.min(this.#namedMs, waiting.sinceMs)
    if (input.kind === 'agree') this.#calls.set(idOf(input.op), waiting)
    else if (input.kind === 'resign') this.#removeCandidate(idOf(input.op))
    else if (input.kind === 'compete') {
      this.#candidates.set(idOf(input.op), waiting)
      this.#leaseMs = input.leaseMs
    }
    for (const effect of effects) {
      if (effect.kind === 'lease') this.#handleLeaseEvent(idOf(effect.op), effect.event)
      else if (effect.kind === 'agreed') this.#answered(idOf(effect.op))
      else if (effect.kind === 'refuse') this.#refused(idOf(effect.op), effect)
    }
  }

  crashed(node: SimNode): void {
    for (const [id, call] of this.#calls) if (call.node === node) this.#calls.delete(id)
    for (const [id, candidate] of this.#candidates) if (candidate.node === node) this.#removeCandidate(id)
  }

  sample(): void {
    if (this.scene.phase !== 'chaos') return
    for (const call of this.#calls.values()) this.#checkCall(call)
    this.#checkFreeLease()
  }

  #removeCandidate(candidate: string): void {
    this.#candidates.delete(candidate)
    if (this.#holder !== candidate) return
    this.#holder = undefined
    this.#freeSinceMs = this.scene.world.nowMs
  }

  #handleLeaseEvent(candidate: string, { kind }: LeaseEvent): void {
    if (kind === 'lost') throw this.broken(`the holder ${candidate} has lost its lease`)
    if (kind !== 'held') return
    this.#checkFreeLease()
    this.#holder = candidate
  }

  #answered(id: string): void {
    const call = this.#calls.get(id)
    this.#calls.delete(id)
    if (call !== undefined) this.#checkCall(call)
  }

  /** A node that stops or leaves sends its callers to another one. */
  #refused(id: string, { code, reason }: Extract<Effect, { readonly kind: 'refuse' }>): void {
    this.#candidates.delete(id)
    const call = this.#calls.get(id)
    if (call === undefined) return
    this.#answered(id)
    if (code === 'ERR_VERSION_CHANGED') return
    if (this.isExempt('agreedCallAtStoppingNode', code === 'ERR_NOT_READY' && this.#isRemoved(call.node))) return
    if (
      this.isExempt(
        'waitForFirstVoters',
        code === 'ERR_NO_MAJORITY' && reason.includes('no voters yet') && call.sinceMs < this.#namedMs,
      )
    )
      return
    if (this.isExempt('agreedCallAfterCrash', this.#followsCrash(call.sinceMs, CALL_MS_AFTER_CRASH))) return
    throw this.broken(`an agreed call at ${call.node.name} has failed: ${reason}`)
  }

  #checkCall({ node, sinceMs }: Waiting): void {
    const { nowMs } = this.scene.world
    const waitedMs = Math.round(nowMs - sinceMs)
    if (waitedMs <= CALL_MS_MAX) return
    if (this.isExempt('waitForFirstVoters', nowMs - this.#namedMs <= CALL_MS_MAX)) return
    if (this.isExempt('agreedCallAfterCrash', this.#followsCrash(nowMs - CALL_MS_MAX, CALL_MS_AFTER_CRASH))) return
    this.count('I36 waits', `an agreed call at ${node.name} has waited for ${waitedMs} ms`)
  }

  #checkFreeLease(): void {
    if (this.#holder !== undefined) return
    const { nowMs } = this.scene.world
    const wantedSinceMs = Math.min(...Array.from(this.#candidates.values(), ({ sinceMs }) => sinceMs))
    const waitedMs = Math.round(nowMs - Math.max(this.#freeSinceMs, wantedSinceMs))
    const waitMsMax = FREE_SHARE_MAX * this.#leaseMs
    if (waitedMs <= waitMsMax || this.#followsCrash(nowMs, LEASE_SHARE_AFTER_CRASH * this.#leaseMs)) return
    if (this.isExempt('waitForFirstVoters', nowMs - this.#namedMs <= waitMsMax)) return
    this.count('I36 waits', `candidates have waited for ${waitedMs} ms while no node held the lease`)
  }

  #isRemoved({ name }: SimNode): boolean {
    const { plan, world } = this.scene
    return plan.steps.some((step) => step.kind === 'remove' && step.node === name && step.atMs <= world.nowMs)
  }

  /** Whether a node has crashed between `atMs - withinMs` and now. */
  #followsCrash(atMs: number, withinMs: number): boolean {
    return this.#crashesMs.some((crashMs) => crashMs <= this.scene.world.nowMs && atMs <= crashMs + withinMs)
  }
}
