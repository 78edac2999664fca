/** Reduces a failing run of a user's program to the faults that the failure needs. */

import { HearsayError } from '../../src/core/errors.ts'
import type { Fault } from '../faults/index.ts'
import { isSameFailure } from './failures.ts'
import { type SimulateResult, simulateQuietly } from './simulate.ts'
import type { SimulateOptions } from './simulate-options.ts'

/**
 * Runs `simulate` with these options, and then again with fewer and fewer of its faults, for as long as the run fails in
 * the same way: with the same kind of error, thrown at the same place in your code. Resolves with the last failing run, which needs each of its `faults`. A run that is `ok` is returned as
 * it is. The program runs many times, so it must create its state inside `workload`. Rejects as `simulate` does.
 */
export async function shrinkFaults(options: SimulateOptions): Promise<SimulateResult> {
  let smallest = await simulateQuietly(options)
  if (smallest.ok) return smallest
  const { aimFaults: _, ...unaimed } = options
  const original = smallest
  let countBefore: number
  do {
    countBefore = smallest.faults.length
    // Late faults are more often irrelevant, and their removal does not affect earlier ones.
    for (let at = countBefore - 1; at >= 0; at--) {
      const trial = await tryWith(unaimed, smallest.faults.toSpliced(at, 1))
      if (trial !== undefined && isSameFailure(original, trial)) smallest = trial
    }
  } while (smallest.faults.length < countBefore)
  return smallest
}

/** Resolves with `undefined` if the list is invalid, as when a fault strikes a node that no longer joins. */
async function tryWith(options: SimulateOptions, faults: readonly Fault[]): Promise<SimulateResult | undefined> {
  try {
    return await simulateQuietly({ ...options, faults })
  } catch (error) {
    if (error instanceof HearsayError && error.code === 'ERR_INVALID_ARGUMENT') return undefined
    throw error
  }
}
