/**
 * A shard stores everything that one run has added to one element. Only that run adds to it, so concurrent additions
 * never overwrite each other. It may also carry a reset context, which records how much of each run's count was reset.
 *
 * A shard is stored as JSON: `[since, at, count, context]`, omitting a missing context. A context is
 * `[time, run, compactedAt, sum, isThere, [[run, at, count, isGone, resetAt, resetCount], …], askedAt, follows, followsRun]`.
 * Releases up to 0.9.0 ignore the last two fields.
 *
 * A count with more digits than a double is a JSON number with a capital E, such as `12345678960000015E-8`. Releases up
 * to 0.9.0 read it as the nearest double.
 *
 * `beganMs` is stored as a fraction of `since`: three zeros, then the milliseconds from `beganMs` to `at`. That fraction
 * is too small for a double, so releases up to 0.9.0 read `since` unchanged.
 */

import { unixMsFromHlc } from '../model/hybrid-clock.ts'
import { isNatural, readNaturals, writeNaturals } from '../model/json-text.ts'
import { keyBytesOf, readKey } from '../store/table/key-bytes.ts'
import type { Count } from './sums.ts'

/** Its count is the sum of all additions from `since` to `at`. */
export interface CounterShard extends Count {
  /** HLC at which the run began this count. */
  readonly since: number
  /** HLC of the latest addition; 0 before the first. */
  readonly at: number
  /** The rule `anew`: when the value to which this count belongs began, in Unix ms. `undefined` means at `since`. */
  readonly beganMs?: number | undefined
  readonly context?: ResetContext | undefined
  /** A fifth field, which only releases up to 0.9.0 write: they rewrite the last shard of a deleted counter with it. */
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
  readonly askedAt?: number | undefined
  /**
   * The rule `late`: the `compactedAt` of the latest sum that a reset has seen, or of the sum that a compaction extends; 0
   * if there is none. Missing in the contexts of releases up to 0.9.0.
   */
  readonly follows?: number | undefined
  /** Only in a compaction that extends a sum: the run that has written that sum. */
  readonly followsRun?: string | undefined
}

/** A point in the count of a run. */
export interface Dot extends Count {
  readonly at: number
}

export interface Position extends Dot {
  /** The shard was already deleted here at the last compaction. Other nodes may still receive it. */
  readonly isGone: boolean
  /** Only in a compaction: the point up to which the count was reset. The remainder is included in the sum. */
  readonly reset?: Dot | undefined
}

/** The position at a point of a shard or of another context. */
export function positionAt({ at, count, exact }: Dot, isGone = false, reset?: Dot): Position {
  return { at, count, exact, isGone, reset }
}

const COMMA = ','.charCodeAt(0)
const POINT = '.'.charCodeAt(0)
const ZERO = '0'.charCodeAt(0)

export function encodeShard(shard: CounterShard): Uint8Array {
  const bytes = encodeFields(shard)
  if (shard.beganMs === undefined) return bytes
  const ageMs = Math.max(0, unixMsFromHlc(shard.at) - shard.beganMs)
  const comma = bytes.indexOf(COMMA)
  return spliced(bytes, comma, comma, `.000${ageMs}`)
}

/** A copy in which ASCII text replaces the bytes from `from` to `to`. */
function spliced(bytes: Uint8Array, from: number, to: number, text: string): Uint8Array {
  const copy = new Uint8Array(bytes.length - (to - from) + text.length)
  let length = 0
  for (let at = 0; at < from; at++) copy[length++] = bytes[at] ?? 0
  for (let at = 0; at < text.length; at++) copy[length++] = text.charCodeAt(at)
  for (let at = to; at < bytes.length; at++) copy[length++] = bytes[at] ?? 0
  return copy
}

function encodeFields(shard: CounterShard): Uint8Array {
  const { since, at, count, exact, context } = shard
  const dot = [since, at, count]
  const isBare = exact === undefined && context === undefined
  if (isBare && dot.every(isNatural)) return writeNaturals(dot)
  const fields: unknown[] = [since, at, packCount(shard)]
  if (context !== undefined) fields.push(packContext(context))
  return keyBytesOf(JSON.stringify(fields))
}

