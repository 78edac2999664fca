/** The most recently requested expiry applies to the whole value, and neither requesting nor renewing it costs much. */

import { describe, expect, it } from 'vitest'
import { isMarker, isRequestKey } from '../../../src/core/model/hidden-key.ts'
import { NEVER_MS } from '../../../src/core/values/expiry-order.ts'
import { LISTED_ROWS_MAX } from '../../../src/core/values/rows/families.ts'
import { cluster } from '../clusters.ts'
import { deliverAll, type ReplicaBench, runHeartbeats } from '../replica-bench.ts'
import { add, DELETE, expectEnd, fill, put, remove, set, touch } from './expiry-changes.ts'

const holdsRequest = ({ replica }: ReplicaBench): boolean => replica.store.all().some((one) => isRequestKey(one.key))

describe('a request for an expiry', () => {
  it.each([
    ['a put without a time to live', [add('', 20_000)], set(), add(), NEVER_MS],
    ['a put with a longer one', [add('', 20_000)], set(900_000), add(), 900_000],
    ['a touch of the only shard', [add('', 20_000)], touch(900_000), add(), 900_000],
    ['a touch of the only field', [put('f0'), touch(20_000)], touch(), put('f0'), NEVER_MS],
    ['a touch of a plain number', [set(20_000)], touch(900_001), add(), 900_001],
  ])('survives changes on both nodes: %s', (_, first, request, change, ttlMs) => {
    const [a, b] = cluster(['a', 'b'] as const)
    b.change(...first)
    runHeartbeats(8, a, b)
    const endMs = Math.min(a.wallMs + ttlMs, NEVER_MS)
    a.change(request)
    for (const node of [a, b]) node.change(change)
    runHeartbeats(10, a, b)
    expectEnd([a, b], endMs)
  })

  it('wins over a later creation of the same counter, although a deleted one has left shards', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    a.change(add(), DELETE)
    deliverAll(a, b)
    const endMs = a.wallMs + 60_000
    a.change(add(), touch(60_000))
    b.advance(10)
    b.change(add())
    runHeartbeats(3, a, b)
    expectEnd([a, b], endMs)
  })

  it.each([
    ['deleted', DELETE],
    ['emptied', remove('f0')],
  ])('does not apply to the next value after the first was %s', (_, end) => {
    const [a, b] = cluster(['a', 'b'] as const)
    a.change(put('f0'), touch(60_000))
    deliverAll(a, b)
    b.change(end)
    b.change(put('f1'))
    runHeartbeats(3, a, b)
    expectEnd([a, b], NEVER_MS)
  })

  it('is cancelled by a later delete that has not seen it', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    a.change(put('f0'))
    deliverAll(a, b)
    a.change(touch(60_000))
    b.advance(10)
    b.change(DELETE, put('f1'))
    runHeartbeats(3, a, b)
    expectEnd([a, b], NEVER_MS)
  })

  it('leaves no additional entry once every member has it', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    a.change(add(), touch(60_000))
    runHeartbeats(10, a, b)
    expect([a, b].map(({ replica }) => replica.store.all().length)).toEqual([1, 1])
  })

  it('causes no event for watchers', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    a.change(put('f0'))
    deliverAll(a, b)
    for (const node of [a, b]) node.shown.length = 0
    a.change(touch(60_000))
    runHeartbeats(10, a, b)
    expect([a, b].flatMap(({ replica, shown }) => replica.values.events.ofStep(shown, () => true))).toEqual([])
  })

  it('is not recorded for a plain value, even in a batch with a merged value', () => {
    const [a] = cluster(['a', 'b'] as const)
    a.change(set(), touch(60_000), DELETE, { ...add(), key: 'other' })
    expect(holdsRequest(a)).toBe(false)
  })

  it('stays a request on a plain text, which a peer may still have a memo for', () => {
    const [a] = cluster(['a', 'b'] as const)
    a.change({ kind: 'add', key: 'other', element: '', by: 1 })
    a.write('k', 'text')
    for (const ttlMs of [60_000, 60_001]) {
      a.change(touch(ttlMs))
      expect((a.replica.store.stored('k')?.expiresAt ?? 1) % 2).toBe(0)
    }
  })
})

describe('renewing an expiry', () => {
  it('writes three entries once the value has an index', () => {
    const [a] = cluster(['a', 'b'] as const)
    a.change(...fill(LISTED_ROWS_MAX + 1), touch(60_000))
    a.change(touch(70_000))
    a.change(touch(80_000))
    expect(a.records.at(-1)).toMatchObject({ entries: { length: 3 } })
  })

  it('writes no marker for a listed value, nor does the first expiry of a small one', () => {
    const [a] = cluster(['a', 'b'] as const)
    a.change(...fill(LISTED_ROWS_MAX))
    a.change(touch(60_000))
    a.change(touch(70_000))
    a.change(touch(), ...fill(200))
    a.change(touch(60_000))
    expect(a.replica.store.all().some((one) => isMarker(one.key))).toBe(false)
  })
})
