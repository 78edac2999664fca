/**
 * Part of I30, the rule `sweep`: once the nodes have converged, they remove every marker that deleted or expired a
 * value, and thus no entry is hidden any more.
 */

import { unixMsFromHlc } from '../../../src/core/model/hybrid-clock.ts'
import type { Value } from '../../../src/core/values/value.ts'
import { type Scene, serving } from '../../oracle/checker.ts'
import { isFarAhead } from '../../oracle/clock-refusals.ts'
import { freshIndex } from '../../oracle/fresh-index.ts'

/** Describes a marker of this value that has yet to be removed, if any. */
export function remainingMarker(scene: Scene, key: string): string | undefined {
  for (const { node, replica } of serving(scene.nodes)) {
    const value = freshIndex(replica, key, node.readMs())
    if (value.markers.hidingId === '' && value.markers.deletedAt === 0) continue
    if (scene.ledger.exemptions.grant('markerAheadOfClocks', isStampedAhead(scene, value))) return undefined
    return `${node.name} still has a marker that has deleted or ended ${key}`
  }
  return undefined
}

/** A marker waits until the stable time has passed all writes of its value, including the hidden ones. */
function isStampedAhead(scene: Scene, { prefix, markers, version }: Value): boolean {
  const { ledger, wasAnyClockFarAhead } = scene
  if (!wasAnyClockFarAhead) return false
  const writes = [...ledger.keys].filter((key) => key.startsWith(prefix)).flatMap((key) => ledger.writesOf(key))
  const times = [markers.end.at, version?.time ?? 0, ...[...markers.entries, ...writes].map(({ time }) => time)]
  return times.some((time) => isFarAhead(scene, unixMsFromHlc(time)))
}
