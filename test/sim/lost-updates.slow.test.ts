/** The nodes together report nearly all true lost updates, and a report without a mark is never false. */

import { expect, it } from 'vitest'
import { detectionIn, SHOP_SITUATIONS, SITUATIONS } from '../../scripts/bench/history/detection.ts'

it('finds at least 95 % of the lost updates in a small sample, and invents none', () => {
  const plans = Object.values(SITUATIONS).flatMap((planOf) => [1, 2].map(planOf))
  const { lost, found, falseCertain } = detectionIn(plans)
  expect(lost).toBeGreaterThan(100)
  expect(found / lost).toBeGreaterThan(0.95)
  expect(falseCertain).toBe(0)
})

it('a hub alone finds most updates that are lost between its dial-only shops', () => {
  const { lost, found, falseCertain } = detectionIn(Object.values(SHOP_SITUATIONS).map((planOf) => planOf(1)))
  expect(found / lost).toBeGreaterThan(0.5)
  expect(falseCertain).toBe(0)
})
