/** Describes the long transfers by which a node is catching up. */

import type { CatchUpReport, StatusReport } from '../core/protocol/report.ts'
import { count, duration, size } from './words.ts'

const TRANSFERS_SHOWN = 3

/** `from shop1: 1.2 MiB of about 4.0 MiB (30 %) in 20 s`; `undefined` if there is no such transfer. */
export function catchUpWords({ catchUps = [] }: StatusReport): string | undefined {
  const shown = catchUps.slice(0, TRANSFERS_SHOWN).map((report) => `from ${report.from}: ${progressWords(report)}`)
  const moreCount = catchUps.length - shown.length
  if (moreCount > 0) shown.push(`${count(moreCount, 'more transfer')}, which --json lists`)
  return shown.join('; ') || undefined
}

function progressWords({ state, receivedBytes, expectedBytes, elapsedMs }: CatchUpReport): string {
  if (state === 'waiting') return 'waits for its turn'
  const percent = expectedBytes && Math.min(99, Math.floor((100 * receivedBytes) / expectedBytes))
  const total = expectedBytes === undefined ? '' : ` of about ${size(expectedBytes)} (${percent} %)`
  const interruption = state === 'interrupted' ? ', to be continued when the link returns' : ''
  return `${size(receivedBytes)}${total} in ${duration(elapsedMs)}${interruption}`
}
