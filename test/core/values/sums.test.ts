/** Counters and fields add decimals exactly on every node, and refuse an addition that a huge number would swallow. */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { changesType } from '../../../src/client/merged-type.ts'
import type { Change } from '../../../src/core/model/write-request.ts'
import { readCounter } from '../../../src/core/values/counter.ts'
import { decimalSum } from '../../../src/core/values/sums.ts'
import { cluster } from '../clusters.ts'
import { deliverAll, linkAll, type ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'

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
