/** Two failures are the same if they have the same kind and the same place in the user's code. */

import assert from 'node:assert'
import { expect, it } from 'vitest'
import { PROGRAM_ENDS, Violation } from '../../../sim/history/violation.ts'
import { isSameFailure } from '../../../sim/program/failures.ts'

const violation = new Violation(PROGRAM_ENDS, 'it threw')

/** As in a run, the program is resumed by a promise, so its callers are the same each time. */
function failureOf(program: () => void) {
  return Promise.resolve()
    .then(program)
    .then(
      () => assert.fail('the program has passed'),
      (error: unknown) => ({ violation, error }),
    )
}

function check(isRight: boolean, message: string): void {
  if (!isRight) throw new Error(message)
}

const ASSERTIONS: Record<string, (value: number) => void> = {
  'node:assert': (value) => {
    assert.ok(value < 10, `${value} is too high`)
    assert.ok(value > 5, `${value} is too low`)
  },
  expect: (value) => {
    expect(value).toBeLessThan(10)
    expect(value).toBeGreaterThan(5)
  },
  'a helper of the user': (value) => {
    check(value < 10, `${value} is too high`)
    check(value > 5, `${value} is too low`)
  },
}

it.each(Object.entries(ASSERTIONS))('tells two assertions apart: %s', async (_, assertOn) => {
  const [high, low] = await Promise.all([11, 1].map((value) => failureOf(() => assertOn(value))))
  expect(high && low && isSameFailure(high, low)).toBe(false)
})

it.each(Object.entries(ASSERTIONS))('recognises an assertion whose message has changed: %s', async (_, assertOn) => {
  const [one, other] = await Promise.all([11, 12].map((value) => failureOf(() => assertOn(value))))
  expect(one && other && isSameFailure(one, other)).toBe(true)
})

it('recognises one assertion that is reached from two places', async () => {
  const one = await failureOf(() => check(false, 'sold twice'))
  const other = await failureOf(() => check(false, 'sold twice'))
  expect(isSameFailure(one, other)).toBe(true)
})

it('compares the findings of the simulator only by their invariant', () => {
  const one = new Violation({ id: 'I4', rule: '' }, 'n1 lacks k1')
  const other = new Violation({ id: 'I4', rule: '' }, 'n2 lacks k2')
  expect(isSameFailure({ violation: one, error: one }, { violation: other, error: other })).toBe(true)
})
