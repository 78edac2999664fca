/** A long-lived node keeps nothing about the members without a disk that have come and gone. */

import { expect, it } from 'vitest'
import type { Member } from '../../../src/core/membership/member-table.ts'
import { VolatileRuns } from '../../../src/core/membership/volatile-runs.ts'
import { cluster } from '../clusters.ts'
import { linkAll, ReplicaBench, unlinkAll } from '../replica-bench.ts'

const PODS = 20

it.each<[string, (runs: VolatileRuns, member: Member) => void]>([
  ['its own hello', (runs, { name }) => runs.linked(name, true)],
  ['the report of a peer', (runs, { heartbeat }) => runs.reported(heartbeat.origin)],
])('drops each forgotten member that was known to have no disk from %s', (_source, learn) => {
  const [a] = cluster(['a'] as const)
  const runs = new VolatileRuns(a.replica)
  const tick = (): unknown => runs.ended(() => false, a.monoMs)
  const forgotten: Member[] = []
  for (let i = 0; i < PODS; i++) {
    const pod = ReplicaBench.ready(`pod${i}`, { replica: { isVolatile: true } })
    linkAll(a, pod)
    const member = a.replica.members.get(pod.name)
    if (member === undefined) throw new Error('the pod is not a member')
    learn(runs, member)
    unlinkAll(a, pod)
    tick()
    expect(runs.hasRunOf(member), 'while it is a member').toBe(true)
    a.command({ kind: 'forget', name: pod.name })
    forgotten.push(member)
  }
  tick()
  const remembered = forgotten.filter((member) => runs.has(member.name) || runs.hasRunOf(member))
  expect(remembered.map(({ name }) => name)).toEqual([])
})
