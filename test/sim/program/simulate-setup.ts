/** What the quick and the slow tests of `simulate` share. */

import { expect } from 'vitest'
import { type SimulateOptions, type SimulateResult, simulateStrictly } from '../../../sim/program/simulate.ts'

/** Runs the program, and expects all invariants to hold. */
export async function holds(options: SimulateOptions): Promise<SimulateResult> {
  const result = await simulateStrictly(options)
  expect(result.violation?.message).toBeUndefined()
  expect(result).toMatchObject({ ok: true, error: undefined })
  return result
}
