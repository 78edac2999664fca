/** Formatting of times for people. */

import { expect, it } from 'vitest'
import { localMoment } from '../../src/diagnosis/words.ts'

it('a local time includes the date only if it is not today', () => {
  const at = new Date(2026, 11, 21, 14, 3, 7, 385).getTime()
  expect(localMoment(at, new Date(2026, 11, 21, 23, 59).getTime())).toBe('14:03:07.385')
  expect(localMoment(at, new Date(2026, 11, 22, 0, 1).getTime())).toBe('2026-12-21 14:03:07.385')
})
