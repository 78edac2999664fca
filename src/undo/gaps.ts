/** Asks a node where its history is incomplete, and what that means for a revert. */

import type { Client } from '../client/client.ts'
import { HearsayError } from '../core/errors.ts'
import type { GapCause, GapReport } from '../core/history/gap-report.ts'
import { decodeJson, overlaps } from '../core/history/manifest.ts'
import { namedPartOf } from '../core/history/revision.ts'
import { GAP_REPORTS } from '../core/model/history-key.ts'
import type { Selection } from './selection.ts'

const SKIPS: readonly GapCause[] = ['memory', 'disk', 'batch', 'outdatedMember']

export async function readGapReport(client: Client<Uint8Array>, prefix: string): Promise<GapReport> {
  const [entry] = await client.scan({ prefix: GAP_REPORTS + namedPartOf(prefix) }).toArray()
  if (entry === undefined)
    throw new HearsayError('ERR_PROTOCOL', 'the node has sent no report on the gaps of its history')
  return decodeJson(entry.value)
}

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
