/** Asks a node where its history is incomplete, and words the gaps that concern a selection. */

import type { Client } from '../../client/client.ts'
import { HearsayError } from '../../core/errors.ts'
import type { GapCause, GapReport, NodeGap } from '../../core/history/gap-report.ts'
import { decodeJson, joinGaps, overlaps } from '../../core/history/manifest.ts'
import { namedPartOf } from '../../core/history/revision.ts'
import { GAP_REPORTS } from '../../core/model/history-key.ts'
import { prefixWords } from '../../diagnosis/key-history.ts'
import { moment, namesOrCount } from '../../diagnosis/words.ts'
import type { Selection } from './selection.ts'

export const HISTORY_HINTS = {
  ERR_NOT_ALLOWED: 'reading the history needs the right to read all keys, and erasing it needs the right admin',
  ERR_PROTOCOL: 'use the same version of hearsay for the nodes and this command',
} as const

const SKIPS: readonly GapCause[] = ['memory', 'disk', 'batch', 'outdatedMember']

const CAUSES: Readonly<Record<GapCause, (nodes: string) => string>> = {
  unrecorded: (nodes) => `${nodes} accepted writes, but no history of these keys is kept for that time`,
  expired: () => 'its revisions have expired',
  unreceived: (nodes) => `this node has not received the latest writes of ${nodes}`,
  memory: (nodes) => `${nodes} had no memory to record some writes`,
  disk: (nodes) => `the disk of ${nodes} was full`,
  batch: (nodes) => `a batch at ${nodes} was too large to record in full`,
  outdatedMember: (nodes) => `${nodes} recorded nothing while a member had an older version`,
  dropped: () => 'the oldest revisions were dropped to save memory',
  erased: () => 'revisions were erased',
  various: () => 'it has too many gaps to list',
}

export async function readGapReport(client: Client<Uint8Array>, prefix: string): Promise<GapReport> {
  const [entry] = await client.scan({ prefix: GAP_REPORTS + namedPartOf(prefix) }).toArray()
  if (entry === undefined)
    throw new HearsayError('ERR_PROTOCOL', 'this node has an older version, which keeps no history')
  return decodeJson(entry.value)
}

/** One sentence for each cause. Without `--since`, the period is the time for which the node keeps revisions. */
export function gapWarnings(report: GapReport, prefix: string, selection: Selection): readonly string[] {
  const { nowMs, keepMs, prefixes } = report
  if (prefixes.length === 0)
    return [
      `no history is kept for ${prefix === '' ? 'any key' : prefixWords([prefix])}: see the option historyPrefixes`,
    ]
  const keptFromMs = Math.min(selection.toMs, nowMs - keepMs + 1)
  const fromMs = Number.isFinite(selection.fromMs) ? selection.fromMs : keptFromMs
  const gaps = report.gaps.filter((gap) => overlaps(gap, fromMs, selection.toMs))
  const causes = new Set(gaps.map(({ cause }) => cause))
  const warnings = Array.from(causes, (cause) =>
    sentenceOf(
      gaps.filter((gap) => gap.cause === cause),
      fromMs,
      selection.toMs,
    ),
  )
  const isPartial = prefix !== '' && !prefixes.some((one) => prefix.startsWith(one))
  return isPartial ? [`the history is incomplete: it covers only ${prefixWords(prefixes)}`, ...warnings] : warnings
}

/** Whether writes of the period are known to have no revision, rather than only suspected. */
export function lacksRevisions({ prefixes, gaps }: GapReport, { fromMs, toMs }: Selection): boolean {
  if (prefixes.length === 0) return true
  return gaps.some((gap) => (SKIPS.includes(gap.cause) || gap.cause === 'dropped') && overlaps(gap, fromMs, toMs))
}

/** Whether the node may have a write of the key from `atMs` on, but no revision of it. */
export function mayMissLaterChanges({ gaps }: GapReport, key: string, atMs: number): boolean {
  const later = gaps.filter(({ prefix, toMs }) => toMs >= atMs && key.startsWith(prefix))
  return later.some(({ cause }) => SKIPS.includes(cause) || cause === 'unrecorded' || cause === 'erased')
}

function sentenceOf(gaps: readonly NodeGap[], fromMs: number, toMs: number): string {
  const all = gaps.reduce(joinGaps)
  const nodes = namesOrCount([...new Set(gaps.map(({ node }) => node))].sort())
  const period = `between ${moment(Math.max(all.fromMs, fromMs))} and ${moment(Math.min(all.toMs, toMs))}`
  // A later version may know further causes.
  return `the history may be incomplete ${period}: ${CAUSES[all.cause]?.(nodes) ?? all.cause}`
}
