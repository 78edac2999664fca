/** Voters on the bench of replicas, and agreed calls on the key `k`. */

import { expect } from 'vitest'
import type { Put } from '../../../src/core/model/write-request.ts'
import { cluster } from '../clusters.ts'
import { run } from '../election/run-nodes.ts'
import { type BenchOptions, deliverSent, type ReplicaBench } from '../replica-bench.ts'

export const create = (text: string): Put => ({ kind: 'put', key: 'k', value: Buffer.from(text), ifVersion: null })

export function voters(options: BenchOptions = {}): readonly [ReplicaBench, ReplicaBench, ReplicaBench] {
  const nodes = cluster(['a', 'b', 'c'] as const, options)
  nodes[0].command({ kind: 'nameVoters', nodes: ['a', 'b', 'c'], isAgain: false })
  run(500, ...nodes)
  return nodes
}

/** The node gets a range and creates the key with its name. Its push is not delivered yet. */
export function writeUnheard(node: ReplicaBench, ...others: readonly ReplicaBench[]): number {
  const op = node.agree('k', create(node.name))
  deliverSent(node, ...others)
  deliverSent(node, ...others)
  expect(node.read('k')).toBe(node.name)
  return op
}

/** The text that the call has written or read, or the code of its error; with a question mark if it may count. */
export function outcome(node: ReplicaBench, op: number): string | undefined {
  const refusal = node.refusals.find((one) => one.op === op)
  if (refusal !== undefined) return refusal.code + (refusal.maybeApplied ? '?' : '')
  return node.agreed.has(op) ? Buffer.from(node.agreed.get(op)?.value ?? []).toString() : undefined
}

/** Makes an agreed read at the node, and runs it with these peers until it ends. An absent key reads as `''`. */
export function readAgreed(node: ReplicaBench, ...peers: readonly ReplicaBench[]): string | undefined {
  const op = node.agree('k')
  for (let ms = 0; ms < 6_000 && outcome(node, op) === undefined; ms += 100) run(100, node, ...peers)
  return outcome(node, op)
}
