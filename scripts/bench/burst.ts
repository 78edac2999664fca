/**
 * Measures a burst: many puts on node A, with a fixed number in flight, until node B in another process has all keys.
 * The baseline sends the same keys and values in arrays over a WebSocket into a `Map`, without a disk. For `spread.ts`
 * the baseline is Redis.
 */

import { pack } from 'msgpackr'
import type { WebSocket } from 'ws'
import { inLanes } from '../lanes.ts'
import { machineMs } from '../machine-clock.ts'
import { Scope } from '../scope.ts'
import { FSYNC_MODES, type PairOptions, startPair } from './node-pair.ts'
import type { BenchOptions } from './options.ts'
import { type Bench, duel, type Row, type Turns } from './rounds.ts'
import { bytesOf, keysOf, textOf } from './samples.ts'

/** The baseline pauses while its socket has more queued bytes than this. */
const BARE_QUEUE_BYTES_MAX = 1024 * 1024

export const burst: Bench = {
  name: 'burst',
  about: 'burst of puts on node A until node B has all, two processes; bare: ws + msgpackr into a Map, no disk',
  async run(options) {
    const rows: Row[] = []
    for (const fsync of FSYNC_MODES) {
      const turns = await race({ ...options, fsync })
      rows.push({ what: `fsync ${fsync}`, unit: 'keys/s', ...turns, goal: { atLeast: 60_000 } })
    }
    return rows
  },
}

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
  const { node, receiver, socket, redis } = await startPair(scope, options)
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
    bare: () => rate('bare', (keys) => (theirs ? write(keys, theirs) : sendAll(socket, keys, window))),
  })
}

async function sendAll(socket: WebSocket, keys: readonly string[], window: number): Promise<void> {
  const value = bytesOf(1)
  for (let start = 0; start < keys.length; start += window) {
    const frame = pack(keys.slice(start, start + window).map((key) => [key, value]))
    // The callback of a frame runs when the socket has sent it. Without this wait the whole burst would be queued at
    // once.
    if (socket.bufferedAmount < BARE_QUEUE_BYTES_MAX) socket.send(frame)
    else await new Promise((resolve) => socket.send(frame, resolve))
  }
}
