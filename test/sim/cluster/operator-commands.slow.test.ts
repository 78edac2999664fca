/** A reset lets a simulated node write again after its clock ran far ahead. */

import { describe, expect, it } from 'vitest'
import { runPlan } from '../../../sim/index.ts'
import type { Plan } from '../../../sim/plan/plan.ts'
import { ahead, heardIn, planOf, put, reset } from './operator-commands-setup.ts'

describe('a clock that ran far ahead', () => {
  /** The answer of n1 to the last write of the run: an error code, or undefined for success. */
  const lastOfN1 = (plan: Plan): string | undefined => {
    const last = heardIn(plan).answers.find(({ kind, node }) => kind === 'write' && node === 'n1')
    return last?.error?.code ?? (last === undefined ? 'none' : undefined)
  }

  it('no longer blocks writes after an operator has reset it', () => {
    const plan = planOf(ahead, put(2_100, 'k'), reset, put(6_000, 'later'))
    expect(lastOfN1(plan)).toBeUndefined()
    const { violation, counts } = runPlan(plan)
    expect(violation?.message).toBeUndefined()
    expect(counts.clocksReset).toBe(1)
  })
})
