/** The rule `giveWay`: how long others wait for an exchange whose link is down. */

import { expect, it } from 'vitest'
import { ExchangeProgress } from '../../../src/core/reconcile/exchange-progress.ts'

const TIMEOUTS = { exchangeTimeoutMs: 3_000, exchangeRetriesMax: 3, snapshotTimeoutMs: 60_000 }

it.each([5_000, 30_000])('waits as long as the exchange has worked, even if the wait begins at %i ms', (sinceMs) => {
  const progress = new ExchangeProgress(TIMEOUTS, 0)
  progress.advance(4_000)
  progress.suspend()
  let nowMs = sinceMs
  while (!progress.contest(nowMs)) nowMs += 100
  expect(nowMs - sinceMs).toBe(4_000)
})
