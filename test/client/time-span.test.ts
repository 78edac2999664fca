/** Durations are read as people write them, and all other texts are refused. */

import { describe, expect, it } from 'vitest'
import { toMs } from '../../src/client/calls/time-span.ts'

describe('a duration', () => {
  it.each([
    ['500ms', 500],
    ['30s', 30_000],
    ['1.5s', 1_500],
    ['10m', 600_000],
    ['10min', 600_000],
    ['1h30m', 5_400_000],
    ['1 hour 30 minutes', 5_400_000],
    ['1w', 604_800_000],
    ['2h', 7_200_000],
    ['7d', 604_800_000],
    [' 1d ', 86_400_000],
  ])('may be %s', (text, ms) => {
    expect(toMs('--ttl', text, 1e9)).toBe(ms)
  })

  it.each(['', '0s', '0.4ms', '-1s', '5x', 's', '1 2', '1e3', '1m1h', '1h30', '1m ago', '1798877107', '12d'])(
    'cannot be %s',
    (text) => {
      expect(() => toMs('--ttl', text, 1e9)).toThrow('--ttl must be a duration such as 500ms')
    },
  )

  it.each(['0', '500', ' 1.5 '])('needs a unit, unlike %j', (text) => {
    expect(() => toMs('--ttl', text, 1e9)).toThrow(/^--ttl needs a unit \(ms, s, m, h or d\), as in /)
  })
})
