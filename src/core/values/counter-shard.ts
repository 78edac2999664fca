/**
 * A shard stores everything that one run has added to one element. Only that run adds to it, so concurrent additions
 * never overwrite each other. It may also carry a reset context, which records how much of each run's count was reset.
 *
 * A shard is stored as JSON: `[since, at, count, context, aloneAt]`, omitting missing fields at the end. A context is
 * `[time, run, compactedAt, sum, isThere, [[run, at, count, isGone, resetAt, resetCount], …], askedAt]`.
 */

import { isNatural, readNaturals, writeNaturals } from '../model/json-text.ts'
import { keyBytesOf, readKey } from '../store/table/key-bytes.ts'

export interface CounterShard {
  /** HLC at which the run began this count. */
  readonly since: number
  /** HLC of the latest addition; 0 before the first. */
  readonly at: number
  /** The sum of all additions since the count began. */
  readonly count: number
  readonly context?: ResetContext | undefined
  /** HLC at which this was the only shard left of a deleted counter. */
  readonly aloneAt?: number | undefined
}

/**
 * Written by a reset, which cancels the counts that its node has seen, or by a compaction, which sums the counts of
 * ended runs. A compaction builds on the latest reset that it has seen, and keeps that reset's `time` and `run`.
 */
export interface ResetContext {
  /** HLC of the reset; 0 if there was none. */
  readonly time: number
  /** The run that made the reset. */
  readonly run: string
  /** HLC of the compaction; 0 for a reset. */
  readonly compactedAt: number
  /** The sum of the compacted counts. */
  readonly sum: number
  /** Whether the compacted counts make the element exist. */
  readonly isThere: boolean
  /** For each run, the point up to which its count was reset or is included in `sum`. */
  readonly seen: ReadonlyMap<string, Position>
  /** Set by a put that keeps the expiry: the HLC at which that expiry was requested. */
  readonly askedAt?: number
}

/** A point in the count of a run. */
export interface Dot {
  readonly at: number
  readonly count: number
}

export interface Position extends Dot {
  /** The shard was already deleted here at the last compaction. Other nodes may still receive it. */
  readonly isGone: boolean
  /** Only in a compaction: the point up to which the count was reset. The remainder is included in the sum. */
  readonly reset?: Dot | undefined
}

export function encodeShard({ since, at, count, context, aloneAt }: CounterShard): Uint8Array {
  const dot = [since, at, count]
  if (context === undefined && aloneAt === undefined && dot.every(isNatural)) return writeNaturals(dot)
  const fields: unknown[] = dot
  if (context !== undefined) fields.push(packContext(context))
  if (aloneAt !== undefined) fields.push(aloneAt)
  return keyBytesOf(JSON.stringify(fields))
}

/** Malformed bytes decode as an empty shard, so that they cannot crash a node. */
export function decodeShard(bytes: Uint8Array): CounterShard {
  try {
    const [since, at, count, context, aloneAt] = (readNaturals(bytes) ??
      JSON.parse(readKey(bytes, 0, bytes.length))) as Packed
    return { since, at, count, context: context && readContext(context), aloneAt }
  } catch {
    return { since: 0, at: 0, count: 0 }
  }
}

/** The maximum size of a shard with only three numbers. Only contexts and markers contain quotes. */
const BARE_COUNT_BYTES_MAX = 64
const QUOTE = '"'.charCodeAt(0)

/** Whether these bytes are a shard with a count and nothing else. */
export function isBareCount(bytes: Uint8Array, from: number, to: number): boolean {
  if (to - from > BARE_COUNT_BYTES_MAX) return false
  for (let at = from; at < to; at++) if (bytes[at] === QUOTE) return false
  return true
}

type Packed = [since: number, at: number, count: number, context?: PackedContext, aloneAt?: number]
type PackedContext = [
  time: number,
  run: string,
  compactedAt: number,
  sum: number,
  isThere: boolean,
  seen: [run: string, at: number, count: number, isGone: boolean, resetAt?: number, resetCount?: number][],
  askedAt?: number,
]

function packContext({ time, run, compactedAt, sum, isThere, seen, askedAt }: ResetContext): PackedContext {
  const positions = [...seen].map(([of, { at, count, isGone, reset }]): PackedContext[5][number] =>
    reset === undefined ? [of, at, count, isGone] : [of, at, count, isGone, reset.at, reset.count],
  )
  const packed: PackedContext = [time, run, compactedAt, sum, isThere, positions]
  if (askedAt !== undefined) packed.push(askedAt)
  return packed
}

function readContext([time, run, compactedAt, sum, isThere, seen, askedAt]: PackedContext): ResetContext {
  const positions = seen.map(([of, at, count, isGone, resetAt, resetCount = 0]) => {
    const reset = resetAt === undefined ? undefined : { at: resetAt, count: resetCount }
    return [of, { at, count, isGone, reset }] as const
  })
  const context = { time, run, compactedAt, sum, isThere, seen: new Map(positions) }
  return askedAt === undefined ? context : { ...context, askedAt }
}
