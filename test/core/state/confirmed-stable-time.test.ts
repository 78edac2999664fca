/** A stable time is confirmed only by a later one. */

import { expect, it } from 'vitest'
import { ConfirmedStableTime } from '../../../src/core/state/confirmed-stable-time.ts'

it('waits again for a candidate that it learned of before a reset of the clock', () => {
  const time = new ConfirmedStableTime()
  expect(time.confirm(10, 10, 9_000)).toBe(0)
  expect(time.confirm(11, 11, 20)).toBe(0)
  expect(time.confirm(20, 20, 25)).toBe(10)
})
