/** Polls a condition until it is true or a timeout expires, in real time even under the fake timers of a test. */

import { realMonoMs, sleep } from './real-timers.ts'

const POLL_MS = 20

/** Waits until `condition` returns true. Resolves with the elapsed time in ms, or with `undefined` after `limitMs`. */
export async function until(limitMs: number, condition: () => boolean | Promise<boolean>): Promise<number | undefined> {
  const begin = realMonoMs()
  while (true) {
    const isMet = await condition()
    const tookMs = realMonoMs() - begin
    if (isMet) return tookMs
    if (tookMs >= limitMs) return undefined
    await sleep(POLL_MS)
  }
}
