/**
 * Compares replication with a Redis primary and its replica: the burst of `burst.ts` and the single puts of
 * `visible.ts`, with Redis as the baseline. All four processes write a log and sync it in the same way. One connection
 * carries the writes to the primary; a batch is a pipeline of as many `SET`.
 */

import { race } from './burst.ts'
import { FSYNC_MODES } from './node-pair.ts'
import { redisVersion } from './redis-server.ts'
import type { Bench, Row } from './rounds.ts'
import { latencyRows } from './visible.ts'

const BURST_GOALS = { never: 1.3, always: 1.8 } as const

export const spread: Bench = {
  name: 'spread',
  about: 'a burst of puts, and single puts, until another process shows them; peer: a Redis primary and its replica',
  async run(options) {
    const version = redisVersion()
    if (version === undefined) throw new Error('skipped: redis-server 7 is not installed')
    const rows: Row[] = []
    for (const fsync of FSYNC_MODES) {
      const pair = { ...options, fsync, withRedis: true }
      for (const inBatches of [false, true]) {
        const what = `fsync ${fsync}, burst${inBatches ? ' in batches' : ''}`
        rows.push({
          what,
          unit: 'keys/s',
          ...(await race(pair, inBatches)),
          goal: { ratioAtLeast: inBatches ? 3 : BURST_GOALS[fsync] },
        })
      }
      const [p50, p99] = await latencyRows(`fsync ${fsync}, single put`, pair)
      rows.push(p50, { ...p99, goal: { ratioAtLeast: 1 } })
    }
    return rows.map((row) => ({ ...row, peer: `redis ${version}` }))
  },
}