/** Malformed bytes decode as an empty shard, so that they cannot crash a node. */
export function decodeShard(bytes: Uint8Array): CounterShard {
  const comma = bytes.indexOf(COMMA)
  const point = comma < 0 ? -1 : bytes.lastIndexOf(POINT, comma)
  if (point < 0) return decodeFields(bytes, undefined)
  let ageMs = 0
  for (let at = point + 1; at < comma; at++) ageMs = 10 * ageMs + (bytes[at] ?? ZERO) - ZERO
  return decodeFields(spliced(bytes, point, comma, ''), ageMs)
}

function decodeFields(bytes: Uint8Array, ageMs: number | undefined): CounterShard {
  try {
    const [since, at, packed, context, aloneAt] = (readNaturals(bytes) ?? parseShard(bytes)) as Packed
    const { count, exact } = readDot(at, packed)
    const beganMs = ageMs === undefined ? undefined : unixMsFromHlc(at) - ageMs
    return { since, at, count, exact, beganMs, context: context && readContext(context), aloneAt }
  } catch {
    return { since: 0, at: 0, count: 0 }
  }
}

/** The maximum size of a shard with only three numbers. Only contexts and markers contain quotes. */
const BARE_COUNT_BYTES_MAX = 80
const QUOTE = '"'.charCodeAt(0)

/** Whether these bytes are a shard with a count and nothing else. */
export function isBareCount(bytes: Uint8Array, from: number, to: number): boolean {
  if (to - from > BARE_COUNT_BYTES_MAX) return false
  for (let at = from; at < to; at++) if (bytes[at] === QUOTE) return false
  return true
}

/** No sum of doubles needs a longer exponent. */
const LONG_COUNT = /^-?\d+E-?\d{1,3}$/

/** Leaves long counts as text. A reviver makes parsing several times slower, so other shards get none. */
function parseShard(bytes: Uint8Array): unknown {
  const text = readKey(bytes, 0, bytes.length)
  if (!/\dE-?\d/.test(text)) return JSON.parse(text)
  return JSON.parse(text, (_, value, { source = '' }) => (LONG_COUNT.test(source) ? source : value))
}

function packCount({ count, exact }: Count): unknown {
  return exact === undefined ? count : JSON.rawJSON(exact)
}

function readDot(at: number, count: PackedCount): Dot {
  if (typeof count === 'number') return { at, count, exact: undefined }
  return { at, count: Number(count), exact: LONG_COUNT.test(count) ? count : undefined }
}

type PackedCount = number | string
type Packed = [since: number, at: number, count: PackedCount, context?: PackedContext, aloneAt?: number]
type PackedContext = [
  time: number,
  run: string,
  compactedAt: number,
  sum: number,
  isThere: boolean,
  seen: [run: string, at: number, count: PackedCount, isGone: boolean, resetAt?: number, resetCount?: PackedCount][],
  askedAt?: number,
  follows?: number,
  followsRun?: string,
]

function packContext(context: ResetContext): unknown[] {
  const { time, run, compactedAt, sum, isThere, seen, askedAt, follows, followsRun } = context
  const positions = [...seen].map(([of, position]) => {
    const { at, isGone, reset } = position
    const fields = [of, at, packCount(position), isGone]
    return reset === undefined ? fields : [...fields, reset.at, packCount(reset)]
  })
  const packed = [time, run, compactedAt, sum, isThere, positions]
  // An `askedAt` of 0 means the same as none, in every release.
  if (askedAt !== undefined || follows !== undefined) packed.push(askedAt ?? 0)
  if (follows !== undefined) packed.push(follows)
  if (followsRun !== undefined) packed.push(followsRun)
  return packed
}

function readContext(packed: PackedContext): ResetContext {
  const [time, run, compactedAt, sum, isThere, seen, askedAt, follows, followsRun] = packed
  const positions = seen.map(([of, at, count, isGone, resetAt, resetCount = 0]) => {
    const reset = resetAt === undefined ? undefined : readDot(resetAt, resetCount)
    return [of, positionAt(readDot(at, count), isGone, reset)] as const
  })
  return {
    time,
    run,
    compactedAt,
    sum,
    isThere,
    seen: new Map(positions),
    askedAt: askedAt || undefined,
    follows,
    followsRun,
  }
}
