/** Polls a condition until it is true or a timeout expires. */

import { setTimeout as sleep } from 'node:timers/promises'

const POLL_MS = 20

/** Waits until `condition` returns true. Resolves with the elapsed time in ms, or with `undefined` after `limitMs`. */
export async function until(limitMs: number, holds: () => boolean | Promise<boolean>): Promise<number | undefined> {
  const begin = performance.now()
  while (true) {
    const isSo = await holds()
    const tookMs = performance.now() - begin
    if (isSo) return tookMs
    if (tookMs >= limitMs) return undefined
    await sleep(POLL_MS)
  }
}
