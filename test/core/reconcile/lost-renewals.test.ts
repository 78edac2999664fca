/** A node reports the renewed values that a returning node ends, and no ordinary delete. */

import { describe, expect, it, vi } from 'vitest'
import { LOST_RENEWALS_TEXT } from '../../../src/core/garbage/lost-renewals.ts'
import type { ReplicaOptions } from '../../../src/core/protocol/options.ts'
import { cluster, isolate, runAlone } from '../clusters.ts'
import { bringBack, checkpointOf, heldKeysOf, keysOf, put, restarted, TINY_BACKLOG } from '../memory/short-memory.ts'
import {
  deliverAll,
  deliverOnce,
  endExchanges,
  linkAll,
  type ReplicaBench,
  runHeartbeats,
  unlinkAll,
} from '../replica-bench.ts'

const SESSIONS = keysOf('session/', 8)

const lostAt = ({ replica }: ReplicaBench): number | undefined => replica.counters.renewedValuesLost
const warningsOf = ({ logTexts }: ReplicaBench): string[] => logTexts.filter((text) => text === LOST_RENEWALS_TEXT)

/** The node c is cut off, and drops the sessions because an operator forgets the others there. Node a has renewed them. */
function droppedSessions(replica: Partial<ReplicaOptions> = {}, sessions = SESSIONS) {
  const [a, b, c] = cluster(['a', 'b', 'c'] as const, { replica })
  a.writeAll(sessions.map((key) => put(key, 100, 6_000)))
  runHeartbeats(2, a, b, c)
  isolate(c, a, b)
  runHeartbeats(1, a, b)
  for (const key of sessions) a.write(key, undefined, 600_000)
  for (const name of ['a', 'b']) c.command({ kind: 'forget', name })
  runHeartbeats(9, a, b)
  runAlone(10, c)
  expect(heldKeysOf(c)).toEqual([])
  return [a, b, c] as const
}

