/**
 * The accuracy of the estimated number of differences, from one difference to more than the estimator can tell apart.
 */

import { describe, expect, it } from 'vitest'
import { Cells } from '../../../src/core/sketch/cells.ts'
import {
  ESTIMATE_MAX,
  ESTIMATOR_BYTES,
  estimateOf,
  estimatorOf,
} from '../../../src/core/sketch/difference-estimator.ts'
import { Sketch } from '../../../src/core/sketch/sketch.ts'
import { depth } from '../../support/depth.ts'
import { numbersFrom, sampleOf, sketchOf } from './samples.ts'

const common = sampleOf(200, 20)

/** Estimate ÷ real number of differences, sorted. */
function ratiosOf(size: number, runs: number): number[] {
  const local = sketchOf(common).estimator()
  return Array.from({ length: runs }, (_, run) => {
    const remote = sketchOf(common)
    for (const [k, weight] of sampleOf(size, 1_000 + 37 * size + run)) remote.change(k, weight)
    return (estimateOf(remote.estimator(), local) ?? Number.NaN) / size
  }).sort((a, b) => a - b)
}

describe('the estimate', () => {
  it('is 0 for equal stores, and at most 6 for one difference', () => {
    const estimator = sketchOf(common).estimator()
    expect(estimator.length).toBe(ESTIMATOR_BYTES)
    expect(estimateOf(estimator, sketchOf(common).estimator())).toBe(0)
    for (const ratio of ratiosOf(1, 20)) expect(ratio).toBeLessThanOrEqual(6)
  })

  it.each([
    { size: 10, runs: depth(30, 60), usual: 0.35 },
    { size: 100, runs: depth(30, 60), usual: 0.25 },
    { size: 1_000, runs: depth(15, 30), usual: 0.25 },
    { size: 20_000, runs: depth(3, 5), usual: 0.3 },
  ])('of $size differences is usually within 35 %, and never off by a factor of 2.5', ({ size, runs, usual }) => {
    const ratios = ratiosOf(size, runs)
    const off = ratios.map((ratio) => Math.abs(ratio - 1)).sort((a, b) => a - b)
    expect(off[Math.floor(runs / 2)]).toBeLessThan(usual)
    expect(ratios[0]).toBeGreaterThan(1 / 2.5)
    expect(ratios[runs - 1]).toBeLessThan(2.5)
  })

  it('saturates at its maximum', () => {
    const remote = sketchOf(sampleOf(100_000, 21)).estimator()
    expect(estimateOf(remote, new Sketch().estimator())).toBeGreaterThan(0.9 * ESTIMATE_MAX)
  })

  it('accepts any 72 bytes and no other length', () => {
    const next = numbersFrom(22)
    const local = sketchOf(common).estimator()
    for (let run = 0; run < 50; run++) {
      const estimate = estimateOf(
        local.map(() => next()),
        local,
      )
      expect(estimate !== undefined && Number.isInteger(estimate) && estimate >= 0 && estimate <= ESTIMATE_MAX).toBe(
        true,
      )
    }
    expect(estimateOf(local.subarray(1), local)).toBeUndefined()
    expect(estimateOf(new Uint8Array(73), local)).toBeUndefined()
    expect(() => estimatorOf(new Cells(10))).toThrow('a whole sketch')
  })
})
