/**
 * The shard of a run: all that this run has added to one element. Only the run itself writes it, so that no addition of
 * another run is lost. It may carry a reset context, which says up to where the counts of all runs are over.
 *
 * In its entry a shard is JSON: `[since, at, count, context, aloneAt]`, where missing fields at the end are left out. A
 * context is `[time, run, compactedAt, sum, isThere, [[run, at, count, isGone, resetAt, resetCount], …]]`.
 */

import { isNatural, readNaturals, writeNaturals } from '../model/json-text.ts'
import { keyBytesOf, readKey } from '../store/table/key-bytes.ts'

export interface CounterShard {
  /** HLC at which the run began this count. */
  readonly since: number
  /** HLC of the latest addition; 0 before the first. */
  readonly at: number
  /** The sum of all additions since then. */
  readonly count: number
  readonly context?: ResetContext | undefined
  /** HLC at which this was the only shard left of a deleted counter. */
  readonly aloneAt?: number | undefined
}

/**
 * Written by a reset, which takes away what its node has seen, or by a compaction, which adds up the counts of ended runs. A
 * compaction goes on behind the reset that it has seen, and keeps its time and run.
 */
export interface ResetContext {
  /** HLC of the reset; 0 if there was none. */
  readonly time: number
  /** The run that made the reset. */
  readonly run: string
  /** HLC of the compaction; 0 for a reset. */
  readonly compactedAt: number
  /** The counts that compactions have taken in. */
  readonly sum: number
  /** Whether the compacted counts make the element exist. */
  readonly isThere: boolean
  /** Run → up to where its count is over, or part of `sum`. */
  readonly seen: ReadonlyMap<string, Position>
}

/** A point in the count of a run. */
export interface Dot {
  readonly at: number
  readonly count: number
}

export interface Position extends Dot {
  /** The shard has been missing since the last compaction. It may still be on its way to other nodes. */
  readonly isGone: boolean
  /** Only in a compaction: up to where resets have ended the count. The rest is part of the sum. */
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

/** The shard in these bytes, which a node has written. Other bytes count nothing, so that they stop no node. */
export function decodeShard(bytes: Uint8Array): CounterShard {
  try {
    const [since, at, count, context, aloneAt] = (readNaturals(bytes) ??
      JSON.parse(readKey(bytes, 0, bytes.length))) as Packed
    return { since, at, count, context: context && readContext(context), aloneAt }
  } catch {
    return { since: 0, at: 0, count: 0 }
  }
}

/** Three numbers take at most so many bytes. Only a context or a marker has a string. */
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
]

function packContext({ time, run, compactedAt, sum, isThere, seen }: ResetContext): PackedContext {
  const positions = [...seen].map(([of, { at, count, isGone, reset }]): PackedContext[5][number] =>
    reset === undefined ? [of, at, count, isGone] : [of, at, count, isGone, reset.at, reset.count],
  )
  return [time, run, compactedAt, sum, isThere, positions]
}

function readContext([time, run, compactedAt, sum, isThere, seen]: PackedContext): ResetContext {
  const positions = seen.map(([of, at, count, isGone, resetAt, resetCount = 0]) => {
    const reset = resetAt === undefined ? undefined : { at: resetAt, count: resetCount }
    return [of, { at, count, isGone, reset }] as const
  })
  return { time, run, compactedAt, sum, isThere, seen: new Map(positions) }
}
