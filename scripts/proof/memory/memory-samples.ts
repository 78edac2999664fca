/** Samples the memory of each node once a second, as Linux and as the node count it, and sums the counters of all runs. */

import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect, type StatusReport } from '../../../src/client/index.ts'
import { storeErrorOf } from '../../chaos/ledger.ts'
import { startLanes } from '../../lanes.ts'
import { machineMs } from '../../machine-clock.ts'
import type { Scope } from '../../scope.ts'
import type { ServedCluster } from '../served-cluster.ts'

const INTERVAL_MS = 1_000

export interface Sample {
  /** Since the first sample. */
  readonly atMs: number
  /** `undefined` while the process does not run. */
  readonly residentBytes: number | undefined
  /** The node's own count, transfers included; `undefined` while it does not answer. */
  readonly countedBytes: number | undefined
}

export class MemorySamples {
  readonly byNode: readonly Sample[][]
  /** The greatest resident memory of each node, also between two samples. */
  readonly peakBytes: number[]
  /** The latest stable time that each node has reported, ms since 1970. */
  readonly stableTimesMs: number[]
  readonly #beganMs = machineMs()
  readonly #cluster: ServedCluster
  readonly #latestOfRuns = new Map<string, StatusReport>()

  constructor(scope: Scope, cluster: ServedCluster) {
    this.#cluster = cluster
    this.byNode = cluster.urls.map(() => [])
    this.peakBytes = cluster.urls.map(() => 0)
    this.stableTimesMs = cluster.urls.map(() => 0)
    const clients = cluster.urls.map((url) => scope.keep(connect(url, { discover: false, timeout: 2 * INTERVAL_MS })))
    const stop = startLanes(clients.length, async (_, node) => {
      const status = clients[node]?.admin.status().catch((error) => void storeErrorOf(error))
      await Promise.all([status?.then((report) => this.#add(node, report)), sleep(INTERVAL_MS)])
    })
    scope.defer(stop)
  }

  get elapsedMs(): number {
    return machineMs() - this.#beganMs
  }

  /** The sum of an event counter over all runs of all nodes. */
  total(counter: string): number {
    return [...this.#latestOfRuns.values()].reduce((sum, { counters }) => sum + (counters[counter] ?? 0), 0)
  }

  residentBytes(node: number): number | undefined {
    return this.#figureOf(node, 'VmRSS')
  }

  #add(node: number, status: StatusReport | undefined): void {
    const memory = status?.memory
    if (status !== undefined && memory !== undefined) this.#latestOfRuns.set(status.origin, status)
    if (status !== undefined) this.stableTimesMs[node] = status.stableTimeMs ?? 0
    const countedBytes = memory && memory.usedBytes + memory.transferBytes
    this.byNode[node]?.push({ atMs: this.elapsedMs, residentBytes: this.residentBytes(node), countedBytes })
    this.peakBytes[node] = Math.max(this.peakBytes[node] ?? 0, this.#figureOf(node, 'VmHWM') ?? 0)
  }

  #figureOf(node: number, name: 'VmRSS' | 'VmHWM'): number | undefined {
    const child = this.#cluster.nodes[node]?.child
    // The file of a child exists until this process has seen its end.
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return undefined
    const [, kiB] = new RegExp(`${name}:\\s+(\\d+)`).exec(readFileSync(`/proc/${child.pid}/status`, 'utf8')) ?? []
    return kiB === undefined ? undefined : 1_024 * Number(kiB)
  }
}
