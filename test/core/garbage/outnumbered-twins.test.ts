/** Set-ups in which the rules `outnumbered` and `reserve` must not stop a cluster. */

import { describe, expect, it } from 'vitest'
import { cluster, contentHash, isolate, runAlone } from '../clusters.ts'
import { bringBack, fill, KEEP_HEARTBEATS, keysOf, put, refusalOf, TINY_BACKLOG } from '../memory/short-memory.ts'
import { deliverOnce, passTime, runHeartbeats } from '../replica-bench.ts'

const LIMIT = 50_000
const OPTIONS = { ...TINY_BACKLOG, memoryBytesMax: LIMIT }

describe('an absence', () => {
  it('of one of two servers refuses no short-lived key, if none is touched and 40 % are spare', () => {
    const [a, b] = cluster(['a', 'b'] as const, { replica: { ...OPTIONS, forgetAfterMs: 600_000 } })
    const refusedIn = (second: number): number =>
      keysOf(`id${1_000 + second}/`, 1).filter((key) => refusalOf(a, put(key, 4, 300_000)) !== undefined).length
    let second = 0
    for (; second < 260; second++) {
      expect(refusedIn(second)).toBe(0)
      runHeartbeats(1, a, b)
    }
    expect(1.4 * a.replica.garbage.backlog.dataBytes).toBeLessThan(LIMIT)
    isolate(a, b)
    let refused = 0
    for (; second < 1_260; second++) {
      refused += refusedIn(second)
      runAlone(1, a)
    }
    expect(refused).toBe(0)
  })

  it('of one of two servers is no reason to keep everything for a rate limiter, although its shards are touched', () => {
    const [a, b] = cluster(['a', 'b'] as const, { replica: OPTIONS })
    for (const node of [a, b]) {
      node.writeAll([{ kind: 'add', key: 'hits', element: '', by: 1, ttlMs: 3_000 }])
      passTime(7, a, b)
    }
    runHeartbeats(10, a, b)
    expect(a.replica.store.hasHeldTouch).toBe(true)
    expect(a.replica.store.hasHeldRenewal).toBe(false)
  })

  it('of the writes of one slow member among five does not outnumber the others', () => {
    const nodes = cluster(['a', 'b', 'c', 'd', 'slow'] as const, { replica: OPTIONS })
    const [a, b, , , slow] = nodes
    a.writeAll(keysOf('session', 100).map((key) => put(key, 10, 9_600)))
    a.write('session0000', undefined, 9_600)
    runHeartbeats(2, ...nodes)
    const runSlowly = (): void => {
      for (let heartbeat = 0; heartbeat < 3 * KEEP_HEARTBEATS; heartbeat++) {
        slow.write('upload', 'x')
        for (const node of nodes) node.advance(1_200)
        for (let hop = 0; hop < 6; hop++) {
          slow.sent = slow.sent.filter(({ message }) => !('entries' in message.body))
          deliverOnce(...nodes)
          for (const node of nodes) node.sync()
        }
      }
    }
    runSlowly()
    fill(a)
    runSlowly()
    // The stubs have freed a little.
    refusalOf(a, put('more', 2_000))
    runSlowly()
    expect(a.replica.members.get('slow')?.status).toBe('alive')
    expect([a, b].map((node) => refusalOf(node, put('new')))).toEqual([undefined, undefined])
  })

  it.each([220, 240])('ends in agreement if each side has added %i kB, although stubs fill the reserve', (count) => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const, {
      replica: { ...OPTIONS, memoryBytesMax: 500_000, memoryCeilingBytes: 1, pieceBytesMax: 4_000 },
    })
    a.writeAll([
      ...keysOf('session', 480).map((key) => put(key, 10, 9_600)),
      ...keysOf('both', 70).map((key) => put(key)),
    ])
    runHeartbeats(2, a, b, c)
    isolate(c, a, b)
    const runApart = (): void => {
      runHeartbeats(3 * KEEP_HEARTBEATS, a, b)
      runAlone(3 * KEEP_HEARTBEATS, c)
    }
    runApart()
    for (const node of [a, c])
      for (const key of keysOf(node.name, count)) expect(refusalOf(node, put(key))).toBeUndefined()
    runApart()
    for (const node of [a, b, c]) node.sent = []
    bringBack(c, a, b)
    runHeartbeats(600, a, b, c)
    expect([a, b].map(contentHash)).toEqual([contentHash(c), contentHash(c)])
  })
})
