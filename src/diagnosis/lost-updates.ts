/** Combines the lost updates that several nodes have detected. */

import { type ConflictReport, type EventReport, lostVersionOf } from '../core/protocol/report.ts'

/** Each lost write once, the latest first. A certain report replaces a probable one. */
export function latestConflicts(found: readonly ConflictReport[], limit: number): readonly ConflictReport[] {
  const byLost = new Map<string, ConflictReport>()
  for (const one of found) {
    const id = JSON.stringify([one.key, one.field, one.lost.time, one.lost.origin])
    const known = byLost.get(id)
    if (known === undefined || (known.isProbable === true && one.isProbable !== true)) byLost.set(id, one)
  }
  return [...byLost.values()].sort((a, b) => b.kept.time - a.kept.time).slice(0, limit)
}

/** Those of `found` that an event counts. */
export function lostUpdatesOf(
  { lostVersions = [] }: Pick<EventReport, 'lostVersions'>,
  found: readonly ConflictReport[],
): readonly ConflictReport[] {
  return found.filter((one) => lostVersions.includes(lostVersionOf(one)))
}
