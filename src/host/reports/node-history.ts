/**
 * The recent history of a node. It samples the node's metrics every five seconds, so that charts can show the past
 * without Prometheus. It also records two events that are not logged: lost updates, and new holders of leases.
 */

import type { Clock, Timers } from '../../core/ports.ts'
import {
  type ConflictReport,
  type HistoryReport,
  lostVersionOf,
  type Quantiles,
  type SampleReport,
  type StatusReport,
} from '../../core/protocol/report.ts'
import type { ActivityReport } from './activity-report.ts'
import type { DurationCounts } from './duration-histogram.ts'
import type { EventJournal } from './event-journal.ts'

const INTERVAL_MS = 5_000
/** The polling interval during startup, so that the history begins as soon as recovery ends. */
const START_INTERVAL_MS = 100
/** 15 minutes. */
const SAMPLES_MAX = 180
/** An event identifies this many lost updates, and only counts the others. */
const LOST_VERSIONS_MAX = 20

/** The reports of a node. */
interface Observed {
  status(): StatusReport
  activity(): ActivityReport
  readonly reads: { conflicts(prefix: string, limit: number): readonly ConflictReport[] }
}

interface Reading {
  readonly atMs: number
  readonly activity: ActivityReport
  readonly conflicts: number
}

export class NodeHistory {
  readonly #journal: EventJournal
  readonly #clock: Clock
  readonly #samples: SampleReport[] = []
  #previous: Reading | undefined
  /** Lease → the node of its holder. */
  #holders: ReadonlyMap<string, string> = new Map()

  constructor(journal: EventJournal, clock: Clock) {
    this.#journal = journal
    this.#clock = clock
  }

  /** Reads the node every five seconds until the returned function is called. */
  follow(node: Observed, timers: Pick<Timers, 'after'>): () => void {
    let cancel = (): void => {}
    const sample = (): void => {
      this.#sample(node)
      cancel = timers.after(this.#previous === undefined ? START_INTERVAL_MS : INTERVAL_MS, sample)
    }
    sample()
    return () => cancel()
  }

  /** The events and samples of the last `ms` milliseconds. */
  within(ms: number): HistoryReport {
    const sinceMs = this.#clock.wallMs() - ms
    return { events: this.#journal.since(sinceMs), samples: this.#samples.filter(({ atMs }) => atMs > sinceMs) }
  }

  #sample(node: Observed): void {
    const status = node.status()
    if (status.recovery !== undefined) return
    const now = { atMs: this.#clock.monoMs(), activity: node.activity(), conflicts: status.conflicts }
    this.#noteLeases(status)
    const previous = this.#previous
    this.#previous = now
    if (previous === undefined) return
    const lost = now.conflicts - previous.conflicts
    if (lost > 0) this.#noteLostUpdates(node, lost)
    this.#samples.push(sampleOf(previous, now, status))
    if (this.#samples.length > SAMPLES_MAX) this.#samples.shift()
  }

  #noteLostUpdates({ reads }: Observed, lost: number): void {
    const versions = reads.conflicts('', Math.min(lost, LOST_VERSIONS_MAX)).map(lostVersionOf)
    this.#journal.note('warn', { lost }, 'A key was written concurrently, and the later write won', versions)
  }

  #noteLeases({ leases }: StatusReport): void {
    const holders = new Map(leases.map(({ name, holder }) => [name, holder]))
    for (const [lease, holder] of holders) {
      const previous = this.#holders.get(lease)
      // A new lease is not recorded, because some programs create one for each job.
      if (previous !== undefined && previous !== holder)
        this.#journal.note('info', { lease, holder }, 'A lease has a new holder')
    }
    this.#holders = holders
  }
}

function sampleOf(previous: Reading, { atMs, activity }: Reading, status: StatusReport): SampleReport {
  const seconds = Math.max(0.001, (atMs - previous.atMs) / 1_000)
  const { reads, keysWritten, writes, logSyncs, entryBytes, logBytes } = activity
  return {
    atMs: status.nowMs,
    readsPerSecond: round((reads - previous.activity.reads) / seconds),
    writesPerSecond: round((keysWritten - previous.activity.keysWritten) / seconds),
    stalenessMs: status.stalenessMs,
    writeMs: quantiles(previous.activity.writes, writes),
    syncMs: quantiles(previous.activity.logSyncs, logSyncs),
    entryBytes,
    logBytes,
  }
}

/** Estimates the quantiles of the durations observed between two readings. */
export function quantiles(previous: DurationCounts, now: DurationCounts): Quantiles | undefined {
  const count = now.count - previous.count
  if (count <= 0) return undefined
  const at = (share: number): number => {
    let [below, lower] = [0, 0]
    for (const [i, { upTo, count: all }] of now.buckets.entries()) {
      const most = all - (previous.buckets[i]?.count ?? 0)
      // The last bucket has no upper bound.
      const upper = Number.isFinite(upTo) ? upTo * 1_000 : lower
      if (most >= share * count)
        return round(lower + ((upper - lower) * (share * count - below)) / Math.max(1, most - below))
      below = most
      lower = upper
    }
    return lower
  }
  return { p50: at(0.5), p99: at(0.99) }
}

function round(value: number): number {
  return Number(value.toPrecision(3))
}
