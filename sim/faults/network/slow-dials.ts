/** Slow dials, as with a name server that is down, or a handshake over a satellite. Open links keep their speed. */

import { anyOf } from '../family/draw.ts'
import type { FaultAt, FaultFamily } from '../family/fault-family.ts'
import { A_NODE, aNumber } from '../family/fields.ts'
import { drawDegree, drawForMs } from '../family/lanes.ts'

export interface SlowDialFault extends FaultAt<'slowDial'> {
  /** How much longer a dial takes, ms. */
  readonly dialMs: number
}

export const slowDial: FaultFamily<SlowDialFault> = {
  kind: 'slowDial',
  text: 'the links of a node break, and dials from and to it take up to 12 seconds, although they make progress',
  fields: { node: A_NODE, dialMs: aNumber(0, 30_000) },
  draw(rng, { names }) {
    const dialMs = Math.round(drawDegree(rng, [500, 5_000], [5_000, 7_000], [7_000, 12_000]))
    return { node: anyOf(rng, names), dialMs, forMs: dialMs + drawForMs(rng) }
  },
  words: ({ node, dialMs }) => `the links of ${node} break, and its dials take ${dialMs} ms longer`,
  strike({ node, dialMs }, { network }) {
    for (const peer of network.linkedTo(node)) network.reset(node, peer)
    return network.disturb({ between: (from, to) => from === node || to === node, dialMs })
  },
}
