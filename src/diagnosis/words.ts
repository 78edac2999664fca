/** Formats counts, times and addresses for people, in terminals, the dashboard and logs. */

import type { MemberStatus } from '../core/protocol/message.ts'

export { size } from '../core/model/byte-size.ts'

/** Matches the password in `ws://ada:secret@host` and in `ada:secret@host:7070`. */
const PASSWORD = /(?<=:\/\/[^\s/:@]*:)[^\s/@]+(?=@)|(?<=[^\s/:@]:)[^\s/@,]+(?=@[^\s/@,]+:\d)/g

/** Hides the passwords of addresses, as in `ws://ada:…@host:7070`, for screens and logs. */
export function withoutPasswords(text: string): string {
  return text.replace(PASSWORD, '…')
}

export function count(n: number, one: string, many: string = `${one}s`): string {
  return `${n.toLocaleString('en-US')} ${n === 1 ? one : many}`
}

/** The form that agrees with the number of items, as in `byNumber(names, 'has', 'have')`. */
export function byNumber(items: readonly unknown[], one: string, many: string): string {
  return items.length === 1 ? one : many
}

/** `n1, n2 and n3` */
export function listWords(names: readonly string[]): string {
  return names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`
}

/** Longer lists of names are replaced by a count. */
export const NAMES_MAX = 8

/** `n1, n2 and n3`, or `39 nodes` */
export function namesOrCount(names: readonly string[]): string {
  return names.length > NAMES_MAX ? `${names.length} nodes` : listWords(names)
}

/** `420 ms`, `3.2 s`, `5 min`, `7.5 h`, `12 days`. */
export function duration(ms: number): string {
  if (ms < 1_000) return `${Math.round(ms)} ms`
  if (ms < 60_000) return `${(ms / 1_000).toFixed(1)} s`
  if (ms < 3_600_000) return `${Math.round(ms / 60_000)} min`
  if (ms < 172_800_000) return `${(ms / 3_600_000).toFixed(1)} h`
  return `${Math.round(ms / 86_400_000)} days`
}

/** `+3 ms`, `−1 min` */
export function signed(ms: number): string {
  return `${ms < 0 ? '−' : '+'}${duration(Math.abs(ms))}`
}

/** `2025-03-01 12:00:00.000 UTC`. */
export function moment(unixMs: number): string {
  const date = new Date(unixMs)
  return Number.isNaN(date.getTime()) ? String(unixMs) : date.toISOString().replace('T', ' ').replace('Z', ' UTC')
}

/** Like `moment`, but in local time: `14:03:07.385`, or `2026-12-21 14:03:07.385` on another day. */
export function localMoment(unixMs: number, nowMs: number): string {
  const [day, time] = localDayAndTime(unixMs)
  return day === localDayAndTime(nowMs)[0] ? `${time}` : `${day} ${time}`
}

function localDayAndTime(unixMs: number): readonly string[] {
  return moment(unixMs - new Date(unixMs).getTimezoneOffset() * 60_000).split(' ')
}

/** The status `left` is shown as `stopped`, because it means a clean shutdown, and not a removal by `hearsay leave`. */
export function statusWord(status: MemberStatus): string {
  return status === 'left' ? 'stopped' : status
}
