/** The judge of the recipes accepts exactly the results that the clients' history permits. */

import { describe, expect, it } from 'vitest'
import { Journal, type Occasion, type Write } from '../../sim/checkers/clients/journal.ts'

const at = (second: number, node = 'n1'): Occasion => ({ node, calledMs: 1_000 * second, endedMs: 1_000 * second + 5 })
const put = (value: string): Write => ({ kind: 'put', value })
const LOGIN: Write = { kind: 'put', value: 'session', ttlMs: 10_000 }
const TOUCH: Write = { kind: 'touch', ttlMs: 10_000 }
const DELETE: Write = { kind: 'delete' }
const maybe = (write: Write) => ({ ...write, isAcknowledged: false })

/** The writes are five seconds apart, from 0 on. */
function journalOf(writes: readonly Write[]): Journal {
  const journal = new Journal()
  for (const [step, write] of writes.entries()) journal.record('k', { isAcknowledged: true, ...write, ...at(5 * step) })
  return journal
}

function accepted<T>(results: readonly T[], check: (result: T) => unknown): T[] {
  return results.filter((result) => {
    try {
      check(result)
      return true
    } catch (error) {
      expect(error).toMatchObject({ id: 'I55' })
      return false
    }
  })
}

it.each([
  { history: 'an overwrite', writes: [put('a'), put('b')], second: 99, permits: ['b'] },
  { history: 'a delete', writes: [put('a'), DELETE], second: 99, permits: [undefined] },
  { history: 'an uncertain first put', writes: [maybe(put('a'))], second: 99, permits: ['a', undefined] },
  { history: 'an uncertain overwrite', writes: [put('a'), maybe(put('b'))], second: 99, permits: ['a', 'b'] },
  { history: 'an overwritten uncertain put', writes: [maybe(put('a')), put('b')], second: 99, permits: ['b'] },
  { history: 'an uncertain delete', writes: [put('a'), maybe(DELETE)], second: 99, permits: ['a', undefined] },
  { history: 'a renewal', writes: [LOGIN, TOUCH], second: 14, permits: ['session'] },
  { history: 'the moment of an expiry', writes: [LOGIN, TOUCH], second: 15, permits: ['session', undefined] },
  { history: 'an expiry', writes: [LOGIN, TOUCH], second: 16, permits: [undefined] },
  { history: 'an uncertain renewal', writes: [LOGIN, maybe(TOUCH)], second: 14, permits: ['session', undefined] },
  { history: 'a renewal after a logout', writes: [LOGIN, DELETE, TOUCH], second: 14, permits: [undefined] },
])('permits only $permits after $history', ({ writes, second, permits }) => {
  const journal = journalOf(writes)
  const results = ['a', 'b', 'session', undefined]
  expect(accepted(results, (found) => journal.checkValue('k', at(second), found))).toEqual(permits)
})

it('permits a total with each acknowledged increment once, and an uncertain one at most once', () => {
  const add = (by: number): Write => ({ kind: 'add', by })
  const journal = journalOf([add(1), maybe(add(2)), add(4)])
  const totals = Array.from({ length: 20 }, (_, total) => total - 4)
  expect(accepted(totals, (total) => journal.checkTotal('k', at(99), total))).toEqual([5, 7])
})

it('permits any value that a key of the cache has had, or none', () => {
  const journal = journalOf([put('a'), put('b')])
  const check = (found: string | undefined) => journal.checkCached('k', at(99), found)
  expect(accepted(['a', 'b', 'c', undefined], check)).toEqual(['a', 'b', undefined])
})

describe('a miss during the faults', () => {
  it('is a loss at the node that has acknowledged the renewal', () => {
    expect(() => journalOf([LOGIN, TOUCH]).checkMiss('k', at(14))).toThrow('n1 has nothing for k at 14.000 s')
  })

  it.each([
    { reason: 'at another node', writes: [LOGIN, TOUCH], miss: at(14, 'n2') },
    { reason: 'after the expiry', writes: [LOGIN, TOUCH], miss: at(16) },
    { reason: 'after a possible logout', writes: [LOGIN, maybe(DELETE)], miss: at(6) },
  ])('is permitted $reason', ({ writes, miss }) => {
    expect(() => journalOf(writes).checkMiss('k', miss)).not.toThrow()
  })
})
