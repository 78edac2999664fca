/** The rules `overdue` and `anew`: a request whose expiry has passed during a partition ends the increments that survive it. */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { HLC_PER_MS, hlcFromUnixMs, unixMsFromHlc } from '../../../src/core/model/hybrid-clock.ts'
import type { Change } from '../../../src/core/model/write-request.ts'
import { contentOf } from '../../../src/core/values/counter.ts'
import { decodeShard, encodeShard } from '../../../src/core/values/counter-shard.ts'
import { cluster, isolate, runAlone } from '../clusters.ts'
import {
  checkpointOf,
  KEEP_HEARTBEATS,
  keysOf,
  restarted,
  SLACK_HEARTBEATS,
  TINY_BACKLOG,
} from '../memory/short-memory.ts'
import { deliverAll, linkAll, type ReplicaBench, runHeartbeats, unlinkAll, WALL_MS } from '../replica-bench.ts'
import { add, DELETE, expectEnd, key, put, SET_KEEPING, set, touch } from './expiry-changes.ts'

const WINDOW_MS = 3_000
/** After this many heartbeats, a window has passed. */
const WINDOW_HEARTBEATS = 4
/** A change on the node of the request, one on the other side, or the passing of a window. */
type Step = readonly [side: 'requester' | 'other', Change] | 'window'

const requester = (change: Change): Step => ['requester', change]
const other = (change: Change): Step => ['other', change]
const EXPIRE = requester(touch(WINDOW_MS))

function apart(known: readonly Change[], steps: readonly Step[]): readonly [ReplicaBench, ReplicaBench] {
  const [a, b] = cluster(['a', 'b'] as const)
  for (const change of known) a.change(change)
  runHeartbeats(1, a, b)
  unlinkAll(a, b)
  for (const step of steps) {
    if (step !== 'window') (step[0] === 'requester' ? a : b).change(step[1])
    for (const node of [a, b]) node.advance(10)
    if (step === 'window') runAlone(WINDOW_HEARTBEATS, a, b)
  }
  runAlone(0, a, b)
  return [a, b]
}

/** The numbers of an element on these nodes, long after the heal. */
function afterHeal(nodes: readonly ReplicaBench[], element = ''): readonly unknown[] {
  linkAll(...nodes)
  runHeartbeats(20, ...nodes)
  return nodes.map((node) => contentOf(node.value(key).element(element)))
}

