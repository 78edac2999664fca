/** The rows of the comparison, in the order in which they run on a cluster. */

import type { BenchOptions } from '../options.ts'
import { gapAfterKill } from './failover.ts'
import { CALLERS, type Reading, ROUND_TRIP_MS, type Trial } from './trial.ts'
import { fanOut, gets, locks, lonePut, loneSwap, puts, scan, transfers } from './workloads.ts'

/** The names in `--rows`. */
export const GROUPS = ['idle', 'get', 'put', 'swap', 'transfer', 'lock', 'scan', 'watch', 'kill', 'distant'] as const
export type Group = (typeof GROUPS)[number]

export interface PeerRow {
  readonly group: Group
  readonly what: string
  readonly unit: string
}

/** A row that the application measures. */
export interface Workload extends PeerRow {
  /** By default, the application is at the site of the leader. */
  readonly isAtFollower?: boolean
  run(trial: Trial): Promise<Reading>
}

export function isChosen(group: Group, { rows }: BenchOptions): boolean {
  return rows?.split(',').includes(group) ?? true
}

export function chosenWorkloads(options: BenchOptions): Workload[] {
  const { keys, watchers } = options
  const distant = (what: string, run: Workload['run']): Workload[] => [
    { group: 'distant', what: `${ROUND_TRIP_MS} ms, at the leader: ${what}`, unit: 'ms', run },
    { group: 'distant', what: `${ROUND_TRIP_MS} ms, at a follower: ${what}`, unit: 'ms', run, isAtFollower: true },
  ]
  const all: Workload[] = [
    { group: 'get', what: `gets, ${CALLERS} callers`, unit: 'calls/s', run: gets },
    { group: 'put', what: `majority puts, ${CALLERS} callers`, unit: 'calls/s', run: puts },
    { group: 'swap', what: 'lone compare-and-swap', unit: 'ms', run: loneSwap },
    { group: 'transfer', what: `two-key transfers, ${CALLERS} callers`, unit: 'transfers/s', run: transfers },
    { group: 'lock', what: `locks, ${CALLERS} callers`, unit: 'locks/s', run: locks },
    { group: 'scan', what: `scan of ${keys.toLocaleString('en-US')} keys`, unit: 'ms', run: scan },
    {
      group: 'watch',
      what: `a write reaches ${watchers} watchers`,
      unit: 'ms',
      run: (trial) => fanOut(trial, watchers),
    },
    { group: 'kill', what: 'gap in writes after a kill', unit: 'ms', run: gapAfterKill },
    ...distant('majority put', lonePut),
    ...distant('compare-and-swap', loneSwap),
    ...distant('a write reaches a watcher', (trial) => fanOut(trial, 1)),
  ]
  return all.filter(({ group }) => isChosen(group, options))
}
