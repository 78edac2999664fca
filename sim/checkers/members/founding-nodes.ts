/**
 * Part of I19: a node that joins ends that without a copy only if it has met a majority of the machines behind its
 * seeds. The machines are counted by their addresses in the simulated network, not by what the node believes.
 */

import type { Effect, Input } from '../../../src/core/protocol/step.ts'
import type { Replica } from '../../../src/core/replica.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import { SEED_NAME } from '../../network/seed-name.ts'

export class FoundingNodes {
  readonly #machines: () => readonly SimNode[]
  /** Joining process without a copy → the addresses of the nodes that it has met, including its own. */
  readonly #met = new WeakMap<Replica, Set<string>>()

  constructor(machines: () => readonly SimNode[]) {
    this.#machines = machines
  }

  started({ address }: SimNode, replica: Replica): void {
    if (replica.isJoining && !replica.options.startAlone) this.#met.set(replica, new Set([address]))
  }

  /** Returns the finding if this step breaks the rule. */
  check(node: SimNode, replica: Replica, input: Input, effects: readonly Effect[]): string | undefined {
    const met = this.#met.get(replica)
    if (met === undefined) return undefined
    const address = this.#addressMetIn(input)
    if (address !== undefined) met.add(address)
    const hasCopy = effects.some((effect) => 'record' in effect && effect.record.kind === 'commit')
    if (hasCopy || !replica.isJoining) this.#met.delete(replica)
    if (hasCopy || replica.isJoining) return undefined
    const seeds = node.seedAddresses
    const count = seeds.filter((seed) => met.has(seed)).length
    if (2 * count > seeds.length) return undefined
    return `${node.name} founds a cluster, although it has met only ${count} of its ${seeds.length} seeds`
  }

  #addressMetIn(input: Input): string | undefined {
    if (input.kind === 'linkUp') return input.heartbeat.address
    if (input.kind !== 'seedDialled' || input.outcome.kind !== 'reached') return undefined
    const { name } = input.outcome
    return input.address === SEED_NAME ? this.#machines().find((one) => one.name === name)?.address : input.address
  }
}
