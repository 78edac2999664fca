/** Runs replicas in steps short enough for leases. */

import { deliverAll, type ReplicaBench } from '../replica-bench.ts'

/** Runs the nodes for the given time, in steps of 100 ms. Everything arrives and is durable at once. */
export function run(ms: number, ...benches: readonly ReplicaBench[]): void {
  for (let i = 0; i < ms; i += 100) {
    for (const bench of benches) bench.advance(100)
    for (let round = 0; round < 4; round++) {
      deliverAll(...benches)
      for (const bench of benches) bench.sync()
    }
  }
}
