/** Decides from an undo and the current entry of its key whether a revert writes, and what. */

import { ABSENT, hasContent, type KeyState } from '../core/history/revision.ts'
import { type Entry, isSameWrite } from '../core/model/entry.ts'
import type { Change } from '../core/model/write-request.ts'
import { countOf, hasExpired, isSameExpiry, isSameValue, kindWords, stateOf } from './key-states.ts'
import type { LostCount, Undo } from './undo.ts'

export interface Restoration {
  readonly kind: 'restored'
  readonly key: string
  readonly from: KeyState
  readonly to: KeyState
  /** They apply only if the key still has the entry that was read. */
  readonly changes: readonly Change[]
}

export type Verdict =
  | Restoration
  | { readonly kind: 'unchanged'; readonly key: string }
  | { readonly kind: 'skipped'; readonly key: string; readonly reason: string }

/** What to write, or why not. */
type Goal = KeyState | 'unchanged' | { readonly reason: string }

export const CHANGED_SINCE = 'changed since'
const REVERTED_SINCE = 'reverted to another value since; to undo that too, give --since as a time, and no --by'
/** Sums of fractions are not exact. */
const COUNT_TOLERANCE = 4 * Number.EPSILON

export function verdictOn(undo: Undo, entry: Entry | undefined, isCounter: boolean, nowMs: number): Verdict {
  const { key } = undo.latest
  const from = stateOf(entry, isCounter)
  const to = goalOf(undo, from, entry, nowMs)
  if (to === 'unchanged') return { kind: 'unchanged', key }
  if ('reason' in to) return { kind: 'skipped', key, reason: to.reason }
  if (undo.isReverted) return { kind: 'skipped', key, reason: REVERTED_SINCE }
  const ifVersion = entry?.kind === 'live' ? { time: entry.time, origin: entry.origin } : null
  const ttlMs = to.expiresAt === undefined ? undefined : Math.max(1, Math.ceil(to.expiresAt - nowMs))
  const change: Change =
    to.kind === 'absent'
      ? { kind: 'delete', key, ifVersion, isRevert: true }
      : { kind: 'put', key, value: to.value, ttlMs, ifVersion, isRevert: true }
  // Unlike two additions, two concurrent puts of the total count once. Adding nothing tells the node that it is a counter.
  const changes: Change[] = to.kind === 'counter' ? [change, { kind: 'add', key, element: '', by: 0 }] : [change]
  return { kind: 'restored', key, from, to, changes }
}

function goalOf(undo: Undo, current: KeyState, entry: Entry | undefined, nowMs: number): Goal {
  const { target, latest, lostCount } = undo
  if (target === undefined) return { reason: CHANGED_SINCE }
  if (target.kind !== 'absent' && !hasContent(target))
    return { reason: `cannot be restored: the history does not keep the content of ${kindWords(target)}` }
  if (hasExpired(target, nowMs)) return { reason: 'cannot be restored: the old value would have expired by now' }
  if (lostCount !== undefined && keepsIncrements(lostCount, target, latest.after, current))
    return counterGoal(undo, lostCount, target, current)
  if (isSameValue(target, current) && isSameExpiry(target, current)) return 'unchanged'
  // An agreed read writes the same bytes with a new version, so equal values suffice.
  const expected = hasExpired(latest.after, nowMs) && current.kind === 'absent' ? ABSENT : latest.after
  const isUntouched =
    isSameValue(expected, current) || (latest.after.kind === 'large' && isSameWrite(entry, latest.version))
  if (isUntouched && isSameExpiry(expected, current)) return target
  const isCollection = ['map', 'set', 'ranking'].includes(expected.kind)
  return {
    reason: isCollection ? `is now ${kindWords(expected)}, whose elements may have changed since` : CHANGED_SINCE,
  }
}

/** Whether the key is or was a counter, and only increments have followed its latest revision. */
function keepsIncrements({ wasCounter }: LostCount, target: KeyState, latest: KeyState, current: KeyState): boolean {
  if (current.kind === 'counter') return wasCounter || target.kind !== 'absent'
  return wasCounter && isSameValue(latest, current)
}

function counterGoal(undo: Undo, { amount, isFromOneNode }: LostCount, target: KeyState, current: KeyState): Goal {
  const latest = undo.latest.after
  const scale = Math.max(Math.abs(countOf(target)), Math.abs(countOf(latest)))
  const isMissing = current.kind === 'absent' && target.kind !== 'absent'
  if (Math.abs(amount) <= COUNT_TOLERANCE * scale && !isMissing) return 'unchanged'
  if (!isFromOneNode) return { reason: 'cannot be restored: several nodes have set or deleted this counter' }
  if (undo.mayMissChanges && !isSameValue(latest, current))
    return { reason: 'changed since, and the history has a gap in which the counter may have been set' }
  const total = countOf(current) + amount
  if (!Number.isFinite(total)) return { reason: CHANGED_SINCE }
  if (total === 0 && target.kind === 'absent') return ABSENT
  const { expiresAt } = isSameExpiry(latest, current) ? target : current
  return { kind: 'counter', value: Buffer.from(String(total)), expiresAt }
}
