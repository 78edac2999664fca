/** I32 first searches only briefly for an order by true time. Unless an exemption applies, it then spends its whole budget. */

import { describe, expect, it } from 'vitest'
import { UndecidedCheck } from '../../sim/history/violation.ts'
import { check, type Line, read } from './agreed-histories.ts'

/** About 25,000 of their 53,000 states begin with the first put, and the brief search visits 20,000. */
const CONCURRENT_PUTS = Array.from({ length: 13 }, (_, at): Line => [[at, 20], { x: { writes: `x${at}` } }])
const ENOUGH_DETOURS = 100_000

describe('a history whose order the brief search misses', () => {
  const history = [...CONCURRENT_PUTS, read(21, 'x', 'x0')]

  it('is accepted without an exemption', () => {
    expect(() => check(history, { detoursMax: ENOUGH_DETOURS })).not.toThrow()
  })

  it('is undecided if the budget ends with the brief search', () => {
    expect(() => check(history, { detoursMax: 20_000 })).toThrow(UndecidedCheck)
  })
})

describe('a history with a value that has expired only by the fastest clock', () => {
  const history: Line[] = [...CONCURRENT_PUTS, [[21, 22], { x: { writes: 'brief', ttlMs: 1_000 } }], read(23, 'x', '')]
  const aheadMs = 5_000

  it('is rejected if no node has believed that clock', () => {
    expect(() => check(history, { aheadMs, detoursMax: ENOUGH_DETOURS })).toThrow(/the calls of x fit no order/)
  })

  it('is undecided if the budget ends before all orders by true time are tried', () => {
    expect(() => check(history, { aheadMs, detoursMax: 25_000 })).toThrow(UndecidedCheck)
  })

  it('is excused if a node has believed that clock', () => {
    expect(() => check(history, { aheadMs, detoursMax: ENOUGH_DETOURS, wasWrongClockBelieved: true })).not.toThrow()
  })
})
