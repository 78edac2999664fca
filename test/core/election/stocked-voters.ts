/** Voters that start with many saved states. */

import type { Promised } from '../../../src/core/protocol/election-message.ts'
import type { LogRecord } from '../../../src/core/protocol/log-record.ts'
import { cluster } from '../clusters.ts'
import { linkAll, ReplicaBench } from '../replica-bench.ts'
import { run } from './run-nodes.ts'

export function statesOf(count: number, value: Uint8Array): Promised[] {
  const state = { number: 1, count: 1, value }
  return Array.from({ length: count }, (_, at) => ({ name: `job/${at}`, number: 1, leaseMs: 0, state }))
}

export function threeVotersWith(promised: readonly Promised[]): readonly [ReplicaBench, ReplicaBench, ReplicaBench] {
  const first = cluster(['a', 'b', 'c'] as const)
  first[0].command({ kind: 'nameVoters', nodes: ['a', 'b', 'c'], isAgain: false })
  run(500, ...first)
  const withPromises = (record: LogRecord): LogRecord =>
    record.kind === 'election' && record.change.kind === 'seat'
      ? { ...record, change: { ...record.change, promised } }
      : record
  const restart = ({ name, records, wallMs }: ReplicaBench): ReplicaBench =>
    ReplicaBench.ready(name, { log: records.map(withPromises), wallMs })
  const [a, b, c] = [restart(first[0]), restart(first[1]), restart(first[2])]
  linkAll(a, b, c)
  run(1_000, a, b, c)
  return [a, b, c]
}
