/** The axes and lines of the charts. */

import { expect, it } from 'vitest'
import { pathOf, roundedUp, valueAxis } from '../../src/dashboard/chart-geometry.ts'

it('the scale ends at a round number that holds every value', () => {
  expect([0, 0.3, 1, 7, 12, 99, 100, 2_300].map(roundedUp)).toEqual([1, 0.5, 1, 10, 20, 100, 100, 5_000])
})

it.each([
  ['rate', 0, ['1/s', '0.5/s', '0/s']],
  ['rate', 42_000, ['50k/s', '25k/s', '0k/s']],
  ['duration', 0.3, ['0.5 ms', '0.25 ms', '0 ms']],
  ['duration', 90_000, ['2 min', '1 min', '0 min']],
  ['bytes', 2 ** 20, ['1 MiB', '0.5 MiB', '0 MiB']],
] as const)('an axis of %s up to %d has round labels in one unit', (quantity, peak, labels) => {
  expect(valueAxis(quantity, peak).labels).toEqual(labels)
})

it('a line breaks where a node was away', () => {
  const area = { width: 100, height: 10, fromMs: 0, toMs: 100, max: 10 }
  const points = [0, 10, 20, 80, 90].map((atMs) => ({ atMs, value: atMs === 20 ? undefined : 5 }))
  expect(pathOf(points, area, 15)).toBe('M0.0 5.0m-1 0h2L10.0 5.0M80.0 5.0m-1 0h2L90.0 5.0')
})
