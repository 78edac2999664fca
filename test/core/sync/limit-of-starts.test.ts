/** The limit of starts keeps new nodes out, but does not separate the members. */

import { expect, it, vi } from 'vitest'
import { RUNS_MAX } from '../../../src/core/membership/forgotten-runs.ts'
import { cluster } from '../clusters.ts'
import { linkAll, ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'

function exceedLimit({ replica }: ReplicaBench): void {
  vi.spyOn(replica.coverage.versionVector, 'size', 'get').mockReturnValue(RUNS_MAX + 1)
}

it('a member pulls a missed write beyond the limit', () => {
  const [a, b] = cluster(['a', 'b'] as const)
  unlinkAll(a, b)
  exceedLimit(b)
  a.write('order', 'paid')
  a.sent = []
  linkAll(a, b)
  runHeartbeats(4, a, b)
  expect(b.read('order')).toBe('paid')
})

it('a new node does not join beyond the limit', () => {
  const [a] = cluster(['a'] as const)
  const joiner = ReplicaBench.ready('b', { wallMs: a.wallMs, replica: { hasSeeds: true } })
  exceedLimit(joiner)
  linkAll(a, joiner)
  runHeartbeats(2, a, joiner)
  expect(joiner.logTexts.join()).toContain('more node instances')
  expect(joiner.replica.run.isJoining).toBe(true)
})
