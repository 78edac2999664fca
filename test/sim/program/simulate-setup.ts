/** What the quick and the slow tests of `simulate` share. */

import { expect } from 'vitest'
import {
  type SimulatedCluster,
  type SimulateOptions,
  type SimulateResult,
  simulate,
} from '../../../sim/program/simulate.ts'

/** Runs the program and expects success. */
export async function holds(options: SimulateOptions<SimulatedCluster>): Promise<SimulateResult> {
  const result = await simulate(options)
  expect(result.violation?.message).toBeUndefined()
  expect(result).toMatchObject({ ok: true, error: undefined })
  return result
}
