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
  /** Forgotten run → the replicas in which it was a member at that moment → the runs of all their members then. */
  readonly #witnesses = new Map<OriginId, WeakMap<Replica, readonly OriginId[]>>()
  /** Forgotten run → the nodes that have forgotten it. */
  readonly #forgottenBy = new Map<OriginId, Set<SimNode>>()

  /** `by` has just forgotten the run. The first call for a run determines who has its writes. */
  forgotten(run: OriginId, by: SimNode, nodes: readonly SimNode[]): void {
    this.#forgottenBy.getOrInsertComputed(run, () => new Set()).add(by)
    if (this.#holders.has(run)) return
    const holders: Holder[] = []
    const witnesses = new WeakMap<Replica, readonly OriginId[]>()
    for (const node of nodes) {
      const replica = node.host?.replica
      if (replica === undefined || (node !== by && !replica.members.isCurrent(run))) continue
      const memberRuns = Array.from(replica.members.values(), ({ heartbeat }) => heartbeat.origin)
      witnesses.set(replica, memberRuns)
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

  /**
   * Whether the replica had this member when the cluster began to forget `origin`. An earlier run of its name counts too,
   * unless the node has since forgotten that run.
   */
  hadMember(node: SimNode, replica: Replica, origin: OriginId, { name, heartbeat }: Member): boolean {
    const memberRuns = this.#witnesses.get(origin)?.get(replica) ?? []
    const earlier = memberRuns.find((run) => nameOf(run) === name)
    if (earlier === undefined) return false
    return earlier === heartbeat.origin || this.#forgottenBy.get(earlier)?.has(node) !== true
  }
}
