/**
 * I28: leases. No two holders get one token, and a holder that asked after another one had won gets a greater token.
 * Every later holder finds the state that one has saved. While clocks run at nearly the right speed, no two nodes
 * believe at one time that they hold a lease.
 */

import type { Effect, Input, LeaseEvent, Now } from '../../../src/core/protocol/step.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import type { Checker, Handles } from '../../oracle/checker.ts'
import { SceneChecker } from '../../oracle/scene-checker.ts'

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
  isOver: boolean
}

interface Candidate {
  readonly name: string
  readonly begunMs: number
  /** The count that it saves now. */
  saving: number | undefined
  savingSinceMs: number
}

export class Leases extends SceneChecker implements Checker {
  readonly id = 'I28'
  readonly rule =
    'a lease has one holder at a time, each holder has a greater token than those before it, and finds what they saved'
  readonly handles: Handles = { inputs: ['compete', 'resign', 'saveLease'], effects: ['lease'] }
  readonly #candidates = new Map<string, Candidate>()
  readonly #grants: Grant[] = []
  /** Lease name → counts that were saved, with the true time of the answer. */
  readonly #saved = new Map<string, { readonly count: number; readonly atMs: number; readonly node: string }[]>()
  /** Clocks that run a fifth too fast are beyond what leases allow. Then only the tokens protect. */
  readonly #hasRightSpeed = !this.scene.plan.steps.some(({ kind }) => kind === 'drift')

  stepped(node: SimNode, _now: Now, input: Input, effects: readonly Effect[]): void {
    const { nowMs } = this.scene.world
    const keyOf = (op: number): string => `${node.name} ${node.starts} ${op}`
    if (input.kind === 'compete')
      this.#candidates.set(keyOf(input.op), { name: input.name, begunMs: nowMs, saving: undefined, savingSinceMs: 0 })
    else if (input.kind === 'saveLease') {
      const candidate = this.#candidates.get(keyOf(input.op))
      if (candidate !== undefined) {
        candidate.saving = countIn(input.value)
        candidate.savingSinceMs = nowMs
      }
    } else if (input.kind === 'resign') {
      const grant = this.#grants.findLast((one) => one.node === node && one.host === node.host && one.op === input.op)
      if (grant !== undefined) grant.isOver = true
    }
    for (const effect of effects) {
      const candidate = effect.kind === 'lease' ? this.#candidates.get(keyOf(effect.op)) : undefined
      if (effect.kind === 'lease' && candidate !== undefined) this.#heard(node, candidate, effect.op, effect.event)
    }
  }

  #mayOverlap(): boolean {
    return this.isExempt('leaseWithDriftingClock', !this.#hasRightSpeed)
  }

  #heard(node: SimNode, candidate: Candidate, op: number, event: LeaseEvent): void {
    const { name } = candidate
    if (event.kind === 'held') this.#won(node, candidate, op, event)
    else if (event.kind === 'renewed' || event.kind === 'lost') {
      const grant = this.#grants.findLast((one) => one.node === node && one.op === op)
      if (grant === undefined) return
      if (event.kind === 'lost') grant.isOver = true
      else {
        grant.deadlineMs = event.deadlineMs
        const later = this.#grants.findLast((one) => one.name === name)
        if (later !== grant && !this.#mayOverlap())
          throw this.broken(
            `${node.name} renews ${name} with ${grant.token} after ${later?.node.name} got ${later?.token}`,
          )
      }
    } else if (event.kind === 'saved' && candidate.saving !== undefined) {
      const all = this.#saved.get(name) ?? []
      this.#saved.set(name, all)
      const { saving: count, savingSinceMs } = candidate
      const older = all.find((one) => one.count === count || (one.atMs < savingSinceMs && one.count > count))
      if (older !== undefined)
        throw this.broken(`${node.name} saves ${count} in ${name} after ${older.node} has saved ${older.count}`)
      all.push({ count, atMs: this.scene.world.nowMs, node: node.name })
    }
  }

  #won(
    node: SimNode,
    { name, begunMs }: Candidate,
    op: number,
    { token, deadlineMs, state }: Extract<LeaseEvent, { readonly kind: 'held' }>,
  ): void {
    for (const other of this.#grants) {
      if (other.name !== name) continue
      const who = `${node.name} gets ${name} with ${token}`
      if (other.token === token) throw this.broken(`${who}, as ${other.node.name} before`)
      const isLower = other.token > token && (other.wonMs < begunMs || !this.#mayOverlap())
      if (isLower) throw this.broken(`${who} after ${other.node.name} got ${other.token}`)
      if (believes(other) && !this.#mayOverlap())
        throw this.broken(`${who} while ${other.node.name} holds it with ${other.token}`)
    }
    const count = countIn(state)
    const missed = this.#saved.get(name)?.find((one) => one.atMs < begunMs && one.count > count)
    if (missed !== undefined)
      throw this.broken(`${node.name} finds ${count} in ${name}, and ${missed.node} had saved ${missed.count}`)
    this.#grants.push({
      name,
      token,
      node,
      host: node.host,
      op,
      begunMs,
      wonMs: this.scene.world.nowMs,
      deadlineMs,
      isOver: false,
    })
  }
}

function believes({ node, host, isOver, deadlineMs }: Grant): boolean {
  return !isOver && node.host === host && host !== undefined && node.clock.monoMs() < deadlineMs
}

function countIn(value: Uint8Array | undefined): number {
  return Number(Buffer.from(value ?? []).toString() || '0')
}
