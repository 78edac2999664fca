/** The garbage of merged values stays bounded: at any rate of writes, and while a member is away. */

import { describe, expect, it, vi } from 'vitest'
import type { Change } from '../../../src/core/model/write-request.ts'
import { contentOf } from '../../../src/core/values/counter.ts'
import { depth } from '../../support/depth.ts'
import { cluster, contentHash, runAlone } from '../clusters.ts'
import { absentMember, bringBack, isolateAfterOneWayHeartbeat, KEEP_HEARTBEATS } from '../memory/short-memory.ts'
import { linkAll, type ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'

const NO_BYTES = new Uint8Array(0)
const LARGE = 300

function members(key: string, prefix: string): Change[] {
  return Array.from({ length: LARGE }, (_, at) => ({
    kind: 'putElement',
    key,
    element: `m${prefix}${at}`,
    value: NO_BYTES,
  }))
}

const add = (key: string, by = 1): Change => ({ kind: 'add', key, element: '', by })
const remove = (key: string): Change => ({ kind: 'delete', key })

/** The most entries that the node holds in each half of these rounds. */
function peaksOf(rounds: number, round: (at: number) => void, node: ReplicaBench, ...others: ReplicaBench[]): number[] {
  const held = Array.from({ length: rounds }, (_, at) => {
    round(at)
    runHeartbeats(1, node, ...others)
    return node.replica.store.heldCount
  })
  return [Math.max(...held.slice(0, rounds / 2)), Math.max(...held.slice(rounds / 2))]
}

const WORKLOADS: readonly (readonly [string, (node: ReplicaBench, at: number) => void])[] = [
  ['a set that is deleted and refilled', (node, at) => node.change(remove('set'), ...members('set', `${at}-`))],
  [
    'large sets that are deleted for good',
    (node, at) => {
      node.change(...members(`set${at}`, ''))
      node.change(remove(`set${at}`))
    },
  ],
  [
    'large sets that expire',
    (node, at) => node.change(...members(`set${at}`, ''), { kind: 'touch', key: `set${at}`, ttlMs: 1_000 }),
  ],
  [
    'counters that are deleted',
    (node, at) => {
      const counters = Array.from({ length: 20 }, (_, n) => `counter${at}-${n}`)
      node.change(...counters.map((key) => add(key)))
      node.change(...counters.map(remove))
    },
  ],
]

describe.each(WORKLOADS)('the entries of %s', (_, write) => {
  it('do not accumulate', () => {
    const [a, b] = cluster(['a', 'b'] as const, { replica: { valueVisitMs: 2_000 } })
    const [first = 0, second] = peaksOf(60, (at) => write(a, at), a, b)
    expect(second).toBeLessThan(1.3 * first)
  })

  it('stop accumulating at the backlog budget while a member is away, and that member catches up', () => {
    const [a, b, c] = absentMember({ valueVisitMs: 2_000 }, [add('first')])
    const [first = 0, second] = peaksOf(60, (at) => write(a, at), a, b)
    expect(second).toBeLessThan(1.3 * first)
    bringBack(c, a, b)
    runHeartbeats(10, a, b, c)
    expect(contentHash(c)).toBe(contentHash(a))
  })
})

describe('the upkeep above the backlog budget', () => {
  it('spares an expired set whose expiry the absent member may have extended', () => {
    const [a, b, c] = absentMember({}, [...members('set', ''), { kind: 'touch', key: 'set', ttlMs: 10_000 }])
    c.change({ kind: 'touch', key: 'set', ttlMs: 600_000 })
    runHeartbeats(5 * KEEP_HEARTBEATS, a, b)
    expect(a.value('set').size).toBe(0)
    bringBack(c, a, b)
    runHeartbeats(10, a, b, c)
    expect([a, b, c].map((node) => node.value('set').count('set'))).toEqual([LARGE, LARGE, LARGE])
  })

  it('spares a set that a second absent member has extended before it heard of a shorter expiry', () => {
    const [a, b, c] = absentMember()
    a.change(...members('set', ''), remove('known'))
    runHeartbeats(2, a, b)
    a.change({ kind: 'touch', key: 'set', ttlMs: 100 })
    isolateAfterOneWayHeartbeat(b, a)
    b.change({ kind: 'touch', key: 'set', ttlMs: 600_000 })
    runAlone(5 * KEEP_HEARTBEATS, a)
    bringBack(b, a)
    bringBack(c, a, b)
    runHeartbeats(10, a, b, c)
    expect([a, b, c].map((node) => node.value('set').count('set'))).toEqual([LARGE, LARGE, LARGE])
  })

  it('keeps the marker that cancels an expiry of the absent member, although it hides nothing', () => {
    const [a, b, c] = absentMember({}, [...members('set', ''), add('other')])
    c.change({ kind: 'touch', key: 'set', ttlMs: 100_000 })
    a.change(remove('set'), remove('other'))
    a.change(...members('set', ''))
    runHeartbeats(60, a, b)
    bringBack(c, a, b)
    runHeartbeats(40, a, b, c)
    expect([a, b, c].map((node) => node.value('set').count('set'))).toEqual([LARGE, LARGE, LARGE])
  })

  it('keeps the reset of a count to which the absent member keeps adding', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const, { replica: { backlogBytesMax: 1, backlogKeepMs: 4_800 } })
    c.change(add('n', 10))
    runHeartbeats(2, a, b, c)
    for (const node of [a, b]) {
      node.unlink(c)
      c.unlink(node)
    }
    a.change(remove('n'))
    c.change(add('n'))
    runHeartbeats(8 * KEEP_HEARTBEATS, a, b)
    bringBack(c, a, b)
    runHeartbeats(10, a, b, c)
    expect(Buffer.from(a.replica.values.visible.merged('n')?.value ?? []).toString()).toBe('1')
  })
})

