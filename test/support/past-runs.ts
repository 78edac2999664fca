/** The past of an old cluster. */

import { formatOrigin } from '../../src/core/model/origin.ts'
import type { LogRecord } from '../../src/core/protocol/log-record.ts'

/** The log of a node that has seen this many pods write and end, long ago. */
export function logWithPastRuns(count: number): LogRecord[] {
  const runs = Array.from({ length: count }, (_, i) =>
    formatOrigin({ name: `pod${i}`, run: 1, birth: 1, random: `${i}`.padStart(10, '0') }),
  )
  const vector = runs.map((run, i) => [run, 2 + i] as const)
  return [
    { kind: 'forgottenRuns', runs },
    { kind: 'commit', exchange: 0, entries: [], versionVector: vector, latestWrites: vector, floor: 0 },
  ]
}
