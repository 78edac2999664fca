/** The limits within which a burst of writes defers updates of the sketch. */

import { expect, it } from 'vitest'
import { WriteBurst } from '../../../src/core/store/write-burst.ts'

it('detects a burst by the changes of one tick, unless the sketch lacks too many updates', () => {
  const burst = new WriteBurst()
  const isOn = (changes: number, waiting: number): boolean => {
    burst.tick(changes, waiting)
    return burst.isOn
  }
  expect(isOn(1_000, 1_000)).toBe(false)
  expect(isOn(2_001, 2_001)).toBe(true)
  expect(isOn(3_001, 3_001)).toBe(false)
  expect(isOn(1_000_000, 1_000_000)).toBe(true)
  expect(isOn(2_000_000, 2_000_000)).toBe(false)
})
