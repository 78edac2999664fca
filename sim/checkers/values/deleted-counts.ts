/**
 * Part of I30: the documented exception to the rule `recount`. If a run keeps adding to a shard that a delete marker
 * hides, the deleting node must reset the deleted part of the count. That part may remain only if the node could not do
 * so: it lost its disk, it has not been in contact with the run yet, it still considers its clock to be wrong, or a node
 * that was short of memory removed the hidden shard before the new one arrived.
 */

import { type Entry, isRemoval, valueVersionOf } from '../../../src/core/model/entry.ts'
import { runOf, shardPrefixOf } from '../../../src/core/model/hidden-key.ts'
import { lettersOf, nameOf } from '../../../src/core/model/origin.ts'
import { type CounterShard, decodeShard } from '../../../src/core/values/counter-shard.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import type { Scene } from '../../oracle/checker.ts'
import type { Ledger } from '../../oracle/ledger.ts'
import { isSeen, type MadeOperation, suffixSumsByRun } from '../../oracle/value-ledger.ts'

type ShardWrite = Entry & { readonly shard: CounterShard }

export class DeletedCounts {
  readonly #scene: Scene
  /** The deletes whose nodes have lost their disks since. */
  readonly #orphaned = new Set<MadeOperation>()

  constructor(scene: Scene) {
    this.#scene = scene
  }

  diskReplaced({ name }: SimNode): void {
    const { valueLedger } = this.#scene
    for (const key of valueLedger.keys)
      for (const one of valueLedger.of(key, '')) if (nameOf(one.version.origin) === name) this.#orphaned.add(one)
  }

  /**
   * The amounts by which an element may be too high at these nodes. Other resets may have removed the earliest
   * additions of each run.
   */
  mayStay(key: string, element: string, among: readonly SimNode[]): ReadonlySet<number> {
    const { valueLedger } = this.#scene
    const deletes = valueLedger.of(key, '').filter(({ marker }) => marker !== undefined)
    const isMissed = (addition: MadeOperation): boolean => deletes.some((one) => this.#isMissed(one, addition, among))
    const sums = new Set(
      suffixSumsByRun(valueLedger.of(key, element).filter((one) => one.how === 'add' && isMissed(one))),
    )
    sums.delete(0)
    return sums
  }

  /** Whether the hidden predecessor of this shard was removed, and a node was short of memory before it got the shard. */
  #isGivenUpBefore(deletion: MadeOperation, shard: ShardWrite): boolean {
    const { ledger } = this.#scene
    const isSweep = (write: Entry): boolean => isRemoval(write) && isSeen(deletion.seen, valueVersionOf(write))
    return (
      ledger.writesOf(shard.key).some(isSweep) && ledger.isGivenUpBefore({ ...deletion.version, key: shard.key }, shard)
    )
  }

  /** Whether the delete has seen the addition, a later shard still contains it, and the deleting node could not reset it. */
  #isMissed(deletion: MadeOperation, addition: MadeOperation, among: readonly SimNode[]): boolean {
    if (!isSeen(deletion.seen, addition.version)) return false
    const { ledger } = this.#scene
    const node = nameOf(deletion.version.origin)
    const later = continuedShards(ledger, deletion, addition)
    const deleter = among.find(({ name }) => name === node)
    const clockState = deleter?.host?.replica.clockSkewDetector.state ?? 'ok'
    const mustWait = deleter === undefined || (ledger.circumstances.wasWrongClockBelieved() && clockState !== 'ok')
    if (this.#orphaned.has(deletion) || mustWait) return later.length > 0
    return later.some((one) => this.#isGivenUpBefore(deletion, one))
  }
}

/** The shards that still contain an addition, and that the delete marker does not hide because it has not seen them. */
export function continuedShards(
  ledger: Ledger,
  deletion: MadeOperation,
  addition: MadeOperation,
): readonly ShardWrite[] {
  const run = lettersOf(addition.version.origin)
  const { writes, at, isNamed } = countOf(ledger, addition)
  return writes
    .filter((one) => !isSeen(deletion.seen, one))
    .filter((one) => (runOf(one.key) === run ? one.shard.since <= at : isCompaction(one) && isNamed(one)))
}

/** The shards whose reset context cancels an addition. */
export function resetShards(ledger: Ledger, addition: MadeOperation): readonly ShardWrite[] {
  const { writes, isNamed } = countOf(ledger, addition)
  return writes.filter((one) => isNamed(one) && !isCompaction(one))
}

interface Count {
  /** All shards that nodes have written for the element of an addition. */
  readonly writes: readonly ShardWrite[]
  /** The position of the addition in the count of its run. */
  readonly at: number
  /** Whether the shard's causal context includes the addition. */
  isNamed(write: ShardWrite): boolean
}

function countOf(ledger: Ledger, { key, element, version }: MadeOperation): Count {
  const prefix = shardPrefixOf(key, element)
  const writes = [...ledger.keys]
    .filter((place) => place.startsWith(prefix))
    .flatMap((place) => ledger.writesOf(place))
    .flatMap((one) => (one.kind === 'live' && !one.renews ? [{ ...one, shard: decodeShard(one.value) }] : []))
  const run = lettersOf(version.origin)
  const at = writes.findLast((one) => runOf(one.key) === run && one.time <= version.time)?.shard.at ?? 0
  return { writes, at, isNamed: ({ shard }) => (shard.context?.seen.get(run)?.at ?? 0) >= at }
}

function isCompaction({ shard }: ShardWrite): boolean {
  return (shard.context?.compactedAt ?? 0) > 0
}
