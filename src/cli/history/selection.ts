/** The flags with which `history` and `revert` select changes. */

import { toMs } from '../../client/calls/time-span.ts'
import type { Revision } from '../../core/history/revision.ts'
import { nameOf } from '../../core/model/origin.ts'
import { usage } from '../command/verb.ts'

/** A time as the user has given it. */
export type TypedTime = { readonly kind: 'ago' | 'at'; readonly ms: number }

/** A hundred years. */
const AGO_MS_MAX = 100 * 365 * 86_400_000
/** ISO 8601, or the form that the commands print. */
const DATE_TIME = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?))? ?(Z|UTC|[+-]\d\d:?\d\d)?$/i

/** A time without a zone is refused: the output is in UTC, while most people would mean their local time. */
function parseTime(text: string, flag: string): TypedTime {
  if (!/[-:]/.test(text)) return { kind: 'ago', ms: toMs(flag, text, AGO_MS_MAX) }
  const [, day, time = '00:00', zone] = DATE_TIME.exec(text.trim()) ?? []
  const ms = Date.parse(`${day}T${time}${zone?.replace(/UTC/i, 'Z') ?? 'Z'}`)
  // `Date` would turn 30 February into a day in March.
  if (Number.isNaN(ms) || new Date(`${day}`).toISOString().slice(0, 10) !== day)
    throw usage(
      `${flag} must be a duration such as 10m, or a time such as 2026-03-01T14:30Z, not ${JSON.stringify(text)}`,
    )
  if (zone === undefined) throw usage(`${flag} needs a time zone, as in ${day}T${time}Z or ${day}T${time}+01:00`)
  return { kind: 'at', ms }
}

export const SELECTION_FLAGS = {
  since: {
    type: 'string',
    isTypedOnly: true,
    describe: 'only changes from this time on: a duration such as 10m, or a time such as 2026-03-01T14:30Z',
    parse: (text: string, flag: string): TypedTime => parseTime(text, flag),
  },
  until: {
    type: 'string',
    isTypedOnly: true,
    describe: 'only changes up to this time',
    parse: (text: string, flag: string): TypedTime => parseTime(text, flag),
  },
  by: {
    type: 'string',
    isTypedOnly: true,
    describe: 'only changes made with the token of this name, or without a token at the node of this name',
  },
} as const

interface SelectionArgs {
  readonly since: TypedTime | undefined
  readonly until: TypedTime | undefined
  readonly by: string | undefined
}

export interface Selection {
  /** In Unix ms, and infinite without the flag. */
  readonly fromMs: number
  readonly toMs: number
  readonly by: string | undefined
  /** Whether the same command would select another period later. */
  readonly isSliding: boolean
}

/** `nowMs` is the time of the node, because this machine's clock may be wrong. */
export function selectionOf({ since, until, by }: SelectionArgs, nowMs: number): Selection {
  const resolve = ({ kind, ms }: TypedTime): number => (kind === 'ago' ? nowMs - ms : ms)
  const fromMs = since === undefined ? Number.NEGATIVE_INFINITY : resolve(since)
  const toMs = until === undefined ? Number.POSITIVE_INFINITY : resolve(until)
  if (fromMs > toMs) throw usage('--since must not be later than --until')
  // An unset variable in a script becomes an empty name.
  if (by === '') throw usage('--by is empty')
  return { fromMs, toMs, by, isSliding: since?.kind === 'ago' }
}

export function isSelected({ fromMs, toMs, by }: Selection, revision: Revision): boolean {
  const writer = revision.by ?? nameOf(revision.version.origin)
  const isInPeriod = revision.atMs >= fromMs && revision.atMs <= toMs
  return isInPeriod && (by === undefined || by === writer)
}
