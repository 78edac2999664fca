/**
 * Measures the calls of a client in another process to a node in memory, one at a time and many concurrently. The
 * baseline is a server and client of `ws` and `msgpackr` over a `Map`. Both servers share this process, and both
 * clients share the other; they take turns.
 */

import { bytes } from 'hearsay'
import { connect } from 'hearsay/client'
import { RemoteModule } from '../support/remote-module.ts'
import { type BareClient, connectBareStore, serveBareStore } from './bare-store.ts'
import { benchNode } from './bench-node.ts'
import { type BenchOptions, numbersIn } from './options.ts'
import { type Bench, callsPerSecond, duel, type Row } from './rounds.ts'
import { bytesOf, keysOf } from './samples.ts'

const KEYS = 10_000
/** V8 compiles the code of a lone call after about so many; until then each takes twice as long. */
const WARM_UP_CALLS = 5_000
const CALLS = ['get', 'put'] as const
/** Required ratio to the baseline: for one call in flight, and for several. */
const GOALS = { get: [0.8, 3], put: [0.85, 2] } as const

export const client: Bench = {
  name: 'client',
  about: 'calls of a WebSocket client to a node in memory, two processes; bare: ws + msgpackr over a Map',
  async run(options, scope) {
    const node = scope.keep(await benchNode('client', bytes))
    const bare = await serveBareStore()
    scope.defer(bare.close)
    const caller = new RemoteModule<{ measure: typeof measure }>(scope, 'caller', new URL(import.meta.url))
    return await caller.ask('measure', node.url, bare.url, options)
  },
}

/** Runs in the child process. */
export async function measure(nodeUrl: string, bareUrl: string, options: BenchOptions): Promise<readonly Row[]> {
  const keys = keysOf(KEYS)
  const value = bytesOf(1)
  const [ours, bare] = [connect(nodeUrl, { codec: bytes }), await connectBareStore(bareUrl)]
  for (const store of [ours, bare]) {
    await Promise.all(keys.map((key) => store.put(key, value)))
    for (const key of keys.slice(0, WARM_UP_CALLS)) {
      await store.put(key, value)
      await store.get(key)
    }
  }
  let calls = 0
  const next = (): string => keys[calls++ % KEYS] ?? ''
  const inFlight = numbersIn(options.inFlight)
  const rows: Row[] = []
  for (const call of CALLS) {
    for (const callers of inFlight) {
      const rate = (store: BareClient): Promise<number> =>
        callsPerSecond(
          callers,
          options.roundMs,
          call === 'get' ? () => store.get(next()) : () => store.put(next(), value),
        )
      const turns = await duel({
        rounds: options.rounds,
        budgetMs: options.budgetMs / inFlight.length / CALLS.length,
        warmUp: true,
        ours: () => rate(ours),
        bare: () => rate(bare),
      })
      const goal = { ratioAtLeast: GOALS[call][callers === 1 ? 0 : 1] }
      rows.push({ what: `${call}, ${callers} in flight`, unit: 'calls/s', ...turns, goal })
    }
  }
  return rows
}
