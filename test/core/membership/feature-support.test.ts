/** The first use of a feature is refused only while the current run of a member is known to lack it. */

import { describe, expect, it } from 'vitest'
import type { Change } from '../../../src/core/model/write-request.ts'
import { cluster } from '../clusters.ts'
import { restarted } from '../memory/short-memory.ts'
import { linkAll, memberUpdateOf, ReplicaBench, unlinkAll } from '../replica-bench.ts'

const FIRST_USES: readonly Change[] = [
  { kind: 'touch', key: 'k', ttlMs: 60_000 },
  { kind: 'add', key: 'hits', element: '', by: 1 },
]

describe.each(FIRST_USES)('the first $kind', (change) => {
  function refusalsAt(node: ReplicaBench): readonly string[] {
    node.write('k', 'v')
    node.change(change)
    return node.refusals.map(({ code }) => code)
  }

  function linkOldMember(node: ReplicaBench): ReplicaBench {
    const old = ReplicaBench.ready('old')
    old.features = []
    linkAll(node, old)
    return old
  }

  it('succeeds although a member has never linked', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    a.receive(b, { kind: 'gossip', updates: [memberUpdateOf(ReplicaBench.ready('c').replica.heartbeat)] })
    expect(refusalsAt(a)).toEqual([])
  })

  it('is refused while a member is known to lack the feature', () => {
    const a = ReplicaBench.ready('a')
    linkOldMember(a)
    expect(refusalsAt(a)).toEqual(['ERR_UNREACHABLE'])
  })

  it('succeeds once that member has restarted, even without a new link to it', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    const old = linkOldMember(a)
    unlinkAll(a, old)
    const upgraded = restarted(old, old.records)
    a.receive(b, { kind: 'gossip', updates: [memberUpdateOf(upgraded.replica.heartbeat)] })
    expect(refusalsAt(a)).toEqual([])
  })
})
