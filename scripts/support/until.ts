/** Waits for a condition, with a time limit. */

import { until as poll } from '../../src/platform/poll.ts'

/** Returns the time until the condition holds, ms. Throws after `limitMs`. */
export async function until(what: string, limitMs: number, holds: () => Promise<boolean> | boolean): Promise<number> {
  const tookMs = await poll(limitMs, holds)
  if (tookMs === undefined) throw new Error(`not within ${limitMs / 1_000} s: ${what}`)
  return tookMs
}
