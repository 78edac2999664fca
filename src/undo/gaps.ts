/** What the gaps of the history mean for a revert. */

import type { GapCause, GapReport } from '../core/history/gap-report.ts'
import { overlaps } from '../core/history/manifest.ts'
import type { Selection } from './selection.ts'

const SKIPS: readonly GapCause[] = ['memory', 'disk', 'batch', 'outdatedMember']

/** Whether writes of the period are known to have no revision, rather than only suspected. */
export function lacksRevisions({ prefixes, gaps }: GapReport, { fromMs, toMs }: Selection): boolean {
  if (prefixes.length === 0) return true
  return gaps.some((gap) => (SKIPS.includes(gap.cause) || gap.cause === 'dropped') && overlaps(gap, fromMs, toMs))
}

/**
 * Whether the node may have a write of the key from `atMs` on, but no revision of it. An erasure does not count: its gap
 * covers all keys of a configured prefix, and the node itself refuses to revert a counter that was set again.
 */
export function mayMissLaterChanges({ gaps }: GapReport, key: string, atMs: number): boolean {
  const later = gaps.filter(({ prefix, toMs }) => toMs >= atMs && key.startsWith(prefix))
  return later.some(({ cause }) => SKIPS.includes(cause) || cause === 'unrecorded')
}
