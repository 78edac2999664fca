/**
 * Part of I30, the rule `last`: a node removes the last shard of a deleted counter only when no member still has a count
 * that its reset cancels. Such a member could receive that removal first, and show the count again.
 */

import { isSameWrite, REMOVED, type WrittenEntry } from '../../../src/core/model/entry.ts'
import { elementOf, isHiddenKey, isMarkerKey, isShardKey, ownerOf } from '../../../src/core/model/hidden-key.ts'
import { birthOf } from '../../../src/core/model/origin.ts'
import type { Effect } from '../../../src/core/protocol/step.ts'
import type { Replica } from '../../../src/core/replica.ts'
import { readCounter } from '../../../src/core/values/counter.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import { type Scene, serving } from '../../oracle/checker.ts'
import { freshIndex } from '../../oracle/fresh-index.ts'

/** Describes a removal among these effects of the upkeep that has come too early, if any. */
export function earlyLastRemoval(scene: Scene, author: SimNode, effects: readonly Effect[]): string | undefined {
  const own = author.host?.replica
  // The rule `backlog` does not wait for members.
  if (own === undefined || scene.plan.memory !== undefined) return undefined
  for (const removal of shardRemovalsIn(effects, own)) {
    const key = ownerOf(removal.key)
    const element = elementOf(removal.key)
    // An expiry removes shards too, at different moments on different nodes.
    if (scene.valueLedger.ending.has(key) || freshIndex(own, key, 1).element(element).shards.length > 0) continue
    for (const { node, replica } of serving(scene.nodes)) {
      const hadReset = own.members.isCurrent(replica.origin) && hasHeldSinceWrite(replica, removal)
      if (!hadReset) continue
      const { shards, isThere } = readCounter(freshIndex(replica, key, 1).element(element))
      const cancelled = shards.find((one) => one.key !== removal.key && one.shard.at > 0)
      if (isThere || cancelled === undefined || !isRemovedAt(own, replica, cancelled.key)) continue
      return `${author.name} removes the reset of ${key}${element}, but ${node.name} still has the count of ${cancelled.run}`
    }
  }
  return undefined
}

function shardRemovalsIn(effects: readonly Effect[], { origin }: Replica): readonly WrittenEntry[] {
  const written = effects.flatMap((one) =>
    one.kind === 'append' && one.record.kind === 'write' ? one.record.entries : [],
  )
  const ofShards = written.filter(({ key }) => isHiddenKey(key) && isShardKey(key) && !isMarkerKey(key))
  return ofShards.filter((entry) => entry.origin === origin && isRemoval(entry))
}

function isRemoval({ kind, expiresAt }: WrittenEntry): boolean {
  return kind === 'tombstone' || expiresAt === REMOVED
}

/** Whether the replica has the removed shard, and has run since it was written. A later run may have an older disk. */
function hasHeldSinceWrite({ store, origin }: Replica, removal: WrittenEntry): boolean {
  const held = store.held(removal.key)
  return held !== undefined && !isRemoval(held) && birthOf(origin) < held.time
}

/** Whether `own` has a removal of the shard at this key that `other` lacks. */
function isRemovedAt(own: Replica, other: Replica, key: string): boolean {
  const stored = own.store.stored(key)
  return stored !== undefined && isRemoval(stored) && !isSameWrite(other.store.stored(key), stored)
}
