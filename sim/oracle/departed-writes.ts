/** The writes of forgotten runs that the remaining members had when the cluster began to forget these runs. */

import type { Member } from '../../src/core/membership/member-table.ts'
import { nameOf, type OriginId } from '../../src/core/model/origin.ts'
import type { Replica } from '../../src/core/replica.ts'
import type { SimNode } from '../cluster/sim-node.ts'

interface Holder {
  readonly node: SimNode
  readonly run: OriginId
  /** The time up to which it had the writes on disk. */
  readonly time: number
}

export class DepartedWrites {
  readonly #holders = new Map<OriginId, readonly Holder[]>()
  /** Forgotten run → the replicas in which it was a member at that moment → the names of all their members then. */
  readonly #witnesses = new Map<OriginId, WeakMap<Replica, ReadonlySet<string>>>()

  /** `by` has just forgotten the run. Only the first call for each run counts. */
  forgotten(run: OriginId, by: SimNode, nodes: readonly SimNode[]): void {
    if (this.#holders.has(run)) return
    const holders: Holder[] = []
    const witnesses = new WeakMap<Replica, ReadonlySet<string>>()
    for (const node of nodes) {
      const replica = node.host?.replica
      if (replica === undefined || (node !== by && !replica.members.isCurrent(run))) continue
      witnesses.set(replica, new Set([...replica.members.values()].map(({ name }) => name)))
      holders.push({ node, run: replica.origin, time: replica.pendingRecords.coverage.latestWrites.get(run) })
    }
    this.#holders.set(run, holders)
    this.#witnesses.set(run, witnesses)
  }

  /** The members of the replica that still run with the write. Empty unless it knew the author as a member. */
  holdersAt(replica: Replica, origin: OriginId, time: number): readonly Member[] {
    if (this.#witnesses.get(origin)?.has(replica) !== true) return []
    return (this.#holders.get(origin) ?? []).flatMap((holder) => {
      const isRunning = holder.node.isServing && holder.node.host?.replica.origin === holder.run
      const member = replica.members.get(nameOf(holder.run))
      return isRunning && holder.time >= time && member?.heartbeat.origin === holder.run ? [member] : []
    })
  }

  /** Whether the replica had a member of this name when the cluster began to forget the run. */
  hadMember(replica: Replica, origin: OriginId, name: string): boolean {
    return this.#witnesses.get(origin)?.get(replica)?.has(name) === true
  }
}
