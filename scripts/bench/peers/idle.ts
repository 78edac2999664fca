/** Measures what idle nodes cost once they have settled, and what a bare Node.js process costs. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Scope } from '../../support/scope.ts'
import { Subprocess } from '../../support/subprocess.ts'
import type { BenchOptions } from '../options.ts'
import type { Results } from './columns.ts'
import type { PeerRow } from './rows.ts'
import { cpuMsOf, memoryMiBOf } from './usage.ts'

const CPU: PeerRow = { group: 'idle', what: 'idle CPU of a node', unit: 'ms per second' }
const RESIDENT: PeerRow = { group: 'idle', what: 'idle memory of a node', unit: 'MiB' }
const PRIVATE: PeerRow = { group: 'idle', what: 'idle private memory of a node', unit: 'MiB' }
export const IDLE_ROWS: readonly PeerRow[] = [CPU, RESIDENT, PRIVATE]

const NODES = 3
/** Wakes as often as a node ticks, and does nothing else. */
const BARE_PROGRAM = "setInterval(() => {}, 100); process.on('disconnect', process.exit); console.log('ready')"

/** Starts the floor for any server in Node.js, and returns its process ids. */
export function startBareProcesses(scope: Scope): Promise<number[]> {
  const start = async (): Promise<number> => {
    const args = ['--eval', BARE_PROGRAM]
    const bare = scope.keep(new Subprocess(process.execPath, args, { stdio: ['ignore', 'pipe', 'pipe', 'ipc'] }))
    await bare.until(/ready/)
    return Number(bare.child.pid)
  }
  return Promise.all(Array.from({ length: NODES }, start))
}

/** Adds the readings to the results. `pids`: the three nodes, followed by any sentinels. */
export async function measureIdle(
  { readings }: Results,
  pids: readonly number[],
  options: BenchOptions,
): Promise<void> {
  // Compilers, garbage collectors and compaction stay busy for minutes after a store was filled.
  await sleep(options.restMs)
  const beforeMs = cpuMsOf(pids)
  const startMs = performance.now()
  await sleep(options.idleMs)
  const msPerSecond = (1_000 * (cpuMsOf(pids) - beforeMs)) / (performance.now() - startMs)
  // A sentinel shares the pages of its program with the server beside it, so they count once.
  const residentMiB = memoryMiBOf(pids.slice(0, NODES), 'VmRSS') + memoryMiBOf(pids.slice(NODES), 'RssAnon')
  readings.set(CPU, [{ figure: msPerSecond / NODES }])
  readings.set(RESIDENT, [{ figure: residentMiB / NODES }])
  readings.set(PRIVATE, [{ figure: memoryMiBOf(pids, 'RssAnon') / NODES }])
}
