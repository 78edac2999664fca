/**
 * I25: two clusters with data stay apart, even if a seed leads from one to the other. Each must hold only its own entries.
 * A copy of a member's disk that starts elsewhere without seeds gets no link.
 */

import { FOREIGN_KEY } from '../../faults/node/reused-address.ts'
import { Violation } from '../../history/violation.ts'
import { type Checker, type Scene, serving } from '../../oracle/checker.ts'

export function separateClusters({ nodes, foreigners, copies }: Scene): Checker {
  const checker: Checker = {
    id: 'I25',
    rule: 'clusters with data exchange nothing, and a copy of a disk without seeds reaches no member',
    sample() {
      for (const { name, host } of copies) {
        const [peer] = host?.replica.linked ?? []
        if (peer !== undefined) throw new Violation(checker, `${name} has no seeds, but has linked to ${peer}`)
      }
      if (foreigners.length === 0) return
      for (const { node, replica } of serving(nodes)) {
        if (replica.store.held(FOREIGN_KEY) !== undefined)
          throw new Violation(checker, `${node.name} holds an entry of another cluster`)
      }
      for (const { name, host } of foreigners) {
        if ((host?.replica.store.heldCount ?? 0) > 1)
          throw new Violation(checker, `${name} of another cluster holds entries of this one`)
      }
    },
  }
  return checker
}
