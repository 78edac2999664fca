/** Nodes compact merged values, but not while an absent member may return. */

import { describe, expect, it } from 'vitest'
import type { Change } from '../../../src/core/model/write-request.ts'
import { readCounter } from '../../../src/core/values/counter.ts'
import { cluster, runAlone } from '../clusters.ts'
import { linkAll, ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'

const ADD: Change = { kind: 'add', key: 'n', element: '', by: 1 }

const counterAt = (node: ReplicaBench): ReturnType<typeof readCounter> => readCounter(node.value('n').element(''))
const holdsAt = ({ replica }: ReplicaBench): number => replica.values.families.rowsOf('').flat().length

/** The node starts again, with all that its log has. */
function restarted(node: ReplicaBench, log: readonly (typeof node.records)[number][], seed: number): ReplicaBench {
  return ReplicaBench.ready(node.name, { log, wallMs: node.wallMs, randomSeed: seed })
}

describe('the upkeep of merged values', () => {
  it('compacts the shards of ended runs, and removes those of a deleted counter', () => {
    const [a, first] = cluster(['a', 'b'] as const)
    let b: ReplicaBench = first
    let log = b.records
    for (let run = 1; run <= 12; run++) {
      b.change(ADD)
      runHeartbeats(2, a, b)
      log = run === 1 ? b.records : [...log, ...b.records]
      unlinkAll(a, b)
      b = restarted(b, log, run)
      b.wallMs = a.wallMs
      linkAll(a, b)
      runHeartbeats(3, a, b)
    }
    expect(counterAt(a).shards.length).toBeGreaterThan(4)
    runHeartbeats(120, a, b)
    for (const node of [a, b]) {
      expect(counterAt(node).total).toBe(12)
      expect(counterAt(node).shards.length).toBeLessThan(5)
    }
    a.change({ kind: 'delete', key: 'n' })
    runHeartbeats(200, a, b)
    for (const node of [a, b]) expect(node.value('n').size).toBe(0)
  })

  it('cleans up a set whose last members two nodes have removed concurrently', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    const member = (name: string): Change => ({
      kind: 'putElement',
      key: 's',
      element: `m${name}`,
      value: new Uint8Array(0),
    })
    a.change(member('x'), member('y'))
    runHeartbeats(2, a, b)
    unlinkAll(a, b)
    a.change({ kind: 'removeElement', key: 's', element: 'mx' })
    b.change({ kind: 'removeElement', key: 's', element: 'my' })
    linkAll(a, b)
    runHeartbeats(100, a, b)
    expect([a, b].map(({ replica }) => replica.store.all())).toEqual([[], []])
  })

  it('corrects the expiry of entries whose author had not seen the latest one', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    const put = (element: string): Change => ({ kind: 'putElement', key: 'h', element, value: new Uint8Array(1) })
    a.change(put('fx'))
    runHeartbeats(2, a, b)
    unlinkAll(a, b)
    a.change({ kind: 'touch', key: 'h', ttlMs: 60_000 })
    b.change(put('fy'))
    linkAll(a, b)
    runHeartbeats(40, a, b)
    runHeartbeats(40, a, b)
    for (const node of [a, b]) expect(node.value('h').size).toBe(0)
  })

  it('compacts nothing while an automatically forgotten member is absent', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const, { replica: { forgetAfterMs: 20_000 } })
    c.change(ADD)
    runHeartbeats(3, a, b, c)
    unlinkAll(a, c)
    unlinkAll(b, c)
    linkAll(a, b)
    c.change(ADD)
    for (let i = 0; i < 60; i++) {
      runHeartbeats(1, a, b)
      runAlone(1, c)
    }
    expect(a.replica.members.get('c')).toBeUndefined()
    expect(holdsAt(a)).toBe(1)
    linkAll(a, b, c)
    runHeartbeats(100, a, b, c)
    expect([a, b, c].map((node) => counterAt(node).total)).toEqual([2, 2, 2])
    expect(holdsAt(a)).toBe(0)
  })

  it('counts each addition once when a base that a forgotten member has set survives a delete', () => {
    const [a, b] = cluster(['a', 'b'] as const, { replica: { forgetAfterMs: 20_000 } })
    a.change(ADD)
    runHeartbeats(3, a, b)
    unlinkAll(a, b)
    b.change({ kind: 'put', key: 'n', value: new Uint8Array(Buffer.from('16')) })
    b.change(ADD)
    runAlone(60, a, b)
    a.change({ kind: 'delete', key: 'n' })
    a.change(ADD)
    runAlone(10, a, b)
    // Without b as a member, a has let go of the tombstone.
    expect(a.replica.store.held('n')).toBeUndefined()
    linkAll(a, b)
    runHeartbeats(100, a, b)
    expect([a, b].map((node) => counterAt(node).total)).toEqual([18, 18])
  })

  it('resumes after three days if an operator confirms that a forgotten member is gone', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const, { replica: { forgetAfterMs: 20_000 } })
    c.change(ADD)
    runHeartbeats(3, a, b, c)
    unlinkAll(a, c)
    unlinkAll(b, c)
    linkAll(a, b)
    runHeartbeats(60, a, b)
    expect(holdsAt(b)).toBe(1)
    const op = a.command({ kind: 'forget', name: 'c' })
    runHeartbeats(3, a, b)
    expect(a.done).toContain(op)
    expect(holdsAt(b)).toBe(1)
    a.command({ kind: 'forget', name: 'c' })
    expect(a.refusals.map(({ code }) => code)).toEqual(['ERR_NO_SUCH_MEMBER'])
    for (const node of [a, b]) node.wallMs += 3 * 86_400_000
    runHeartbeats(10, a, b)
    expect(holdsAt(b)).toBe(0)
  })
})
