/** The time in the cluster. Expiries depend on it, and the clock of a browser may be wrong by hours. */

import { HearsayError } from '../../core/errors.ts'
import { pageUrl } from './server-call.ts'
import { isOld, usePolled } from './use-polled.ts'

const EVERY_MS = 60_000
/** The header `Date` has whole seconds, so a smaller difference says nothing about the clocks. */
const TOLERANCE_MS = 2_000

/** Roughly how far the server's clock is ahead of the browser's, ms; `undefined` until the server has been asked. */
export function useServerAheadMs(): number | undefined {
  const polled = usePolled(readAheadMs, { everyMs: EVERY_MS, question: [] })
  return polled.answer ?? (isOld(polled) ? 0 : undefined)
}

async function readAheadMs(): Promise<number> {
  const request = { method: 'HEAD', headers: { accept: 'text/html' }, cache: 'no-store' } as const
  const response = await fetch(pageUrl(), request).catch(() => undefined)
  const aheadMs = Date.parse(response?.headers.get('date') ?? '') - Date.now()
  if (Number.isNaN(aheadMs)) throw new HearsayError('ERR_UNREACHABLE', 'the server has not told its time')
  return Math.abs(aheadMs) < TOLERANCE_MS ? 0 : aheadMs
}