describe('a counter expires', () => {
  it.each<readonly [string, readonly Change[], readonly Step[]]>([
    ['that the other side increments within the window', [add()], [EXPIRE, other(add()), 'window']],
    ['that it first increments after the window', [add()], [EXPIRE, 'window', other(add())]],
    ['after a long partition', [add()], [EXPIRE, ...Array<Step>(30).fill('window'), other(add()), 'window']],
    [
      'whose requester has begun further windows, which have passed too',
      [add()],
      [EXPIRE, 'window', other(add()), requester(add()), EXPIRE, 'window', requester(add()), EXPIRE, 'window'],
    ],
    ['whose requester is in its next window', [add()], [EXPIRE, other(add()), 'window', requester(add()), EXPIRE]],
    ['whose requester has deleted it after the expiry', [add()], [EXPIRE, other(add()), 'window', requester(DELETE)]],
    ['that was set with a ttl', [add()], [requester(set(WINDOW_MS)), other(add()), 'window']],
    ['that had only been set', [set()], [EXPIRE, 'window', other(add())]],
    [
      'that the other side has set while keeping its expiry',
      [add()],
      [EXPIRE, other(SET_KEEPING), other(add()), 'window'],
    ],
    ['that the other side has made anew before the request', [add()], [other(DELETE), other(add()), EXPIRE, 'window']],
    [
      'that the other side has made permanent before the request',
      [add()],
      [other(touch()), other(add()), EXPIRE, 'window'],
    ],
  ])('%s', (_, known, steps) => {
    expect(afterHeal(apart(known, steps))).toEqual([undefined, undefined])
  })

  it.each([
    { field: 'f0', when: 'within', steps: [EXPIRE, other(add('f0')), 'window'] },
    { field: 'f0', when: 'after', steps: [EXPIRE, 'window', other(add('f0'))] },
    { field: 'f1', when: 'after', steps: [EXPIRE, 'window', other(add('f1'))] },
  ] as const)('in the field $field of a map, incremented $when the window', ({ field, steps }) => {
    expect(afterHeal(apart([add('f0')], steps), field)).toEqual([undefined, undefined])
  })

  it('the requested duration after its latest increment', () => {
    const [a, b] = apart([add()], [requester(touch(20_000)), other(add())])
    runAlone(20, a, b)
    b.change(add())
    const addedMs = b.wallMs
    linkAll(a, b)
    runHeartbeats(4, a, b)
    expectEnd([a, b], addedMs + 20_000)
  })

  it.each([
    { source: 'log', logOf: (node: ReplicaBench) => node.records },
    { source: 'checkpoint', logOf: checkpointOf },
  ])('although both nodes have restarted from their $source', ({ logOf }) => {
    const nodes = apart([add()], [EXPIRE, 'window']).map((node) => restarted(node, logOf(node)))
    runAlone(WINDOW_HEARTBEATS, ...nodes)
    expect(nodes[1]?.change(add())).toEqual([2])
    expect(afterHeal(nodes)).toEqual([undefined, undefined])
  })

  it('although a node crashes between the arrival of the request and its upkeep', () => {
    const [a, b] = apart([add()], [EXPIRE, 'window', other(add())])
    linkAll(a, b)
    runHeartbeats(4, a, b)
    const arrival = b.records.findIndex((record) => record.kind === 'commit' && record.entries.length > 0)
    const again = restarted(b, b.records.slice(0, arrival + 1))
    runAlone(2 * WINDOW_HEARTBEATS, again)
    expect(again.value(key).type).toBeUndefined()
  })

  it('that two nodes on the other side first increment after the window', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const)
    a.change(add())
    runHeartbeats(1, a, b, c)
    isolate(a, b, c)
    a.change(touch(WINDOW_MS))
    for (const node of [b, c]) {
      runAlone(WINDOW_HEARTBEATS, a)
      runHeartbeats(WINDOW_HEARTBEATS, b, c)
      node.change(add())
    }
    deliverAll(b, c)
    expect(afterHeal([a, b, c])).toEqual([undefined, undefined, undefined])
  })
})

describe('a counter stays', () => {
  it.each<readonly [string, readonly Change[], readonly Step[], number]>([
    [
      'that the requester has made anew beside survivors',
      [add()],
      [EXPIRE, other(add()), 'window', requester(add())],
      2,
    ],
    ['that the other side has created after the expiry', [], [requester(add()), EXPIRE, 'window', other(add())], 1],
    [
      'that the other side has made anew after the expiry, in its shard of a deleted one',
      [add(), DELETE],
      [other(add()), other(DELETE), requester(add()), EXPIRE, 'window', other(add()), other(add())],
      2,
    ],
    [
      'whose number the other side has deleted',
      [set()],
      [requester(add()), EXPIRE, other(DELETE), other(add()), 'window'],
      1,
    ],
    [
      'whose number the other side has set again',
      [set()],
      [requester(add()), EXPIRE, other(set()), other(add()), 'window'],
      2,
    ],
    [
      'whose number the other side has made permanent',
      [set()],
      [requester(add()), EXPIRE, other(touch()), other(add()), 'window'],
      3,
    ],
  ])('%s', (_, known, steps, total) => {
    expect(afterHeal(apart(known, steps))).toEqual([total, total])
  })

  it('in a map that the requester has made anew with a plain field', () => {
    const nodes = apart([add('f0')], [EXPIRE, other(add('f0')), 'window', requester(put('f1'))])
    expect(afterHeal(nodes, 'f0')).toEqual([1, 1])
  })

  it('that was made anew in the shard of a counter which another node has deleted', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    b.change(add())
    deliverAll(a, b)
    a.change(DELETE)
    deliverAll(a, b)
    unlinkAll(a, b)
    a.change(add(), touch(WINDOW_MS))
    runAlone(WINDOW_HEARTBEATS, a, b)
    b.change(add())
    expect(afterHeal([a, b])).not.toContain(undefined)
  })

  it('on a node that receives a later increment before the one that made it anew', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const)
    a.change(add(), touch(100))
    deliverAll(a, b, c)
    for (const node of [a, b, c]) node.advance(200)
    a.change(add())
    deliverAll(a, b)
    b.change(add())
    deliverAll(b, c)
    expect(contentOf(c.value(key).element(''))).toBe(1)
    runAlone(1, a, b, c)
    expect(afterHeal([a, b, c])).toEqual([2, 2, 2])
  })
})

