/**
 * I21: no data is lost when a node leaves permanently. By the time it may stop, all its entries are on the disks of the
 * nodes that it could reach.
 */

import { lettersOf } from '../../../src/core/model/origin.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import { Violation } from '../../history/violation.ts'
import type { Checker, Scene } from '../../oracle/checker.ts'
import { seenIn } from '../../oracle/wiped-writes.ts'

export function handOver({ nodes, ledger }: Scene): Checker {
  const checker: Checker = {
    id: 'I21',
    rule: 'a node that leaves for good first hands over everything that it holds',
    commandAnswered({ kind, node: name, error }) {
      if (kind !== 'leave' || error !== undefined) return
      const disks = nodes.filter((node) => node.name !== name).map((node) => seenIn(ledger.durableRecordsOf(node.name)))
      for (const [origin, time] of nodes.find((node) => node.name === name)?.host?.replica.coverage.latestWrites ??
        []) {
        if (disks.some((seen) => (seen.get(origin) ?? 0) >= time)) continue
        // The latest writes of a running node may not be on its own disk yet. A run may write under several origins,
        // which all share the same `lettersOf`.
        const isAuthor = ({ name: other, host }: SimNode): boolean =>
          other !== name && host !== undefined && lettersOf(host.replica.origin) === lettersOf(origin)
        if (!ledger.exemptions.grant('writeOfRunningNode', nodes.some(isAuthor)))
          throw new Violation(
            checker,
            `${name} has left, but no other disk holds the writes of ${origin} up to ${time}`,
          )
      }
    },
  }
  return checker
}
