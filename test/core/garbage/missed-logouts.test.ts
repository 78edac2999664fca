/** A touch never undoes a delete, even if the node that made the delete has long collected its tombstone. */

import { describe, expect, it } from 'vitest'
import { PATIENCE_MS } from '../../../src/core/garbage/patience.ts'
import type { Change } from '../../../src/core/model/write-request.ts'
import { cluster } from '../clusters.ts'
import { heldKeysOf, KEEP_HEARTBEATS, keysOf, put, SLACK_HEARTBEATS, TINY_BACKLOG } from '../memory/short-memory.ts'
import { deliverOnce, linkAll, type ReplicaBench, runHeartbeats } from '../replica-bench.ts'
import { additionsTo, HOUR_MS, heal, holdersOf, runApart, separate } from './absences.ts'

it('a logout wins on a cut-off node whose operator has forgotten the running majority', () => {
  const [a, b, c] = cluster(['a', 'b', 'c'] as const)
  a.write('session', 'signed in', HOUR_MS)
  runHeartbeats(2, a, b, c)
  separate([a, b], [c])
  c.write('session')
  runApart(16, [a, b], [c])
  a.write('session', undefined, HOUR_MS)
  for (const name of ['a', 'b']) c.command({ kind: 'forget', name })
  runApart(12, [a, b], [c])
  expect(heldKeysOf(c)).toEqual([])
  expect(holdersOf('session', a, b)).toEqual(['a', 'b'])
  heal([a, b], [c])
  expect(holdersOf('session', a, b, c)).toEqual([])
})

describe('while a dead member keeps the backlog above its budget', () => {
  /** The shop and the dead member have been away for long, and the shop has many pieces to fetch. */
  function shopBehind(known: readonly Change[]) {
    const replica = { ...TINY_BACKLOG, pieceBytesMax: 4_000 }
    const [hub, shop, dead] = cluster(['hub', 'shop', 'dead'] as const, { replica })
    separate([hub, shop], [dead])
    runApart(KEEP_HEARTBEATS, [hub, shop])
    hub.writeAll([put('junk', 1, 100), ...known])
    runApart(2, [hub, shop])
    separate([hub], [shop])
    runApart(SLACK_HEARTBEATS, [hub], [shop])
    hub.writeAll([put('more junk', 1, 100), ...keysOf('data', 200).map((key) => put(key))])
    return { hub, shop }
  }

  /** A heartbeat in which each message travels only one hop. */
  function runSlowly(...nodes: readonly ReplicaBench[]): void {
    for (const node of nodes) node.advance(1_200)
    deliverOnce(...nodes)
    for (const node of nodes) node.sync()
  }

  it('a logout stays hidden while a shop catches up slowly, and keeps renewing the session', () => {
    const { hub, shop } = shopBehind([put('session', 10, HOUR_MS)])
    hub.write('session')
    runApart(2 * KEEP_HEARTBEATS, [hub], [shop])
    linkAll(hub, shop)
    let renewals = 0
    for (let heartbeat = 0; heartbeat < 120; heartbeat++) {
      if (shop.read('session') !== undefined) renewals++
      shop.write('session', undefined, HOUR_MS)
      runSlowly(hub, shop)
      expect(hub.read('session'), `heartbeat ${heartbeat}`).toBeUndefined()
    }
    expect(renewals).toBeGreaterThan(KEEP_HEARTBEATS)
    expect(holdersOf('session', hub, shop)).toEqual([])
  })

  it('a logout wins over the renewal of a copy whose catch-up broke off before the delete arrived', () => {
    const { hub, shop } = shopBehind([])
    hub.write('session', 'signed in', HOUR_MS)
    runApart(2 * KEEP_HEARTBEATS, [hub], [shop])
    linkAll(hub, shop)
    const runUntil = (isReached: () => boolean): void => {
      for (let heartbeat = 0; heartbeat < 200 && !isReached(); heartbeat++) runSlowly(hub, shop)
      expect(isReached()).toBe(true)
    }
    runUntil(() => hub.sent.some(({ message }) => message.body.kind !== 'push' && 'entries' in message.body))
    hub.write('session')
    runUntil(() => shop.read('session') !== undefined)
    separate([hub], [shop])
    shop.write('session', undefined, HOUR_MS)
    runApart(4 * KEEP_HEARTBEATS, [hub], [shop])
    expect(heldKeysOf(hub)).not.toContain('session')
    heal([hub], [shop])
    expect(holdersOf('session', hub, shop)).toEqual([])
  })
})

describe.each([
  ['within three days', 0],
  ['after three days', PATIENCE_MS],
])('when sides that have forgotten each other meet %s', (_, silenceMs) => {
  const deletion = (key: string): Change => ({ kind: 'delete', key })

  it.each([
    ['a deleted value', (key: string) => [put(key, 3)], deletion],
    ['a value whose replacement has expired', (key: string) => [put(key, 3)], (key: string) => put(key, 4, 1_000)],
    ['a deleted small set', (key: string) => additionsTo(key, 2), deletion],
    ['a deleted large set', (key: string) => additionsTo(key, 300), deletion],
  ])('a later touch from either side does not restore %s', (_, create, end) => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const, { replica: { forgetAfterMs: 12_000 } })
    for (const key of ['ended by a', 'ended by c']) a.change(...create(key), { kind: 'touch', key, ttlMs: 25_000 })
    runHeartbeats(2, a, b, c)
    separate([a, b], [c])
    for (const node of [a, c]) node.change(end(`ended by ${node.name}`))
    runApart(2, [a, b], [c])
    a.change({ kind: 'touch', key: 'ended by c', ttlMs: undefined })
    c.change({ kind: 'touch', key: 'ended by a', ttlMs: undefined })
    runApart(30, [a, b], [c])
    for (const node of [a, b, c]) node.wallMs += silenceMs
    runApart(10, [a, b], [c])
    expect(holdersOf('ended by a', a, b, c)).toEqual(['c'])
    expect(holdersOf('ended by c', a, b, c)).toEqual(['a', 'b'])
    heal([a, b], [c])
    for (const key of ['ended by a', 'ended by c']) expect(holdersOf(key, a, b, c), key).toEqual([])
  })
})