it('the requests of rate limits are collected while a member is dead', () => {
  const [a, b, c] = cluster(['a', 'b', 'c'] as const, { replica: TINY_BACKLOG })
  isolate(c, a, b)
  runHeartbeats(SLACK_HEARTBEATS, a, b)
  for (const key of keysOf('limit', 50)) a.change({ ...add(), key }, { ...touch(WINDOW_MS), key })
  expect(a.replica.store.memoCount).toBe(50)
  runHeartbeats(3 * KEEP_HEARTBEATS, a, b)
  expect([a, b].map(({ replica }) => replica.store.heldCount)).toEqual([0, 0])
})

describe('the beginning in a shard', () => {
  const shards = fc
    .record({ sinceMs: fc.nat(), laterMs: fc.nat(), ageMs: fc.nat(), count: fc.constantFrom(1, -1.5) })
    .map(({ sinceMs, laterMs, ageMs, count }) => {
      const since = hlcFromUnixMs(WALL_MS + sinceMs) + 1
      const at = since + laterMs * HLC_PER_MS
      return { since, at, count, beganMs: unixMsFromHlc(at) - ageMs }
    })

  it('is decoded as it was encoded', async () => {
    await fc.assert(fc.property(shards, (shard) => void expect(decodeShard(encodeShard(shard))).toMatchObject(shard)))
  })

  it('is invisible to releases that parse a shard as JSON', async () => {
    await fc.assert(
      fc.property(shards, (shard) => {
        expect(JSON.parse(Buffer.from(encodeShard(shard)).toString())).toEqual([shard.since, shard.at, shard.count])
      }),
    )
  })
})

describe('a permanent counter stays', () => {
  it.each([
    ['touch', touch()],
    ['delete', DELETE],
  ])('if an old request returns after the others have collected the %s that cancels it', (_, change) => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const)
    b.change(add())
    runHeartbeats(2, a, b, c)
    isolate(a, b, c)
    a.change(touch(60_000))
    runHeartbeats(6, b, c)
    for (const one of [change, add()]) b.change(one)
    runHeartbeats(4, b, c)
    b.command({ kind: 'forget', name: 'a' })
    runHeartbeats(120, b, c)
    const returned = restarted(a, a.records, b.wallMs - a.wallMs)
    expect(afterHeal([returned, b, c])).not.toContain(undefined)
  })

  it('if it was made anew on a node that returns after the survivors were corrected', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const)
    a.change(add())
    runHeartbeats(2, a, b, c)
    isolate(b, a, c)
    a.change(touch(10_000))
    runHeartbeats(10, a, c)
    runAlone(10, b)
    unlinkAll(a, c)
    for (const node of [b, c]) node.change(add())
    linkAll(a, b)
    runHeartbeats(3, a, b)
    runAlone(3, c)
    expect(afterHeal([a, b, c])).not.toContain(undefined)
  })

  it('if it is concurrent with a ttl of 0, as with a delete', () => {
    expect(afterHeal(apart([add()], [requester(touch(0)), 'window', other(add())]))).toEqual([1, 1])
  })

  it('is not rewritten because of an expired put that its earlier request outranks', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const)
    isolate(c, a, b)
    unlinkAll(a, b)
    for (const change of [add(), touch()]) b.change(change)
    runAlone(1, a, b)
    a.change(set(60_000))
    runAlone(55, a, b)
    b.change(add())
    linkAll(a, b)
    runHeartbeats(4, a, b)
    const { lastWrite } = a.replica.heartbeat
    runHeartbeats(10, a, b)
    expect(a.replica.heartbeat.lastWrite).toBe(lastWrite)
  })
})
