/** Voters remember a limited number of lease names, and forget only those without saved state. */

import { expect, it } from 'vitest'
import { ReplicaBench } from '../replica-bench.ts'
import { run } from './run-nodes.ts'

const NAMES_MAX = 750
const LEASE_MS = 2_000

/** A single voter that has granted as many leases as it can remember, and the calls that hold them. */
function fullVoter(): { readonly node: ReplicaBench; readonly ops: readonly number[] } {
  const node = ReplicaBench.ready('a')
  node.command({ kind: 'nameVoters', nodes: ['a'], isAgain: false })
  run(500, node)
  const ops = Array.from({ length: NAMES_MAX }, (_, at) => node.compete(`job ${at}`, LEASE_MS))
  run(100, node)
  expect(node.refusals).toEqual([])
  return { node, ops }
}

function outcomeOfNewName(node: ReplicaBench): string | undefined {
  const op = node.compete('one more', LEASE_MS)
  run(500, node)
  return node.refusals.find((one) => one.op === op)?.code ?? node.leaseEvents.find((one) => one.op === op)?.event.kind
}

function releaseAll(node: ReplicaBench, ops: readonly number[]): void {
  for (const op of ops) node.step({ kind: 'resign', op })
  run(3 * LEASE_MS, node)
}

it('refuses a further name while all leases are held', () => {
  expect(outcomeOfNewName(fullVoter().node)).toBe('ERR_OVERLOADED')
})

it('forgets the names of released leases', () => {
  const { node, ops } = fullVoter()
  releaseAll(node, ops)
  expect(outcomeOfNewName(node)).toBe('held')
})

it('never forgets a name with saved state', () => {
  const { node, ops } = fullVoter()
  for (const op of ops) node.step({ kind: 'saveLease', op, value: Buffer.from('1') })
  run(100, node)
  releaseAll(node, ops)
  expect(outcomeOfNewName(node)).toBe('ERR_OVERLOADED')
})
