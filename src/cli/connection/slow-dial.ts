/** Lets a command outwait a slow name server or a long round trip, before the timeouts of its calls begin. */

import { partsOf } from '../../client/client-parts.ts'
import { HearsayError } from '../../core/errors.ts'

/** Only an open link is noticed immediately. */
const CHECK_MS = 20

/**
 * Resolves once a client with `failFast` has connected, has failed at every address, or was closed, or once `stop` aborts.
 * Rejects with `ERR_UNREACHABLE` if its dials make no progress for `timeoutMs`.
 */
export async function awaitDial(client: object, timeoutMs: number, stop?: AbortSignal): Promise<void> {
  const { link, clock, timers } = partsOf(client)
  let progressMs = clock.monoMs()
  while (link.status === 'connecting' && link.refusal === undefined) {
    if (stop?.aborted === true) return
    progressMs = Math.max(progressMs, link.dialProgressMs)
    if (clock.monoMs() - progressMs >= timeoutMs)
      throw new HearsayError(link.lastCode, `no node answered within ${timeoutMs} ms: ${link.lastReason}`)
    await new Promise<void>((resolve) => {
      const changed = (): void => {
        cancelCheck()
        link.observers.delete(observer)
        resolve()
      }
      const observer = { changed, isIdle: () => false }
      const cancelCheck = timers.after(CHECK_MS, changed)
      link.observers.add(observer)
    })
  }
}
