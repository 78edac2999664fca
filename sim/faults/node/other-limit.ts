/** An operator restarts a node with another memory limit, which may be a mistake. */

import { anyOf, between } from '../family/draw.ts'
import type { FaultAt, FaultFamily } from '../family/fault-family.ts'
import { A_FLAG, A_NODE, aWhole } from '../family/fields.ts'

export interface OtherLimitFault extends FaultAt<'otherLimit'> {
  readonly bytes: number
  /** The limit is a default, which the node may raise. */
  readonly isDefault: boolean
}

export const otherLimit: FaultFamily<OtherLimitFault> = {
  kind: 'otherLimit',
  text: 'a node restarts with another memory limit, and later with its former one',
  off: 'only the scenario wrong-limits uses it',
  fields: { node: A_NODE, bytes: aWhole(1, 2 ** 40), isDefault: A_FLAG },
  draw: (rng, { names }) => ({
    node: anyOf(rng, names),
    bytes: Math.round(between(rng, 100_000, 200_000)),
    isDefault: false,
    forMs: 5_000,
  }),
  words: ({ node, bytes, forMs }) => `${node} restarts with a memory limit of ${bytes} bytes, for ${forMs} ms`,
  strike({ node: name, bytes, isDefault }, stage) {
    const node = stage.node(name)
    const formerBytes = node.memoryBytesMax
    node.restartWithLimit(bytes, isDefault)
    return () => node.restartWithLimit(formerBytes, false)
  },
}
