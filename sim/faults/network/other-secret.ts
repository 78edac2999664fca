/**
 * Misconfigures a node with a secret that no other node has. Its peer links close, and both sides refuse new ones until
 * the fault ends. Clients authenticate separately and stay connected.
 */

import { REFUSED } from '../../../src/core/ports.ts'
import { isClient } from '../../network/place.ts'
import { anyOf } from '../family/draw.ts'
import type { FaultAt, FaultFamily } from '../family/fault-family.ts'
import { A_NODE } from '../family/fields.ts'
import { drawForMs } from '../family/lanes.ts'

export const otherSecret: FaultFamily<FaultAt<'otherSecret'>> = {
  kind: 'otherSecret',
  text: 'a node has the wrong secret, so all other nodes refuse its links',
  fields: { node: A_NODE },
  draw: (rng, { names }) => ({ node: anyOf(rng, names), forMs: drawForMs(rng) }),
  words: ({ node }) => `${node} has another secret than the others`,
  strike({ node }, { network }) {
    for (const peer of network.linkedTo(node)) if (!isClient(peer)) network.reset(node, peer)
    return network.disturb({
      between: (from, to) => (from === node) !== (to === node) && !isClient(from) && !isClient(to),
      cut: true,
      refusal: `${REFUSED}the node has another secret`,
    })
  },
}
