/**
 * Parses a point in time as people type it: `10m`, `10 minutes ago`, `2026-03-01T14:30Z` or a Unix time. A revert deletes
 * what was created since then, so an ambiguous time is refused, and no error suggests a much earlier one.
 */

import { toMs, unixMsOf } from '../../client/calls/time-span.ts'
import { usage } from './verb.ts'

export type TypedTime = { readonly kind: 'ago' | 'at'; readonly ms: number }

export const TIME_FORMS = 'a duration such as 10m, a time such as 2026-03-01T14:30Z, or a Unix time'

const YEAR_MS = 365 * 86_400_000
const AGO_MS_MAX = 100 * YEAR_MS
/** ISO 8601, or the form that the commands print. */
const DATE_TIME = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?))? ?(Z|UTC|[+-]\d\d:?\d\d)?$/i

/** Throws `ERR_USAGE` with `flag` in its message. */
export function parseTime(typed: string, flag: string): TypedTime {
  const text = typed.trim()
  const atMs = unixMsOf(text.replace(/^@/, '')) ?? dateMsOf(text, flag)
  if (atMs !== undefined) return { kind: 'at', ms: atMs }
  const isDuration = /^[\d.]+ ?[a-z]/i.test(text)
  if (!isDuration) throw usage(`${flag} must be ${TIME_FORMS}, not ${JSON.stringify(typed)}${causeOf(text)}`)
  const digits = text.replace(/m?s$/, '')
  const isRecentUnixTime = Math.abs((unixMsOf(digits) ?? 0) - Date.now()) < YEAR_MS
  if (isRecentUnixTime) throw usage(`${flag} has a unit, but looks like a Unix time: for that time, write ${digits}`)
  return { kind: 'ago', ms: toMs(flag, text.replace(/ ago$/, ''), AGO_MS_MAX) }
}

/** In Unix ms. `nowMs` should be the time of the node, because this machine's clock may be wrong. */
export function resolveTime({ kind, ms }: TypedTime, nowMs: number): number {
  return kind === 'ago' ? nowMs - ms : ms
}

/** A time without a zone is refused: the output is in UTC, while most people would mean their local time. */
function dateMsOf(text: string, flag: string): number | undefined {
  const [, day, time = '00:00', zone] = DATE_TIME.exec(text) ?? []
  const ms = Date.parse(`${day}T${time}${zone?.replace(/UTC/i, 'Z') ?? 'Z'}`)
  // `Date` would turn 30 February into a day in March.
  if (Number.isNaN(ms) || new Date(`${day}`).toISOString().slice(0, 10) !== day) return undefined
  if (zone !== undefined) return ms
  const local = `${day}T${time}`
  throw usage(`${flag} needs a time zone: ${local}${localZoneAt(local)} is this machine's time, and ${local}Z is UTC`)
}

function localZoneAt(localTime: string): string {
  const behindMinutes = new Date(localTime).getTimezoneOffset()
  const hoursAndMinutes = new Date(Math.abs(behindMinutes) * 60_000).toISOString().slice(11, 16)
  return `${behindMinutes > 0 ? '-' : '+'}${hoursAndMinutes}`
}

function causeOf(text: string): string {
  if (/^\d+[/.]\d+[/.]\d+/.test(text)) return ': the order of day and month is ambiguous'
  if (/^[\d.]+$/.test(text)) return ': a duration needs a unit, and a Unix time has 10 or 13 digits'
  return /^(\d\d?:\d\d|today|yesterday)/i.test(text) ? ': it needs a date and a time zone' : ''
}
