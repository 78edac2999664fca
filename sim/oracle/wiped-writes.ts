/**
 * Tracks the writes that may be lost because every disk that stored them was replaced by an empty or an older one. The
 * logs of all nodes are compared at each replacement, since a write that is still on another disk must not be lost. If
 * the old disk returns, its writes are no longer lost, but the other nodes have continued without them in the meantime.
 */

import type { Version } from '../../src/core/model/entry.ts'
import { nameOf, type OriginId } from '../../src/core/model/origin.ts'
import type { LogRecord } from '../../src/core/protocol/log-record.ts'

/** Origin → the timestamp up to which its writes were seen. */
type Seen = ReadonlyMap<OriginId, number>

/** The timestamps from `from` (exclusive) to `to` (inclusive). */
interface Span {
  readonly from: number
  readonly to: number
}

export class WipedWrites {
  readonly #spans = new Map<OriginId, readonly Span[]>()
  /** All writes that were ever lost by replacing a disk, even if that disk later came back. */
  readonly #ever = new Map<OriginId, readonly Span[]>()
  /** Writes that the version vector of salvaged entries claims, although only forgotten nodes stored them. */
  readonly #disowned: { readonly spans: Map<OriginId, readonly Span[]>; readonly readable: ReadonlySet<string> }[] = []
  /** Writes that the disk of their author lost, even if other nodes hold them. */
  readonly #strayed = new Map<OriginId, readonly Span[]>()

  /** `had` is the version vector of the replaced disk. `left` lists those of all current disks, the new one first. */
  replaced(name: string, had: Seen, left: readonly Seen[]): void {
    const [kept] = left
    for (const [origin, to] of had) {
      const from = kept?.get(origin) ?? 0
      if (nameOf(origin) === name && from < to) addTo(this.#strayed, origin, { from, to })
    }
    for (const [origin, spans] of this.#spans) {
      const from = latestTimeIn(left, origin)
      this.#spans.set(
        origin,
        spans.flatMap((span) => (span.to <= from ? [] : [{ from: Math.max(from, span.from), to: span.to }])),
      )
    }
    for (const [origin, to] of had) {
      const from = latestTimeIn(left, origin)
      if (from >= to) continue
      addTo(this.#spans, origin, { from, to })
      addTo(this.#ever, origin, { from, to })
    }
  }

  /**
   * Records that a node merged the version vector `by` of its salvaged entries. Writes that `by` covers count as lost
   * if no vector in `members` covers them. Entries that the node could read after the damaged part of its log do not
   * count as lost.
   */
  claimed(by: Seen, members: readonly Seen[], readable: ReadonlySet<string>): void {
    const spans = new Map<OriginId, readonly Span[]>()
    for (const [origin, to] of by) {
      const from = latestTimeIn(members, origin)
      if (from < to) addTo(spans, origin, { from, to })
    }
    if (spans.size > 0) this.#disowned.push({ spans, readable })
  }

  isDisowned(version: Version): boolean {
    return this.#disowned.some(({ spans, readable }) => isIn(spans, version) && !readable.has(versionKey(version)))
  }

  /** Whether no disk holds the write now. */
  has(version: Version): boolean {
    return isIn(this.#spans, version) || this.isDisowned(version)
  }

  /** Whether there was a time at which no disk held the write. */
  everHad(version: Version): boolean {
    return isIn(this.#ever, version) || this.isDisowned(version)
  }

  /** Whether the author's disk was replaced by one without this write. Later runs of the author do not know of it. */
  hasStrayed(version: Version): boolean {
    return isIn(this.#strayed, version)
  }
}

export function versionKey({ time, origin }: Version): string {
  return `${time} ${origin}`
}

function addTo(spans: Map<OriginId, readonly Span[]>, origin: OriginId, span: Span): void {
  spans.set(origin, [...(spans.get(origin) ?? []), span])
}

function isIn(spans: ReadonlyMap<OriginId, readonly Span[]>, { origin, time }: Version): boolean {
  return spans.get(origin)?.some(({ from, to }) => from < time && time <= to) === true
}

function latestTimeIn(left: readonly Seen[], origin: OriginId): number {
  let time = 0
  for (const seen of left) time = Math.max(time, seen.get(origin) ?? 0)
  return time
}

/** The version vector of a node that logged these records. */
export function seenIn(records: readonly LogRecord[]): Seen {
  const seen = new Map<OriginId, number>()
  for (const record of records) addSeen(seen, record)
  return seen
}

/** Advances the version vector `seen` past one more log record. */
export function addSeen(seen: Map<OriginId, number>, record: LogRecord): void {
  if (record.kind === 'write') raise(seen, record.origin, record.upTo)
  else if (record.kind === 'commit' || record.kind === 'reconciled' || record.kind === 'vector')
    for (const [origin, time] of record.versionVector) raise(seen, origin, time)
}

function raise(seen: Map<OriginId, number>, origin: OriginId, time: number): void {
  if (time > (seen.get(origin) ?? 0)) seen.set(origin, time)
}
