/** A dead member is forgotten after `forgetAfterMs` of running time, however often the other nodes restart. */

import { describe, expect, it } from 'vitest'
import { cluster, isolate, runAlone } from '../clusters.ts'
import { checkpointOf, restarted } from '../memory/short-memory.ts'
import { deliverAll, linkAll, ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'

/** 30 heartbeats of the bench. */
const FORGETFUL = { replica: { forgetAfterMs: 36_000 } }
const WEEK_MS = 7 * 86_400_000

const knows = ({ replica }: ReplicaBench, name: string): boolean => replica.members.get(name) !== undefined

/** Node a, which has not heard b for 20 heartbeats. */
function bereaved(): readonly [ReplicaBench, ReplicaBench] {
  const [a, b] = cluster(['a', 'b'] as const, FORGETFUL)
  isolate(b, a)
  runAlone(20, a)
  return [a, b]
}

function heartbeatsUntilForgotten(node: ReplicaBench): number {
  let count = 0
  for (; knows(node, 'b') && count < 100; count++) runAlone(1, node)
  return count
}

describe('the silence of a member', () => {
  it('continues after a crash, from the log and from a checkpoint, and the downtime does not count', () => {
    const [a] = bereaved()
    for (const log of [a.records, checkpointOf(a)])
      expect(heartbeatsUntilForgotten(restarted(a, log, WEEK_MS))).toBeOneOf([10, 11, 12])
  })

  it('accumulates over runs that are shorter than the logging interval', () => {
    let [node, b] = cluster(['a', 'b'] as const, { replica: { forgetAfterMs: 3_600_000 } })
    isolate(b, node)
    const log = []
    for (let run = 0; run < 5; run++) {
      runAlone(5, node)
      node.step({ kind: 'shutdown' })
      log.push(...node.records)
      node = restarted(node, log)
    }
    expect(node.replica.members.get('b')?.previousSilenceMs).toBeGreaterThanOrEqual(5 * 5 * 1_200)
  })

  it('ends with a sign of life, in the log too', () => {
    const [a, b] = bereaved()
    b.advance(a.wallMs - b.wallMs)
    linkAll(a, b)
    runHeartbeats(2, a, b)
    for (const log of [a.records, checkpointOf(a)]) expect(heartbeatsUntilForgotten(restarted(a, log))).toBe(30)
  })

  it('is adopted by a new node that has never heard from the member', () => {
    const [a] = bereaved()
    const c = ReplicaBench.ready('c', { ...FORGETFUL, wallMs: a.wallMs })
    linkAll(a, c)
    deliverAll(a, c)
    unlinkAll(a, c)
    expect(heartbeatsUntilForgotten(c)).toBeOneOf([10, 11])
  })

  it('is not adopted by a node that has heard from the member itself', () => {
    const [a, b] = cluster(['a', 'b', 'c'] as const, FORGETFUL)
    a.receive(b, {
      kind: 'silences',
      silences: [{ run: a.replica.members.get('c')?.heartbeat.origin ?? '', silenceMs: WEEK_MS }],
    })
    runAlone(1, a)
    expect(knows(a, 'c')).toBe(true)
  })

  it('is not logged while all members are heard', () => {
    const [a, b] = cluster(['a', 'b'] as const, FORGETFUL)
    runHeartbeats(10, a, b)
    a.step({ kind: 'shutdown' })
    expect(a.records).not.toContainEqual(expect.objectContaining({ topic: 'silenceMs' }))
  })
})
