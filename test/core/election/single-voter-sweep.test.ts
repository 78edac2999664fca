/** A single voter sweeps its tombstones too, and may crash at any point of that reconfiguration. */

import { expect, it } from 'vitest'
import { PURGE_LEASE, TOMBSTONE } from '../../../src/core/election/base/deleted-state.ts'
import type { LeaseEvent } from '../../../src/core/protocol/step.ts'
import { ReplicaBench } from '../replica-bench.ts'
import { run } from './run-nodes.ts'

const LEASE_MS = 2_000

/** Acquires the lease, saves the value if there is one, and releases the lease. */
function takeTurn(node: ReplicaBench, name: string, value?: Uint8Array): Extract<LeaseEvent, { kind: 'held' }> {
  const op = node.compete(name, LEASE_MS)
  run(3 * LEASE_MS, node)
  if (value !== undefined) node.step({ kind: 'saveLease', op, value })
  run(100, node)
  node.step({ kind: 'resign', op })
  const [grant] = node.leaseEvents.flatMap((one) => (one.op === op && one.event.kind === 'held' ? one.event : []))
  if (grant === undefined) throw new Error(`${name} was not granted`)
  return grant
}

const node = ReplicaBench.ready('a')
node.command({ kind: 'nameVoters', nodes: ['a'], isAgain: false })
run(500, node)
takeTurn(node, 'kept', Buffer.from('1'))
takeTurn(node, 'deleted', Buffer.from('2'))
const { token } = takeTurn(node, 'deleted', TOMBSTONE)
takeTurn(node, PURGE_LEASE, TOMBSTONE)
const recordsBefore = node.records.length
run(75_000, node)

/** The voter after a crash behind each record of the sweep. */
function* restarted(): Iterable<ReplicaBench> {
  for (const [at, record] of node.records.entries())
    if (at >= recordsBefore && record.kind === 'election')
      yield ReplicaBench.ready('a', { log: node.records.slice(0, at + 1), wallMs: node.wallMs })
}

it('discards the tombstone', () => {
  expect(node.replica.voting.election.nameReport(node)).toMatchObject({ saved: 1, deleted: 0 })
})

it('keeps the other states', () => {
  for (const voter of restarted()) expect(takeTurn(voter, 'kept').state).toEqual(Buffer.from('1'))
})

it('does not bring the state back', () => {
  for (const voter of restarted()) expect(takeTurn(voter, 'deleted').state).toBeUndefined()
})

it('grants a greater token', () => {
  for (const voter of restarted()) expect(takeTurn(voter, 'deleted').token).toBeGreaterThan(token)
})
