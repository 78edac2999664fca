/** What a user wants to know about a run: its faults, its writes and lost updates, and when the nodes agreed again. */

import type { Divergence, EventOf, RecordedEvent, Recording } from '../../../history/recording.ts'
import { writeId } from './words.ts'

/** Every write makes the nodes differ while it is in flight. A divergence is worth mentioning only from this length. */
const LONG_DIVERGENCE_MS = 1_000

/** How the last long divergence ended. */
export type Agreement =
  | { readonly kind: 'always' }
  | { readonly kind: 'again'; readonly atMs: number }
  | { readonly kind: 'never'; readonly sinceMs: number }

export class Outcome {
  /** Plans list agreed calls among their faults, but those are part of the workload. */
  readonly faults: readonly EventOf<'fault'>[]
  /** When the last fault ended; undefined without faults. It may be after the end of a failed run. */
  readonly faultsEndMs: number | undefined
  /**
   * The writes of clients. The final writes of the simulator are left out, and so are repetitions: a node reports its
   * own write again when it expires, or when it gets it back from a peer.
   */
  readonly writes: ReadonlySet<EventOf<'write'>>
  /** The keys of those writes. */
  readonly keys: readonly string[]
  readonly longDivergences: readonly Divergence[]
  readonly agreement: Agreement
  /** The time after which nothing of interest happens in a run that has passed. */
  readonly endMs: number
  readonly #lostIds: ReadonlySet<string>
  readonly #vanishedVersions: ReadonlySet<string>

  constructor(run: Recording) {
    const {
      events,
      divergences,
      lostUpdates,
      vanishedWrites = [],
      endedMs,
      finalChecksMs = Number.POSITIVE_INFINITY,
    } = run
    this.faults = events.filter((event) => event.kind === 'fault').filter(({ family }) => family !== 'agreedCall')
    this.faultsEndMs = this.faults.length === 0 ? undefined : latest(this.faults.map(({ untilMs }) => untilMs))
    const writes = firstWrites(events).filter(({ atMs }) => atMs < finalChecksMs)
    this.writes = new Set(writes)
    this.keys = [...new Set(writes.map(({ key }) => key))]
    this.longDivergences = longDivergencesOf(divergences, this.faultsEndMs ?? 0)
    this.agreement = agreementAfter(this.longDivergences.at(-1))
    const isOfClient = (event: RecordedEvent): boolean => event.kind === 'call' || 'remark' in event
    const callsMs = events.filter((event) => isOfClient(event) && event.atMs < finalChecksMs).map(({ atMs }) => atMs)
    const agreedMs = divergences.map(({ toMs }) => toMs ?? endedMs)
    this.endMs = latest([this.faultsEndMs ?? 0, writes.at(-1)?.atMs ?? 0, ...callsMs, ...agreedMs]) || endedMs
    this.#lostIds = new Set(lostUpdates.map(({ key, lost }) => writeId(key, lost.version)))
    this.#vanishedVersions = new Set(vanishedWrites.map(({ version }) => version))
  }

  /** Whether this is an acknowledged write that no node has at the end. */
  hasVanished(event: RecordedEvent): boolean {
    return event.kind === 'write' && this.#vanishedVersions.has(event.version)
  }

  /** Whether this is a write that a concurrent write has overwritten, or that has vanished. */
  isLost(event: RecordedEvent): boolean {
    if (event.kind !== 'write' || !this.writes.has(event)) return false
    return this.#lostIds.has(writeId(event.key, event.version)) || this.hasVanished(event)
  }
}

function firstWrites(events: readonly RecordedEvent[]): EventOf<'write'>[] {
  const first = new Map<string, EventOf<'write'>>()
  for (const event of events) {
    if (event.kind !== 'write') continue
    const id = writeId(event.key, event.version)
    if (!first.has(id)) first.set(id, event)
  }
  return [...first.values()]
}

/**
 * Under steady load some write is always in flight, so the nodes may differ for seconds without a fault. Such periods
 * after the last fault would hide when the nodes recovered from it, and count only if there are no others.
 */
function longDivergencesOf(divergences: readonly Divergence[], faultsEndMs: number): readonly Divergence[] {
  const long = divergences.filter(({ fromMs, toMs }) => (toMs ?? Infinity) - fromMs >= LONG_DIVERGENCE_MS)
  const ofFaults = long.filter(({ fromMs, toMs }) => fromMs <= faultsEndMs || toMs === undefined)
  return ofFaults.length > 0 ? ofFaults : long
}

function agreementAfter(divergence: Divergence | undefined): Agreement {
  if (divergence === undefined) return { kind: 'always' }
  const { fromMs, toMs } = divergence
  return toMs === undefined ? { kind: 'never', sinceMs: fromMs } : { kind: 'again', atMs: toMs }
}

/** `Math.max` cannot take as many arguments as a run has events. */
function latest(timesMs: readonly number[]): number {
  return timesMs.reduce((a, b) => Math.max(a, b), 0)
}