describe('a returning node that has dropped renewed values', () => {
  it('makes each node that held them warn once, and count them', () => {
    const [a, b, c] = droppedSessions()
    bringBack(c, a, b)
    runHeartbeats(20, a, b, c)
    expect([a, b, c].map(lostAt)).toEqual([SESSIONS.length, SESSIONS.length, 0])
    expect([a, b, c].map((node) => warningsOf(node).length)).toEqual([1, 1, 0])
  })

  it('is named in the warning, with the number and a few keys', () => {
    const [a, b, c] = droppedSessions()
    const log = vi.spyOn(a.replica.effects, 'log')
    bringBack(c, a)
    runHeartbeats(20, a, b, c)
    const keys = new Array(5).fill(expect.stringMatching(/^session\//))
    expect(log).toHaveBeenCalledWith('warn', { peer: 'c', values: SESSIONS.length, keys }, LOST_RENEWALS_TEXT)
  })

  it.each([
    ['is idle', false],
    ['has written', true],
  ])('is reported by a node that hears of the loss later, if it %s', (_, hasWritten) => {
    const [a, b, c] = droppedSessions()
    if (hasWritten) c.write('other', 'v')
    runAlone(4, a, b, c)
    isolate(b, a)
    bringBack(c, a)
    runHeartbeats(20, a, c)
    bringBack(b, a, c)
    runHeartbeats(20, a, b, c)
    expect([a, b].map(lostAt)).toEqual([SESSIONS.length, SESSIONS.length])
  })

  it('is not suspected of corruption', () => {
    const [a, b, c] = droppedSessions()
    bringBack(c, a, b)
    runHeartbeats(20, a, b, c)
    expect([a, b, c].map(({ replica }) => replica.counters.fingerprintDiffers)).toEqual([0, 0, 0])
  })

  it('is not reported for the keys of a cache', () => {
    const [a, b, c] = droppedSessions({ evictPrefixes: ['session/'] })
    bringBack(c, a, b)
    runHeartbeats(20, a, b, c)
    expect(heldKeysOf(a)).toEqual([])
    expect([a, b].map(lostAt)).toEqual([0, 0])
  })

  it.each([
    ['with room', 0],
    ['that removes them ahead of the commit', 50_000],
  ])('is counted exactly by a node %s whose exchange breaks off', (_, memoryBytesMax) => {
    const sessions = keysOf('session/', 600)
    const [a, b, c] = droppedSessions({ pieceWindow: 1 }, sessions)
    isolate(a, b)
    a.step({ kind: 'setMemoryLimit', bytes: memoryBytesMax })
    const hasRemovals = (): boolean => a.records.some(({ kind }) => kind === 'stageRemovals' || kind === 'reconciled')
    bringBack(c, a)
    while (!hasRemovals()) {
      if (deliverOnce(a, c)) continue
      for (const node of [a, c]) node.advance(600)
      for (const node of [a, c]) node.sync()
    }
    endExchanges(a, c)
    runAlone(20, a)
    const left = heldKeysOf(a).length
    expect(left > 0 && left < sessions.length).toBe(memoryBytesMax > 0)
    expect(lostAt(a)).toBe(sessions.length - left)
    bringBack(c, a)
    deliverAll(a, c)
    runHeartbeats(20, a, c)
    expect(lostAt(a)).toBe(sessions.length)
  })
})

it.each([1, 2])('reports the values that were renewed before the peer restarted %d times and dropped them', (times) => {
  let [hub, shop] = cluster(['hub', 'shop'] as const, { replica: TINY_BACKLOG })
  hub.writeAll(SESSIONS.map((key) => put(key, 1_000, 6_000)))
  runHeartbeats(2, hub, shop)
  isolate(shop, hub)
  runAlone(1, hub, shop)
  for (const key of SESSIONS) hub.write(key, undefined, 600_000)
  for (let restart = 0; restart < times; restart++) {
    runAlone(2, hub, shop)
    shop = restarted(shop, checkpointOf(shop))
    shop.write('order', `${restart}`)
    runAlone(1, hub, shop)
    hub.receive(shop, { kind: 'gossip', updates: [] })
  }
  // As a node of the larger side would, it drops what exceeds its reserve.
  vi.spyOn(shop.replica.garbage.backlog.absent, 'outnumberThisNode', 'get').mockReturnValue(false)
  shop.step({ kind: 'setMemoryLimit', bytes: 900 })
  runAlone(20, hub, shop)
  shop.step({ kind: 'setMemoryLimit', bytes: 0 })
  expect(heldKeysOf(shop)).toEqual(['order'])
  bringBack(shop, hub)
  runHeartbeats(20, hub, shop)
  expect(heldKeysOf(hub)).toEqual(['order'])
  expect(lostAt(hub)).toBe(SESSIONS.length)
})

it.each([
  ['', false],
  [' after a deploy', true],
])('does not report the logouts that a returning node has missed%s', (_, isDeployed) => {
  let [a, b, c] = cluster(['a', 'b', 'c'] as const)
  a.writeAll(SESSIONS.map((key) => put(key, 100, 600_000)))
  for (const key of SESSIONS) c.write(key, undefined, 600_000)
  runHeartbeats(2, a, b, c)
  for (const key of SESSIONS) c.write(key, undefined, 700_000)
  runHeartbeats(2, a, b, c)
  isolate(c, a, b)
  if (isDeployed) {
    unlinkAll(a, b)
    a = restarted(a, a.records)
    linkAll(a, b)
    runHeartbeats(4, a, b)
  }
  for (const key of SESSIONS) a.write(key)
  a.command({ kind: 'forget', name: 'c' })
  runHeartbeats(8, a, b)
  expect(heldKeysOf(a)).toEqual([])
  bringBack(c, a, b)
  runHeartbeats(20, a, b, c)
  expect(heldKeysOf(c)).toEqual([])
  expect(lostAt(c)).toBe(0)
})
