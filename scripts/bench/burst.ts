/**
 * Measures a burst: many puts on node A, with a fixed number in flight, until node B in another process has all keys.
 * The baseline is a Redis primary with its replica.
 */

import { inLanes } from '../support/lanes.ts'
import { machineMs } from '../support/machine-clock.ts'
import { Scope } from '../support/scope.ts'
import { FSYNC_MODES, type PairOptions, startPair } from './node-pair.ts'
import type { BenchOptions } from './options.ts'
import { duel, type Turns } from './rounds.ts'
import { bytesOf, keysOf, textOf } from './samples.ts'

/** The writes of one side. */
interface Writer {
  put(key: string): Promise<unknown>
  batch(keys: readonly string[]): Promise<unknown>
}

/**
 * Keys a second from this process to another, through hearsay and through the baseline. Either `window` single puts are
 * in flight, or batches of `window` puts follow each other.
 */
export async function race(options: BenchOptions & PairOptions, inBatches = false): Promise<Turns<number>> {
  const { puts, window, budgetMs } = options
  await using scope = new Scope()
  const { node, receiver, redis } = await startPair(scope, options)
  const [value, text] = [bytesOf(1), textOf(1)]
  const sent = { ours: 0, bare: 0 }
  const rate = async (side: keyof typeof sent, send: (keys: readonly string[]) => Promise<void>): Promise<number> => {
    const keys = keysOf(puts, sent[side]++)
    const arrival = receiver.ask('arrival', side, sent[side] * puts, keys.at(-1) ?? '')
    const startMs = machineMs()
    const [arrivedMs] = await Promise.all([arrival, send(keys)])
    return (puts * 1_000) / (arrivedMs - startMs)
  }
  const write = (keys: readonly string[], { put, batch }: Writer): Promise<void> =>
    inBatches
      ? inLanes(1, puts / window, (at) => batch(keys.slice(at * window, (at + 1) * window)))
      : inLanes(window, puts, (at) => put(keys[at] ?? ''))
  const ours: Writer = {
    put: (key) => node.put(key, value),
    batch: (keys) => node.batch(keys.map((key) => ({ type: 'put', key, value }))),
  }
  const theirs: Writer | undefined = redis && {
    put: (key) => redis.call('SET', key, text),
    batch: (keys) => Promise.all(keys.map((key) => redis.call('SET', key, text))),
  }
  return await duel({
    rounds: options.rounds,
    budgetMs: budgetMs / FSYNC_MODES.length,
    warmUp: true,
    ours: () => rate('ours', (keys) => write(keys, ours)),
    bare: theirs && (() => rate('bare', (keys) => write(keys, theirs))),
  })
}
