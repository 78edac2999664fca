/** Two nodes change one merged value at the same time, and lose nothing. */

import { describe, expect, it } from 'vitest'
import type { Change } from '../../../src/core/model/write-request.ts'
import { readCounter } from '../../../src/core/values/counter.ts'
import { readParts } from '../../../src/core/values/reading.ts'
import { cluster, contentHash } from '../clusters.ts'
import { deliverAll, linkAll, type ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'

const bytes = (text: string): Uint8Array => new Uint8Array(Buffer.from(text))
const add = (key: string, by = 1, element = ''): Change => ({ kind: 'add', key, element, by })
const put = (key: string, element: string, text = ''): Change => {
  return { kind: 'putElement', key, element, value: bytes(text) }
}
const remove = (key: string, element: string): Change => ({ kind: 'removeElement', key, element })
const set = (key: string, text: string): Change => ({ kind: 'put', key, value: bytes(text) })

/** Lets both nodes write apart from each other, and then brings them together. */
function apart(a: ReplicaBench, b: ReplicaBench, write: () => void): void {
  unlinkAll(a, b)
  write()
  linkAll(a, b)
  runHeartbeats(3, a, b)
  expect(contentHash(a)).toBe(contentHash(b))
}

const total = (node: ReplicaBench, key: string): number => readCounter(node.value(key).element('')).total

function elementsOf(node: ReplicaBench, key: string): Record<string, string> {
  const { elements } = readParts(node.value(key), { limit: 99 }, 999)
  return Object.fromEntries(
    [...elements].map(([name, content]) => [
      name,
      typeof content === 'number' ? `${content}` : Buffer.from(content).toString(),
    ]),
  )
}

describe('a merged value', () => {
  it('adds up what both sides of a partition have counted', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    expect(a.change(add('n', 2), add('n', 3))).toEqual([2, 5])
    deliverAll(a, b)
    expect(b.change(add('n', 5))).toEqual([10])
    apart(a, b, () => {
      a.change(add('n', 100))
      b.change(add('n', 1_000))
      b.change(add('n', -10))
    })
    expect(total(a, 'n')).toBe(1_100)
    expect(total(b, 'n')).toBe(1_100)
  })

  it('cannot change its type on one node, and gets the latest type if two nodes create it concurrently', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    const type = (): string => b.value('k').type ?? 'plain'
    a.change(add('k', 1, 'fx'))
    b.change(put('k', 'my'))
    expect(b.change(put('k', 'fy'))).toBeUndefined()
    deliverAll(a, b)
    expect(type()).toBe('set')
    b.change(remove('k', 'my'))
    expect(type()).toBe('map')
    b.change(remove('k', 'fx'))
    expect(type()).toBe('plain')
    b.change(put('k', 'zy', '1'), put('k', 'zx', '2'))
    expect(type()).toBe('ranking')
    b.change(set('k', '1'))
    expect(type()).toBe('plain')
  })

  it.each([
    ['map', 'zy', 'fx'],
    ['ranking', 'fx', 'zy'],
  ])('becomes a %s if that is the later of two types that nodes create by additions alone', (type, earlier, later) => {
    const [a, b] = cluster(['a', 'b'] as const)
    a.change(add('k', 1, earlier))
    b.advance(10)
    b.change(add('k', 1, later))
    deliverAll(a, b)
    expect(a.value('k').type).toBe(type)
  })

  it('preserves the spelling of a number, sorts names, and does not inherit the expiry of a previous value', () => {
    const [node] = cluster(['a'] as const)
    node.change(add('n'), set('n', '007'))
    expect(elementsOf(node, 'n')['']).toBe('007')
    node.change(put('k', 'fa'), put('k', 'fc'), add('k', 1, 'fb'))
    expect(Object.keys(elementsOf(node, 'k'))).toEqual(['a', 'b', 'c'])
    node.change({ kind: 'touch', key: 'k', ttlMs: 1_000 })
    node.change(set('k', 'plain'))
    expect(node.value('k').expiry.expiresAt).toBeUndefined()
  })

  it('loses only the counts that the resetting node had seen', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    a.change(add('n', 7))
    deliverAll(a, b)
    apart(a, b, () => {
      a.change(set('n', '100'))
      a.change(add('n', 1))
      b.change(add('n', 20))
      b.change({ kind: 'delete', key: 'n' })
      b.change(add('n', 30))
    })
    expect(total(a, 'n')).toBe(131)
    expect(total(b, 'n')).toBe(131)
  })

  it('has no rounding error from the counts before a reset', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    a.change(add('n', 1_000_000.7), set('n', '1'))
    deliverAll(a, b)
    expect(a.change(add('n', 0.1))).toEqual([1.1])
    apart(a, b, () => {
      a.change(set('n', '2'), add('n', 0.1))
      b.change(add('n', 0.25))
    })
    expect(total(a, 'n')).toBe(2.35)
    expect(total(b, 'n')).toBe(2.35)
  })

  it('keeps fields and members of both sides, and those that a removal had not seen', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    a.change(put('cart', 'fmilk', '1'), put('cart', 'feggs', '6'))
    deliverAll(a, b)
    apart(a, b, () => {
      expect(a.change(remove('cart', 'fmilk'), remove('cart', 'fsalt'))).toEqual([true, false])
      a.change(put('cart', 'fbread', '1'))
      b.advance(20)
      b.change(put('cart', 'feggs', '12'))
      a.advance(50)
      a.change({ kind: 'delete', key: 'cart' })
      b.change(put('cart', 'fjam', '2'))
    })
    for (const node of [a, b]) expect(elementsOf(node, 'cart')).toEqual({ eggs: '12', jam: '2' })
  })

  it('expires as a whole, including entries that were written concurrently', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    a.change(put('h', 'fx', '1'))
    deliverAll(a, b)
    apart(a, b, () => {
      a.change({ kind: 'touch', key: 'h', ttlMs: 10_000 })
      b.change(put('h', 'fy', '2'))
    })
    const ends = [a, b].map((node) => node.value('h').expiry.expiresAt)
    expect(ends).toEqual([ends[1], ends[0]])
    expect(ends[0]).toBeGreaterThan(a.wallMs)
  })

  it('never reverts to an earlier version after a removal, even once the removal is collected', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    const version = (node: ReplicaBench): number => node.replica.values.visible.merged('h')?.time ?? 0
    for (const at of [0, 1, 2, 3]) a.change(put('h', `f${at}`, 'x'))
    a.change(add('h', 1, 'fn'))
    for (const element of ['f3', 'fn', 'f0']) {
      const former = version(a)
      a.change(remove('h', element))
      deliverAll(a, b)
      const removed = version(a)
      expect(removed).toBeGreaterThan(former)
      runHeartbeats(10, a, b)
      expect([a, b].map((node) => node.replica.store.tombstoneCount)).toEqual([0, 0])
      // The upkeep of a counter may raise it.
      expect(version(a)).toBeGreaterThanOrEqual(removed)
      expect(version(b)).toBe(version(a))
    }
    expect(b.value('h').expiry.expiresAt).toBeUndefined()
  })

  it('keeps the version of a plain value that has replaced it', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    const version = (): number | undefined =>
      (a.replica.values.visible.merged('h') ?? a.replica.store.stored('h'))?.time
    a.change(put('h', 'fx', '1'), put('h', 'fy', '2'))
    a.change(set('h', 'plain'))
    const written = version()
    runHeartbeats(10, a, b)
    expect(a.replica.store.tombstoneCount).toBe(0)
    expect(version()).toBe(written)
  })

  it('leaves no memo on a plain value that has replaced it', () => {
    const [a] = cluster(['a', 'b'] as const)
    a.change(put('h', 'fx', '1'), { kind: 'touch', key: 'h', ttlMs: 10_000 })
    a.change(set('h', 'plain'))
    expect(a.replica.store.memoCount).toBe(0)
  })

  it('keeps the expiry that another node asks for during a removal', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    a.change(put('h', 'fx', '1'), put('h', 'fy', '2'))
    a.change({ kind: 'touch', key: 'h', ttlMs: 10_000 })
    deliverAll(a, b)
    apart(a, b, () => {
      b.change({ kind: 'touch', key: 'h', ttlMs: 3_600_000 })
      a.change(remove('h', 'fy'))
    })
    for (const node of [a, b]) expect(node.value('h').expiry.expiresAt).toBeGreaterThan(a.wallMs + 3_000_000)
  })

  it('leaves no entries after its last element is removed', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    for (const element of ['fx', 'fy', 'fz']) a.change(put('h', element, '1'))
    a.change(remove('h', 'fx'))
    deliverAll(a, b)
    b.change(remove('h', 'fy'))
    deliverAll(a, b)
    a.change(remove('h', 'fz'))
    runHeartbeats(10, a, b)
    expect([a, b].map(({ replica }) => replica.store.all())).toEqual([[], []])
  })

  it('refuses an addition that would overflow the shard of its run, even if the total is small', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    a.change(add('n', Number.MAX_SAFE_INTEGER))
    deliverAll(a, b)
    b.change(add('n', -Number.MAX_SAFE_INTEGER))
    deliverAll(a, b)
    expect(a.change(add('n'))).toBeUndefined()
    expect(a.refusals.map(({ code }) => code)).toEqual(['ERR_INVALID_ARGUMENT'])
    expect(total(a, 'n')).toBe(0)
    expect(b.change(add('n'))).toEqual([1])
  })

  it('refuses to add to a value that is not a number, and changes nothing', () => {
    const [a] = cluster(['a', 'b'] as const)
    a.write('t', 'text')
    expect(a.change(add('other'), add('t'))).toBeUndefined()
    expect(a.refusals.map(({ code }) => code)).toEqual(['ERR_INVALID_ARGUMENT'])
    expect(a.read('t')).toBe('text')
    expect(total(a, 'other')).toBe(0)
  })

  it('applies a retried call once, even on another node', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    const options = { idempotencyKey: { client: 'c', request: 1 } }
    a.step({ kind: 'write', op: 901, changes: [add('n', 4)], options })
    a.step({ kind: 'turn' })
    deliverAll(a, b)
    b.step({ kind: 'write', op: 902, changes: [add('n', 4)], options: { ...options, triedForMs: 10 } })
    b.step({ kind: 'turn' })
    b.sync()
    expect(b.replies.at(-1)).toMatchObject({ op: 902, results: [4] })
    expect(total(b, 'n')).toBe(4)
  })

  it('refuses a retried batch with an addition if another run may have applied it', () => {
    const [a] = cluster(['a', 'b'] as const)
    runHeartbeats(10, a)
    const options = { idempotencyKey: { client: 'c', request: 1 }, triedForMs: 10, triedAtRun: 'anotherrun' }
    a.step({ kind: 'write', op: 901, changes: [set('plain', 'x'), add('n', 4)], options })
    expect(a.refusals).toMatchObject([{ op: 901, code: 'ERR_UNREACHABLE', maybeApplied: true }])
  })
})
