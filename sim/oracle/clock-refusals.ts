/** When a node may still answer `ERR_CLOCK_SKEW` after the last fault. */

import { unixMsFromHlc } from '../../src/core/model/hybrid-clock.ts'
import { REPLICA_DEFAULTS } from '../../src/core/replica-options.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import { SIM_EPOCH_MS } from '../time/world.ts'
import type { Scene } from './checker.ts'

/** A clock within this distance of true time counts as correct. */
export const RIGHT_MS = 10_000
/** Within this time all nodes notice that a clock was corrected. */
const HEARD_MS = 15_000

/** Whether some clock is wrong, or was corrected so recently that a node may not know it yet. */
export function isAnyClockInDoubt({ nodes, world }: Scene): boolean {
  return nodes.some(({ clock }) => Math.abs(clock.offMs) > RIGHT_MS || world.nowMs - clock.changedMs < HEARD_MS)
}

/** Whether a correct clock may be unable to follow this time. */
export function isFarAhead({ world }: Scene, unixMs: number): boolean {
  return unixMs - SIM_EPOCH_MS - world.nowMs > REPLICA_DEFAULTS.maxClockSkewMs - RIGHT_MS
}

/** Once all clocks are correct, one that was far ahead affects only the nodes and keys that still have its timestamps. */
export function mayRefuseKey(scene: Scene, node: SimNode, key: string): boolean {
  if (!scene.wasAnyClockFarAhead) return false
  const writtenMs = unixMsFromHlc(node.host?.replica.store.heldWithoutValue(key)?.time ?? 0)
  return isAnyClockInDoubt(scene) || isFarAhead(scene, Math.max(node.readMs(), writtenMs))
}
