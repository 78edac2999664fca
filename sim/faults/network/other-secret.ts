/**
 * Misconfigures a node with a secret that no other node has, except those in `sharedWith`. Its peer links close, and both sides refuse new ones until
 * the fault ends. Clients authenticate separately and stay connected.
 */

import { OTHER_SECRET } from '../../../src/core/membership/dial-reasons.ts'
import { REFUSED } from '../../../src/core/ports.ts'
import { isClient } from '../../network/place.ts'
import { anyOf } from '../family/draw.ts'
import type { FaultAt, FaultFamily } from '../family/fault-family.ts'
import { A_NODE, NODES_THERE, optional } from '../family/fields.ts'
import { drawForMs } from '../family/lanes.ts'

export interface OtherSecretFault extends FaultAt<'otherSecret'> {
  /** Further nodes with the same wrong secret. */
  readonly sharedWith?: readonly string[]
}

export const otherSecret: FaultFamily<OtherSecretFault> = {
  kind: 'otherSecret',
  text: 'a node has the wrong secret, so all other nodes refuse its links',
  fields: { node: A_NODE, sharedWith: optional(NODES_THERE) },
  draw: (rng, { names }) => ({ node: anyOf(rng, names), forMs: drawForMs(rng) }),
  words: ({ node, sharedWith = [] }) => `${[node, ...sharedWith].join(' with ')} has another secret than the others`,
  strike({ node, sharedWith = [] }, { network }) {
    const wrong = [node, ...sharedWith]
    const isRefused = (from: string, to: string): boolean =>
      wrong.includes(from) !== wrong.includes(to) && !isClient(from) && !isClient(to)
    for (const one of wrong)
      for (const peer of network.linkedTo(one)) if (isRefused(one, peer)) network.reset(one, peer)
    return network.disturb({
      between: isRefused,
      cut: true,
      refusal: { reason: REFUSED + OTHER_SECRET },
    })
  },
}
