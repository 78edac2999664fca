/** Times are read as people write them, and ambiguous ones are refused with the cause. */

import { afterEach, expect, it, vi } from 'vitest'
import { parseTime } from '../../src/cli/command/typed-time.ts'

afterEach(() => vi.restoreAllMocks())

it.each([
  ['10 minutes ago', 'ago', 600_000],
  ['1h30m', 'ago', 5_400_000],
  ['1798877107', 'at', 1_798_877_107_000],
  ['@1798877107.5', 'at', 1_798_877_107_500],
  ['1798877107123', 'at', 1_798_877_107_123],
  ['1970-01-01 00:00:01.000 UTC', 'at', 1_000],
])('a time may be %s', (text, kind, ms) => {
  expect(parseTime(text, '--since')).toEqual({ kind, ms })
})

it.each([
  ['1798877107s', 'looks like a Unix time'],
  ['20260301', '10 or 13 digits'],
  ['14:30', 'a date and a time zone'],
  ['yesterday', 'a date and a time zone'],
  ['03/01/2026', 'day and month'],
  ['1M', 'minutes or months'],
  ['1 month ago', 'no fixed length'],
  ['2026-03-01 14:30', "2026-03-01T14:30-03:30 is this machine's time"],
])('%s is ambiguous', (text, cause) => {
  vi.spyOn(Date, 'now').mockReturnValue(1_798_877_200_000)
  vi.spyOn(Date.prototype, 'getTimezoneOffset').mockReturnValue(210)
  expect(() => parseTime(text, '--since')).toThrow(cause)
})
