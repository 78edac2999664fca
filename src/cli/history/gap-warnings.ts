/** Words the gaps of the history that concern a selection. */

import type { GapCause, GapReport, NodeGap } from '../../core/history/gap-report.ts'
import { joinGaps, overlaps } from '../../core/history/manifest.ts'
import { prefixWords } from '../../diagnosis/key-history.ts'
import { moment, namesOrCount } from '../../diagnosis/words.ts'
import type { Selection } from '../../undo/selection.ts'

export const HISTORY_HINTS = {
  ERR_NOT_ALLOWED: 'reading the history needs the right to read the prefix, and erasing it needs the right admin',
  ERR_PROTOCOL: 'use the same version of hearsay for the nodes and this command',
} as const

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

function sentenceOf(gaps: readonly NodeGap[], fromMs: number, toMs: number): string {
  const all = gaps.reduce(joinGaps)
  const nodes = namesOrCount([...new Set(gaps.map(({ node }) => node))].sort())
  const period = `between ${moment(Math.max(all.fromMs, fromMs))} and ${moment(Math.min(all.toMs, toMs))}`
  // A later version may know further causes.
  return `the history may be incomplete ${period}: ${CAUSES[all.cause]?.(nodes) ?? all.cause}`
}
