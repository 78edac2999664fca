/** Counters and fields add decimals exactly on every node, and refuse an addition that a huge number would swallow. */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { changesType } from '../../../src/client/merged-type.ts'
import type { Change } from '../../../src/core/model/write-request.ts'
import { readCounter } from '../../../src/core/values/counter.ts'
import { deleteAll, add as increment } from '../../../src/core/values/operations.ts'
import { decimalSum } from '../../../src/core/values/sums.ts'
import { depth } from '../../support/depth.ts'
import { cluster } from '../clusters.ts'
import { deliverAll, linkAll, type ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'
import { MemoryNode } from './memory-node.ts'

const add = (by: number, element = ''): Change => ({ kind: 'add', key: 'n', element, by })
const set = (text: string, element = ''): Change => ({
  kind: 'putElement',
  key: 'n',
  element,
  value: new Uint8Array(Buffer.from(text)),
})
const total = (node: ReplicaBench, element = ''): number => readCounter(node.value('n').element(element)).total

describe('a decimal sum', () => {
  it('is exact up to 15 digits, wherever the point is', async () => {
    const units = fc.array(fc.integer({ min: -1e13, max: 1e13 }), { maxLength: 50 })
    await fc.assert(
      fc.property(units, fc.integer({ min: -24, max: 12 }), (terms, power) => {
        const scaled = (count: number): number => Number(`${count}e${power}`)
        expect(decimalSum(terms.map(scaled))).toBe(scaled(terms.reduce((sum, term) => sum + term, 0)))
      }),
    )
  })

  it('does not depend on the order of its terms', async () => {
    const term = fc.oneof(fc.maxSafeInteger(), fc.double({ noNaN: true, noDefaultInfinity: true }))
    await fc.assert(
      fc.property(fc.array(term), (terms) => Object.is(decimalSum(terms), decimalSum(terms.toReversed()))),
    )
  })
})

describe.each([
  ['a counter', ''],
  ['a field', 'fx'],
])('%s', (_, element) => {
  it('adds tenths exactly', () => {
    const [a] = cluster(['a'] as const)
    for (let count = 0; count < 10; count++) a.change(add(0.1, element))
    expect(a.change(add(-1, element))).toEqual([0])
  })

  it('has the exact total on both sides after a partition with a reset', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    b.change(add(1000.1, element))
    deliverAll(a, b)
    unlinkAll(a, b)
    a.change(set('0.1', element), add(0.7, element))
    b.change(add(0.3, element))
    linkAll(a, b)
    runHeartbeats(3, a, b)
    expect([total(a, element), total(b, element)]).toEqual([1.1, 1.1])
  })

  it.each([
    ['1700000000000000000', 1],
    ['1700000000000000000', 1000],
    ['9007199254740993', -10],
    ['-9007199254740992', -0.5],
    ['9007199254740990.5', 10],
    ['5', 1e17],
    ['1700000000000000001', 1e17],
  ])('that holds %s refuses to add %d', (text, by) => {
    const [a] = cluster(['a'] as const)
    a.change(set(text, element))
    a.change(add(by, element))
    expect(a.refusals.map(({ code }) => code)).toEqual(['ERR_INVALID_ARGUMENT'])
  })

  it('adds huge floats if their sum is exact', () => {
    const [a] = cluster(['a'] as const)
    expect(a.change(add(1e22, element), add(2e22, element), add(-3e22, element))).toEqual([1e22, 3e22, 0])
  })

  it('stays readable if the sides of a partition exceed the limit together', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    for (const node of [a, b]) node.change(add(9e15, element))
    deliverAll(a, b)
    expect(total(a, element)).toBe(18e15)
  })
})

describe.each([
  ['a counter', ''],
  ['a field', 'fx'],
  ['a score', 'zx'],
])('%s that another node has deleted', (_, element) => {
  const amount = fc.oneof(
    fc.double({ min: -1e12, max: 1e12, noNaN: true }),
    fc.integer().map((cents) => cents / 100),
    fc.integer(),
  )
  const sumsOf = (node: MemoryNode, amounts: readonly number[]): readonly number[] =>
    amounts.map((by) => {
      node.write(increment, element, by)
      return readCounter(node.value.element(element)).total
    })

  it('adds like a new one', async () => {
    await fc.assert(
      fc.property(fc.array(fc.array(amount), { minLength: 3, maxLength: 4 }), (lives) => {
        const [adder, deleter] = [new MemoryNode('a'), new MemoryNode('b')]
        for (const amounts of lives) {
          expect(sumsOf(adder, amounts)).toEqual(sumsOf(new MemoryNode('new'), amounts))
          deleter.take(adder.value.element(element).shards)
          adder.take(deleter.write(deleteAll))
        }
      }),
      { numRuns: depth(30, 1_000) },
    )
  })

  it('keeps the deleted counts on a node that gets a later addition before the delete', () => {
    const [adder, deleter, third] = [new MemoryNode('a'), new MemoryNode('b'), new MemoryNode('c')]
    const before = [...adder.write(increment, element, 1 / 3), ...deleter.write(increment, element, 5)]
    for (const node of [deleter, third]) node.take(before)
    adder.take(deleter.write(deleteAll))
    // A real node ignores the touch of a version that it lacks.
    third.take(adder.write(increment, element, 1000).filter(({ renews }) => renews === undefined))
    expect(readCounter(third.value.element(element)).total).toBeCloseTo(1005 + 1 / 3, 10)
  })
})

it.each([
  [[123456789.5, 0.00000015], [0.1], 0.1],
  [[1000, 0.1 + 0.2, 1 / 3], [999999.99, 9000000, -9999999.99], 0],
  [[9e15], [0.25], 0.25],
])('after another node has reset the sum of %j, that of %j is %d', (history, amounts, sum) => {
  const [a, b] = cluster(['a', 'b'] as const)
  for (const by of history) a.change(add(by))
  deliverAll(a, b)
  b.change(set('0'))
  deliverAll(a, b)
  for (const by of amounts) a.change(add(by))
  deliverAll(a, b)
  expect([total(a), total(b)]).toEqual([sum, sum])
})

it('a score adds binary floats, as in Redis', () => {
  const [a] = cluster(['a'] as const)
  expect(a.change(add(0.1, 'zx'), add(0.2, 'zx'))).toEqual([0.1, 0.1 + 0.2])
})

it.each([
  ['9007199254740991', false],
  ['9007199254740992', true],
])('HTTP, the command and the dashboard refuse to put %s on a counter: %s', (text, isRefused) => {
  expect(changesType('counter', Buffer.from(text))).toBe(isRefused)
})
