/** The flags with which `history` and `revert` select changes. */

import { moment } from '../../diagnosis/words.ts'
import type { Selection } from '../../undo/selection.ts'
import { parseTime, resolveTime, type TypedTime } from '../command/typed-time.ts'
import { usage } from '../command/verb.ts'

export const SELECTION_FLAGS = {
  since: {
    type: 'string',
    isTypedOnly: true,
    describe:
      'only changes from this time on: a duration such as 10m, a time such as 2026-03-01T14:30Z, or a Unix time',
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

/** `nowMs` is the time of the node, because this machine's clock may be wrong. */
export function selectionOf({ since, until, by }: SelectionArgs, nowMs: number): Selection {
  const fromMs = since === undefined ? Number.NEGATIVE_INFINITY : resolveTime(since, nowMs)
  const toMs = until === undefined ? Number.POSITIVE_INFINITY : resolveTime(until, nowMs)
  if (fromMs > toMs) throw usage('--since must not be later than --until')
  // An unset variable in a script becomes an empty name.
  if (by === '') throw usage('--by is empty')
  return { fromMs, toMs, by, isSliding: since?.kind === 'ago' }
}

/** The period as absolute times, so that a slip in `--since` shows. */
export function periodWords({ fromMs, toMs }: Selection, nowMs: number): string {
  const end = moment(Math.min(toMs, nowMs))
  return Number.isFinite(fromMs) ? `from ${moment(fromMs)} to ${end}` : `up to ${end}`
}
