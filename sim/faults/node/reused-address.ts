/**
 * A node is down, and a node of another cluster with the same cluster name takes its address. Members still dial that
 * address. The two clusters must not exchange anything, even if both nodes have the same name too.
 */

import { anyOf } from '../family/draw.ts'
import type { FaultAt, FaultFamily } from '../family/fault-family.ts'
import { A_FLAG, A_NODE } from '../family/fields.ts'

export interface ReusedAddressFault extends FaultAt<'reusedAddress'> {
  /** The node of the other cluster has the same node name. */
  readonly hasSameName: boolean
}

/** The key that the node of the other cluster writes. */
export const FOREIGN_KEY = 'foreign'
/** A node without seeds serves within this time, ms. */
const SERVES_WITHIN_MS = 1_500
/** The other cluster has run for this long when it takes the address, so the members know that it is older. */
const TAKEOVER_MS = 2 * SERVES_WITHIN_MS

export const reusedAddress: FaultFamily<ReusedAddressFault> = {
  kind: 'reusedAddress',
  text: 'a node of another cluster takes the address of a stopped node',
  off: 'a node without data would join the other cluster if only that seed answers: see the scenario reused-address',
  fields: { node: A_NODE, hasSameName: A_FLAG },
  draw: (rng, { names }) => ({ node: anyOf(rng, names), hasSameName: rng() < 0.5, forMs: 10_000 }),
  words: ({ node, hasSameName }) =>
    `${node} stops, and ${hasSameName ? `a ${node}` : 'a node'} of another cluster takes its address`,
  strike({ node: name, hasSameName }, stage) {
    const first = stage.node(name)
    const foreign = stage.addForeigner(first, hasSameName)
    foreign.start()
    stage.world.schedule(SERVES_WITHIN_MS, () => {
      const changes = [{ kind: 'put', key: FOREIGN_KEY, value: Buffer.from(name) } as const]
      foreign.host?.write(changes, () => undefined)
    })
    let phase: 'apart' | 'taken' | 'ended' = 'apart'
    stage.world.schedule(TAKEOVER_MS, () => {
      if (phase === 'ended') return
      phase = 'taken'
      first.crash('none', false)
      first.isKeptDown = true
      foreign.crash('none', false)
      foreign.address = first.address
      foreign.start()
    })
    return () => {
      const isTaken = phase === 'taken'
      phase = 'ended'
      foreign.crash('none', false)
      if (!isTaken) return
      stage.network.kill(name, false)
      first.isKeptDown = false
      first.start()
    }
  },
}