it('the upkeep preserves the version of a plain value that has replaced a large one', () => {
  const [a] = cluster(['a'] as const)
  a.change(...members('key', ''))
  a.change({ kind: 'put', key: 'key', value: NO_BYTES })
  const { time } = a.replica.values.visible.merged('key') ?? {}
  runHeartbeats(60, a)
  expect(a.replica.store.all()).toMatchObject([{ key: 'key', time }])
})

it('the upkeep resets every deleted count that one pull brings back', () => {
  const [a, b] = cluster(['a', 'b'] as const)
  const fields = Array.from({ length: depth(3_000, 70_000) }, (_, at) => `f${at}`)
  const addToAll = (by: number): void => {
    for (let from = 0; from < fields.length; from += 1_000)
      b.change(...fields.slice(from, from + 1_000).map((element): Change => ({ kind: 'add', key: 'map', element, by })))
  }
  addToAll(10)
  runHeartbeats(3, a, b)
  unlinkAll(a, b)
  a.change(remove('map'))
  addToAll(1)
  linkAll(a, b)
  runHeartbeats(30, a, b)
  expect(fields.filter((field) => contentOf(b.value('map').element(field)) !== 1)).toEqual([])
})

it('sweeps make progress when large values change more often than background work runs', () => {
  const [a] = cluster(['a'] as const, { replica: { valueVisitMs: 2_000 } })
  const living = Array.from({ length: 80 }, (_, round) => {
    for (const key of ['a', 'b', 'c', 'd'].map((name) => name + round)) {
      a.change(...members(key, ''))
      a.change(remove(key))
    }
    a.sync()
    a.wallMs += 400
    a.monoMs += 400
    for (const kind of ['tick', 'backgroundWork', 'backgroundWork'] as const) a.step({ kind })
    return a.replica.values.families.livingRows
  })
  expect(Math.max(...living.slice(40))).toBeLessThan(1.3 * Math.max(...living.slice(0, 40)))
})

it('the upkeep reads no value while nothing changes', () => {
  const [a, b] = cluster(['a', 'b'] as const)
  for (let at = 0; at < 100; at++) a.change(add(`counter${at}`), ...members(`map${at}`, '').slice(0, 2))
  a.change(...members('large', ''))
  runHeartbeats(3, a, b)
  const reads = [a, b].map(({ replica }) => vi.spyOn(replica.values, 'at'))
  runHeartbeats(40, a, b)
  for (const read of reads) expect(read).not.toHaveBeenCalled()
})
