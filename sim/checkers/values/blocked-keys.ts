/**
 * Part of I32: the keys of an interrupted batch are free again within about two seconds. This is checked in plans whose
 * only fault is one failure of one node, so of two calls on different nodes at least one has a healthy coordinator.
 * In every run, the hidden entries of all batches are deleted in the end.
 */

import type { Entry } from '../../../src/core/model/entry.ts'
import { isBatchKey } from '../../../src/core/model/history-key.ts'
import { type Scene, serving } from '../../oracle/checker.ts'
import { faultsOf } from '../../oracle/planned-faults.ts'
import type { Plan } from '../../plan/plan.ts'

const BLOCKED_MS_MAX = 2_500

/** The time for which a node has worked on a call, in true ms. */
export interface Wait {
  readonly node: string
  readonly keys: readonly string[]
  readonly beginMs: number
  readonly endMs: number
}

export class BlockedKeys {
  readonly #isChecked: boolean
  readonly #longWaits: Wait[] = []

  constructor(plan: Plan) {
    const [fault, other] = faultsOf(plan)
    const failsOneNode = fault?.kind === 'interrupt' && fault.blow !== 'split' && other === undefined
    this.#isChecked = failsOneNode && plan.memory === undefined && plan.sites === undefined
  }

  /** Returns a finding if this call and one of another node have waited too long together. */
  ended(wait: Wait): string | undefined {
    if (!this.#isChecked || wait.endMs - wait.beginMs <= BLOCKED_MS_MAX) return undefined
    for (const other of this.#longWaits) {
      const sinceMs = Math.max(wait.beginMs, other.beginMs)
      const blockedMs = other.endMs - sinceMs
      if (other.node === wait.node || blockedMs <= BLOCKED_MS_MAX) continue
      const calls = [other, wait].map(({ node, keys }) => `${keys.join(', ')} at ${node}`).join(' and on ')
      return `the calls on ${calls} are blocked for ${Math.round(blockedMs)} ms from ${Math.round(sinceMs)} ms on`
    }
    this.#longWaits.push(wait)
    return undefined
  }
}

/** Describes a notice or decision that a node still has. One from a clock that was far ahead may wait for its time. */
export function leftoverOfBatches(scene: Scene): string | undefined {
  const keys = scene.hasUserProgram ? [] : [...scene.ledger.keys].filter(isBatchKey)
  const replicas = [...serving(scene.nodes)]
  const slowestClock = Math.min(...replicas.map(({ replica }) => replica.state.clock.last))
  const isDue = (entry: Entry | undefined): boolean => entry?.kind === 'live' && entry.time <= slowestClock
  for (const { node, replica } of replicas) {
    const key = keys.find((one) => isDue(replica.store.held(one)))
    if (key !== undefined && !scene.mayVotersBeStuck)
      return `${node.name} still has the entry ${JSON.stringify(key)} of an agreed batch`
  }
  return undefined
}
