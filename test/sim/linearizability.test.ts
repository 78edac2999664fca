/** The search for an order accepts exactly the histories that have a valid sequential one, and says when it gives up. */

import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { type RegisterCall, searchOrder } from '../../sim/oracle/linearizability.ts'

type Times = readonly [begin: number, end?: number]
const read = (found: string, [begin, end]: Times, key = 'x'): RegisterCall => ({
  key,
  words: '',
  begin,
  end,
  fits: (value) => value === found,
  writes: undefined,
})
const swap = (from: string, writes: string, times: Times, key?: string): RegisterCall => ({
  ...read(from, times, key),
  writes,
})
const isOrdered = (history: readonly RegisterCall[]): boolean =>
  searchOrder(history, Number.POSITIVE_INFINITY) === 'ordered'

it.each([
  ['a read during a write finds either value', true, [swap('', 'a', [1, 6]), read('', [2, 3]), read('a', [4, 5])]],
  [
    'a read returns an older value than an earlier read',
    false,
    [swap('', 'a', [1, 6]), read('a', [2, 3]), read('', [4, 5])],
  ],
  ['a read misses a completed write', false, [swap('', 'a', [1, 2]), read('', [3, 4])]],
  ['two calls create one key', false, [swap('', 'a', [1, 4]), swap('', 'b', [2, 3])]],
  ['an incomplete write never takes effect', true, [swap('', 'a', [1]), swap('', 'b', [2, 3]), read('b', [4, 5])]],
  ['an incomplete write takes effect late', true, [swap('', 'a', [1]), read('', [2, 3]), read('a', [4, 5])]],
  [
    'an incomplete write takes effect after its condition became false',
    false,
    [swap('', 'a', [1]), swap('', 'b', [2, 3]), read('a', [4, 5])],
  ],
])('%s: %s', (_, expected, history) => {
  expect(isOrdered(history)).toBe(expected)
})

it('says that it has given up, instead of accepting a history with too many orders', () => {
  const puts = Array.from({ length: 12 }, (_, at) => ({ ...swap('', `v${at}`, [at, 20]), fits: () => true }))
  expect(searchOrder([...puts, read('never written', [21, 22])], 100)).toBe('undecided')
})

it('does not try the orders of concurrent calls on different keys', () => {
  const creations = Array.from({ length: 50 }, (_, at) => swap('', 'a', [at, 100 + at], `k${at}`))
  expect(searchOrder([...creations, read('never written', [200, 201])], 0)).toBe('unordered')
})

it('does not try every subset of the expiries of values that were overwritten', () => {
  const history = Array.from({ length: 40 }, (_, at) => [
    { ...swap('', `v${at}`, [2 * at, 2 * at + 1]), fits: () => true },
    swap(`v${at}`, '', [2 * at]),
  ])
  expect(searchOrder([...history.flat(), read('never written', [200, 201])], 100)).toBe('unordered')
})

it('orders more calls than the call stack has frames', () => {
  const swaps = Array.from({ length: 20_000 }, (_, at) => swap(at % 2 ? 'a' : '', at % 2 ? '' : 'a', [at, at + 0.5]))
  expect(searchOrder(swaps, 0)).toBe('ordered')
})

/** Tries every order of the batches, without any shortcut. */
function hasOrder(batches: readonly (readonly RegisterCall[])[], values: Readonly<Record<string, string>>): boolean {
  if (batches.flat().every(({ end }) => end === undefined)) return true
  return batches.some((batch) => {
    const others = batches.filter((other) => other !== batch)
    const mayBeNext = ({ begin }: RegisterCall): boolean => others.flat().every(({ end = 99 }) => begin < end)
    if (!batch.every((call) => mayBeNext(call) && call.fits(values[call.key] ?? ''))) return false
    const written = batch.flatMap(({ key, writes }) => (writes === undefined ? [] : [[key, writes]]))
    return hasOrder(others, { ...values, ...Object.fromEntries(written) })
  })
}

it('agrees with an exhaustive search on random batches', async () => {
  const value = fc.constantFrom(undefined, '', 'a', 'b')
  const part = fc.record({ key: fc.constantFrom('x', 'y', 'z'), expected: value, writes: value })
  const batch = fc.record({
    parts: fc.uniqueArray(part, { minLength: 1, maxLength: 2, selector: ({ key }) => key }),
    begin: fc.nat(6),
    length: fc.option(fc.nat(5), { nil: undefined, freq: 2 }),
  })
  const property = fc.property(fc.array(batch, { maxLength: 7, size: 'max' }), (drawn) => {
    const batches = drawn.map(({ parts, begin, length }, batch) =>
      parts.map(({ key, expected, writes }): RegisterCall => {
        const end = length === undefined ? undefined : begin + length + 0.5
        return { key, words: '', begin, end, batch, writes, fits: (found) => (expected ?? found) === found }
      }),
    )
    expect(isOrdered(batches.flat())).toBe(hasOrder(batches, {}))
  })
  await fc.assert(property, { numRuns: 3_000 })
})
