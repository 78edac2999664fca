/**
 * Part of I30, the rule `sweep`: once the nodes have converged, they remove every marker that deleted or expired a
 * value, and thus no entry is hidden any more.
 */

import { isSpared } from '../../../src/core/model/collection.ts'
import type { Entry } from '../../../src/core/model/entry.ts'
import { HLC_PER_MS, unixMsFromHlc } from '../../../src/core/model/hybrid-clock.ts'
import type { Replica } from '../../../src/core/replica.ts'
import { hides } from '../../../src/core/values/markers.ts'
import { timeOf } from '../../../src/core/values/upkeep/sweep.ts'
import type { Value } from '../../../src/core/values/value.ts'
import { type Scene, serving } from '../../oracle/checker.ts'
import { isFarAhead } from '../../oracle/clock-refusals.ts'
import { freshIndex } from '../../oracle/fresh-index.ts'

/** Describes a marker of this value that has yet to be removed, if any. */
export function remainingMarker(scene: Scene, key: string): string | undefined {
  for (const { node, replica } of serving(scene.nodes)) {
    const value = freshIndex(replica, key, node.readMs())
    if (value.markers.hidingId === '' && value.markers.deletedAt === 0) continue
    if (hidesSparedEntries(replica, value)) continue
    if (scene.ledger.exemptions.grant('markerAheadOfClocks', isStampedAhead(scene, value))) return undefined
    return `${node.name} still has a marker that has deleted or ended ${key}`
  }
  return undefined
}

/** The rule `patience`: the marker stays with the hidden entries that a member may have had when it timed out. */
function hidesSparedEntries({ garbage, store, options }: Replica, { prefix, markers }: Value): boolean {
  const slack = options.backlogSlackMs * HLC_PER_MS
  const patience = { floor: 0, cuts: garbage.cuts.patience.cuts, slack }
  const isHidden = (entry: Entry): boolean =>
    entry.key.startsWith(prefix) && entry.kind === 'live' && hides(markers, entry)
  return store.all().some((entry) => isHidden(entry) && isSpared(patience, timeOf(markers), store.heldSince(entry.key)))
}

/** A marker waits until the stable time has passed all writes of its value, including the hidden ones. */
function isStampedAhead(scene: Scene, { prefix, markers, version }: Value): boolean {
  const { ledger, wasAnyClockFarAhead } = scene
  if (!wasAnyClockFarAhead) return false
  const writes = [...ledger.keys].filter((key) => key.startsWith(prefix)).flatMap((key) => ledger.writesOf(key))
  const times = [markers.end.at, version?.time ?? 0, ...[...markers.entries, ...writes].map(({ time }) => time)]
  return times.some((time) => isFarAhead(scene, unixMsFromHlc(time)))
}
