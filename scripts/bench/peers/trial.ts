/** The surroundings of a workload, and the warm-up and timing that are the same for all stores. */

import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Scope } from '../../support/scope.ts'
import type { BenchOptions } from '../options.ts'
import { callsPerSecond, quantile } from '../rounds.ts'
import type { Cluster, Connection, Driver, Member } from './store.ts'
import { cpuMsOf } from './usage.ts'

export const CALLERS = 64
export const ROUND_TRIP_MS = 30
/** A latency is the median of at least this many calls, however slow they are. */
const SAMPLES_MIN = 7

export interface Setup {
  readonly cluster: Cluster
  /** In the order of `Store.start`. */
  readonly serverPids: readonly number[]
  readonly options: BenchOptions
}

export interface Trial extends Setup {
  /** Ends with the workload. */
  readonly scope: Scope
  readonly driver: Driver
  /** The member at the site of the application, and the connection to it. */
  readonly local: Member
  readonly kv: Connection
  /** Another member, which is not the leader. */
  readonly remote: Member
}

export interface Reading {
  readonly figure: number
  /** The application's share of the CPU time that it and all servers used. */
  readonly cpuPercent?: number
}

/** Calls per second. Each begins in a callback of its own, as in a server. */
export function throughput(trial: Trial, call: (caller: number) => Promise<void>): Promise<Reading> {
  return afterWarmUp(trial, (ms) =>
    callsPerSecond(CALLERS, ms, async (caller) => {
      await nextTurn()
      await call(caller)
    }),
  )
}

/** The median of lone calls, ms. A call runs `stopClock` when it has its result, and can then check that. */
export function latency(trial: Trial, call: (stopClock: () => void) => Promise<void>): Promise<Reading> {
  return afterWarmUp(trial, async (ms, samplesMin) => {
    const samplesMs: number[] = []
    const endMs = performance.now() + ms
    while (samplesMs.length < samplesMin || performance.now() < endMs) {
      await nextTurn()
      const startMs = performance.now()
      await call(() => samplesMs.push(performance.now() - startMs))
    }
    return quantile(samplesMs, 0.5)
  })
}

async function afterWarmUp(
  { cluster, options, serverPids }: Trial,
  run: (ms: number, samplesMin: number) => Promise<number>,
): Promise<Reading> {
  // Between distant members, a few calls suffice, because the delay determines the result.
  await run(cluster.isDistant ? 0 : options.warmUpMs, 1)
  if (cluster.isDistant) return { figure: await run(0, SAMPLES_MIN) }

  const serversBeforeMs = cpuMsOf(serverPids)
  const ownBeforeMs = cpuMsOf([process.pid])
  const figure = await run(options.roundMs, SAMPLES_MIN)
  const ownMs = cpuMsOf([process.pid]) - ownBeforeMs
  const serversMs = cpuMsOf(serverPids) - serversBeforeMs
  return { figure, cpuPercent: (100 * ownMs) / (ownMs + serversMs) }
}
