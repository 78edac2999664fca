/**
 * Parses durations as people type them: `500ms`, `10min`, `1h30m`, `2 weeks`. The unit is required. A bare number may mean
 * seconds or milliseconds, and a value that expires a thousand times too early is lost.
 */

import { HearsayError } from '../../core/errors.ts'

const UNITS: readonly (readonly [names: RegExp, ms: number])[] = [
  [/^(ms|msecs?|milliseconds?)$/, 1],
  [/^(s|secs?|seconds?)$/, 1_000],
  [/^(m|mins?|minutes?)$/, 60_000],
  [/^(h|hrs?|hours?)$/, 3_600_000],
  [/^(d|days?)$/, 86_400_000],
  [/^(w|weeks?)$/, 604_800_000],
]
const PART = /(\d+(?:\.\d+)?) ?([a-z]+) ?/gy

/** Returns whole milliseconds from 1 to `mostMs`. Throws `ERR_USAGE` with `label` in its message. */
export function toMs(label: string, text: string, mostMs: number): number {
  const ms = Math.round(sumOfParts(text.trim()))
  if (ms >= 1 && ms <= mostMs) return ms
  throw new HearsayError('ERR_USAGE', `${label} ${whyRefused(text)}`)
}

/** Reads a Unix time between 2001 and 2286, in seconds or milliseconds. Returns `undefined` for any other text. */
export function unixMsOf(text: string): number | undefined {
  if (/^[1-9]\d{9}(\.\d+)?$/.test(text)) return Math.round(Number(text) * 1_000)
  return /^[1-9]\d{12}$/.test(text) ? Number(text) : undefined
}

/** `NaN` unless the whole text consists of numbers with units, the largest unit first. */
function sumOfParts(text: string): number {
  let sumMs = 0
  let length = 0
  let previousUnitMs = Number.POSITIVE_INFINITY
  for (const [part, digits, unit = ''] of text.matchAll(PART)) {
    const unitMs = UNITS.find(([names]) => names.test(unit))?.[1]
    if (unitMs === undefined || unitMs >= previousUnitMs) return Number.NaN
    sumMs += Number(digits) * unitMs
    length += part.length
    previousUnitMs = unitMs
  }
  return length === text.length ? sumMs : Number.NaN
}

function whyRefused(text: string): string {
  const bare = text.trim()
  const quoted = JSON.stringify(text)
  const expected = `must be a duration such as 500ms, 30s, 10m, 2h or 7d, not ${quoted}`
  if (unixMsOf(bare) !== undefined) return `${expected}, which has no unit and looks like a Unix time`
  if (/^\d+(\.\d+)?$/.test(bare)) return `needs a unit (ms, s, m, h or d), as in ${bare}s or ${bare}ms, not ${quoted}`
  if (/\d ?M$/.test(bare)) return `${expected}: M could mean minutes or months`
  if (/\d ?(mo|months?|y|years?)$/.test(bare)) return `${expected}: months and years have no fixed length`
  return /\d[a-z]+ ?\d+$/.test(bare) ? `${expected}: its last number has no unit` : expected
}
