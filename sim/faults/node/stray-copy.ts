/** Somebody copies the disk of a member, and starts the copy on another machine without seeds. It must reach no member. */

import { anyOf } from '../family/draw.ts'
import type { FaultAt, FaultFamily } from '../family/fault-family.ts'
import { A_NODE } from '../family/fields.ts'

export const strayCopy: FaultFamily<FaultAt<'strayCopy'>> = {
  kind: 'strayCopy',
  text: 'a copy of a disk starts on another machine, without seeds',
  off: 'the copy refuses to start, so no member notices it: see the scenario reused-address',
  fields: { node: A_NODE },
  draw: (rng, { names }) => ({ node: anyOf(rng, names), forMs: 3_000 }),
  words: ({ node }) => `a copy of the disk of ${node} starts on another machine`,
  strike({ node }, stage) {
    const copy = stage.addCopy(stage.node(node))
    copy.start()
    return () => copy.crash('none', false)
  },
}
