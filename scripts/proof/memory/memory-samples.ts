/** Samples the memory of each node, as Linux and as the node count it, and its disk use. Sums the counters of all runs. */

import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect, type StatusReport } from '../../../src/client/index.ts'
import { storeErrorOf } from '../../chaos/ledger.ts'
import { startLanes } from '../../support/lanes.ts'
import { machineMs } from '../../support/machine-clock.ts'
import type { Scope } from '../../support/scope.ts'
import type { ServedCluster } from '../served-cluster.ts'

const INTERVAL_MS = 1_000
/** The peak at the end of a checkpoint is brief. */
const DISK_INTERVAL_MS = 100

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
  readonly peakDiskBytes: number[]
  /** The greatest `countedBytes` of any node. */
  peakCountedBytes = 0
  /** The memory of the entries, in all samples since the first eviction. */
  readonly fullStoreBytes: number[] = []
  /** The latest stable time that each node has reported, ms since 1970. */
  readonly stableTimesMs: number[]
  readonly #beganMs = machineMs()
  readonly #cluster: ServedCluster
  readonly #latestOfRuns = new Map<string, StatusReport>()

  constructor(scope: Scope, cluster: ServedCluster) {
    this.#cluster = cluster
    this.byNode = cluster.urls.map(() => [])
    this.peakBytes = cluster.urls.map(() => 0)
    this.peakDiskBytes = cluster.urls.map(() => 0)
    this.stableTimesMs = cluster.urls.map(() => 0)
    const clients = cluster.urls.map((url) => scope.keep(connect(url, { discover: false, timeout: 2 * INTERVAL_MS })))
    const stop = startLanes(clients.length, async (_, node) => {
      const status = clients[node]?.admin.status().catch((error) => void storeErrorOf(error))
      await Promise.all([status?.then((report) => this.#add(node, report)), sleep(INTERVAL_MS)])
    })
    scope.defer(stop)
    const diskTimer = setInterval(() => this.#measureDisks(), DISK_INTERVAL_MS)
    scope.defer(() => clearInterval(diskTimer))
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
    this.peakCountedBytes = Math.max(this.peakCountedBytes, countedBytes ?? 0)
    if (memory !== undefined && this.total('keysEvicted') > 0) this.fullStoreBytes.push(memory.usedBytes)
    this.byNode[node]?.push({ atMs: this.elapsedMs, residentBytes: this.residentBytes(node), countedBytes })
    this.peakBytes[node] = Math.max(this.peakBytes[node] ?? 0, this.#figureOf(node, 'VmHWM') ?? 0)
  }

  #measureDisks(): void {
    for (const [node, peakBytes] of this.peakDiskBytes.entries()) {
      const folder = this.#cluster.dataDirOf(node)
      const names = existsSync(folder) ? readdirSync(folder) : []
      let bytes = 0
      for (const name of names) bytes += statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0
      this.peakDiskBytes[node] = Math.max(peakBytes, bytes)
    }
  }

  #figureOf(node: number, name: 'VmRSS' | 'VmHWM'): number | undefined {
    const child = this.#cluster.nodes[node]?.child
    // The file of a child exists until this process has seen its end.
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return undefined
    const [, kiB] = new RegExp(`${name}:\\s+(\\d+)`).exec(readFileSync(`/proc/${child.pid}/status`, 'utf8')) ?? []
    return kiB === undefined ? undefined : 1_024 * Number(kiB)
  }
}
