/**
 * Measures the time from a call of `put` on node A until a watch on node B, in another process, shows it. The next put
 * waits for that. Both processes read the same monotonic clock, so the report of B adds nothing. The baseline is one
 * frame of the same size over a WebSocket; for `spread.ts` it is Redis.
 */

import { machineMs } from '../support/machine-clock.ts'
import { Scope } from '../support/scope.ts'
import { FSYNC_MODES, type PairOptions, startPair } from './node-pair.ts'
import type { BenchOptions } from './options.ts'
import { type Bench, duel, figuresOf, quantile, type Row } from './rounds.ts'
import { bytesOf, KEY_BYTES, keysOf, textOf, VALUE_BYTES } from './samples.ts'

const KEYS = 1_000

export const visible: Bench = {
  name: 'visible',
  about:
    'a put on node A until a watch on node B shows it, two processes, one put at a time; bare: one frame over a WebSocket',
  async run(options) {
    const rows: Row[] = []
    for (const fsync of FSYNC_MODES) {
      const [p50, p99] = await latencyRows(`fsync ${fsync}`, { ...options, fsync })
      rows.push({ ...p50, goal: { atMost: 1 } }, p99)
    }
    return rows
  },
}

/** Latency of a put from this process to another, through hearsay and through the baseline. */
export async function latencyRows(what: string, options: BenchOptions & PairOptions): Promise<[p50: Row, p99: Row]> {
  const { rounds, samples, warmUpPuts } = options
  const budgetMs = options.budgetMs / FSYNC_MODES.length
  await using scope = new Scope()
  const { node, receiver, socket, redis, replicaPort } = await startPair(scope, options)
  await receiver.ask('reportEachWrite', replicaPort)
  const keys = keysOf(KEYS)
  const [value, text, frame] = [bytesOf(1), textOf(1), Buffer.alloc(KEY_BYTES + VALUE_BYTES, 1)]
  const ours = (key: string): unknown => node.put(key, value)
  const theirs = (key: string): unknown => (redis === undefined ? socket.send(frame) : redis.call('SET', key, text))
  const latencies = async (count: number, put: typeof ours, untilMs = Number.POSITIVE_INFINITY): Promise<number[]> => {
    const took: number[] = []
    for (let number = 0; number < count && machineMs() < untilMs; number++) {
      const startMs = machineMs()
      const [, seenMs] = await Promise.all([put(keys[number % KEYS] ?? ''), receiver.report<number>()])
      took.push(seenMs - startMs)
    }
    return took
  }
  for (const put of [ours, theirs]) await latencies(warmUpPuts, put, machineMs() + budgetMs)
  const turns = await duel({
    rounds,
    budgetMs,
    warmUp: false,
    ours: () => latencies(samples, ours),
    bare: () => latencies(samples, theirs),
  })
  const row = (percent: number): Row => ({
    what: `${what}, p${percent}`,
    unit: 'ms',
    ...figuresOf(turns, (took) => quantile(took, percent / 100)),
  })
  return [row(50), row(99)]
}
