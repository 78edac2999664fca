/** A node that restarts without its data replaces its run while its links stay open. Its hello still applies then. */

import { describe, expect, it } from 'vitest'
import { cluster } from '../clusters.ts'
import { restarted } from '../memory/short-memory.ts'
import { deliverAll, linkAll, ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'

/** The cluster knows the second run of `b`, so the first run of its empty replacement is outdated. */
function afterEmptyRestart(): readonly [ReplicaBench, ReplicaBench] {
  const [a, first] = cluster(['a', 'b'] as const)
  a.write('k', 'v')
  unlinkAll(a, first)
  const second = restarted(first, first.records)
  linkAll(a, second)
  runHeartbeats(2, a, second)
  unlinkAll(a, second)
  const empty = ReplicaBench.ready('b', { wallMs: a.wallMs, replica: { hasSeeds: true, isVolatile: true } })
  const runOfHello = empty.origin
  linkAll(a, empty)
  runHeartbeats(4, a, empty)
  expect(empty.origin).not.toBe(runOfHello)
  return [a, empty]
}

describe('the peer of a node that has replaced its run', () => {
  it('forgets that node when it has no disk and shuts down', () => {
    const [a, b] = afterEmptyRestart()
    b.step({ kind: 'shutdown' })
    deliverAll(a, b)
    unlinkAll(a, b)
    runHeartbeats(4, a)
    expect(a.replica.members.size).toBe(0)
  })
})
