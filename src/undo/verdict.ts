/** Decides from an undo and the current state of its key whether a revert writes, and what. `README.md` has the rules. */

import { ABSENT, hasContent, type KeyState } from '../core/history/revision.ts'
import { type Entry, isSameWrite } from '../core/model/entry.ts'
import type { Change } from '../core/model/write-request.ts'
import { countOf, hasExpired, isNegligible, isSameExpiry, isSameValue, kindWords, magnitudeOf } from './key-states.ts'
import type { LostCount, Undo } from './undo.ts'

export interface Restoration {
  readonly kind: 'restored'
  readonly key: string
  readonly from: KeyState
  readonly to: KeyState
  /** They apply only if nobody has put or deleted the key since it was read. */
  readonly changes: readonly Change[]
}

export type Verdict =
  | Restoration
  | { readonly kind: 'unchanged'; readonly key: string }
  | { readonly kind: 'skipped'; readonly key: string; readonly reason: string }

/** What a verdict depends on, apart from the history of its key. */
export interface Situation {
  readonly entry: Entry | undefined
  readonly current: KeyState
  readonly nowMs: number
  /** Whether the node has the feature `counterRevert`. */
  readonly canRevertCounters: boolean
  /** Whether a changed expiry counts as a part of the mistake. */
  readonly includeTouched: boolean
  /** The key is an update of a Yjs document that other updates may need. */
  readonly isNeededUpdate: boolean
}

/** `amount` is to be added to a counter. Without it, `to` replaces the value. */
interface Write {
  readonly to: KeyState
  readonly amount?: number
}

/** What to write, or why not. */
type Goal = Write | 'unchanged' | { readonly reason: string }

export const CHANGED_SINCE = 'changed since'
const REASONS = {
  reverted: 'reverted to another value since',
  movedIn: 'was moved here from a key without a history, so this may be its only copy',
  beyondRetention: 'cannot be restored: it has earlier changes in this period, whose revisions have expired',
  touched: 'changed since, but only its expiry; --include-touched reverts such keys too',
  lock: 'may be a lock, since it was written by agreement and has an expiry',
  document: 'is a part of a Yjs document, whose other edits may depend on it',
  olderNode: 'is a counter in use, whose increments this node could lose; upgrade it, and run the command again',
} as const
/** A counter that expires sooner than this may be gone when the write arrives. */
const EXPIRY_MARGIN_MS = 10_000

export function verdictOn(undo: Undo, situation: Situation): Verdict {
  const { key } = undo.latest
  const goal = goalOf(undo, situation)
  if (goal === 'unchanged') return { kind: 'unchanged', key }
  if ('reason' in goal) return { kind: 'skipped', key, reason: goal.reason }
  const reason = harmOf(undo, goal, situation)
  if (reason !== undefined) return { kind: 'skipped', key, reason }
  return { kind: 'restored', key, from: situation.current, to: goal.to, changes: changesOf(undo, goal, situation) }
}

function goalOf(undo: Undo, situation: Situation): Goal {
  const { target, latest, lostCount } = undo
  const { current, entry, nowMs, includeTouched } = situation
  if (target === undefined) return { reason: CHANGED_SINCE }
  if (target.kind !== 'absent' && !hasContent(target))
    return { reason: `cannot be restored: the history does not keep the content of ${kindWords(target)}` }
  if (hasExpired(target, nowMs)) return { reason: 'cannot be restored: the old value would have expired by now' }
  if (lostCount !== undefined && keepsIncrements(lostCount, target, latest.after, current))
    return counterGoal(undo, lostCount, target, situation)
  if (isSameValue(target, current) && isSameExpiry(target, current)) return 'unchanged'
  const expected = hasExpired(latest.after, nowMs) && current.kind === 'absent' ? ABSENT : latest.after
  // The rule `kept`.
  if (expected.kind === 'large') return { reason: `is now ${kindWords(expected)}, which the history cannot keep` }
  if (expected.kind !== 'absent' && !hasContent(expected))
    return { reason: `is now ${kindWords(expected)}, whose elements may have changed since` }
  // The rule `newer`. An agreed read writes the same bytes with a new version, so equal plain values suffice.
  const isIncremented = current.kind === 'counter' && !isSameWrite(entry, latest.version)
  if (isIncremented || !isSameValue(expected, current)) return { reason: CHANGED_SINCE }
  return includeTouched || isSameExpiry(expected, current) ? { to: target } : { reason: REASONS.touched }
}

/** Whether the key is or was a counter, and only increments have followed its latest revision. */
function keepsIncrements({ wasCounter }: LostCount, target: KeyState, latest: KeyState, current: KeyState): boolean {
  if (current.kind === 'counter') return wasCounter || target.kind !== 'absent'
  return wasCounter && isSameValue(latest, current)
}

function counterGoal(undo: Undo, lostCount: LostCount, target: KeyState, situation: Situation): Goal {
  const { amount, isFromOneNode, isUnbroken, isTooLarge } = lostCount
  const { current, entry, includeTouched, canRevertCounters } = situation
  const { after: latest, version } = undo.latest
  const total = countOf(current) + amount
  const expiring = target.kind === 'absent' ? current : target
  const isTouched = !isSameExpiry(latest, current) && !isSameExpiry(expiring, current)
  if (isTouched && !includeTouched) return { reason: REASONS.touched }
  const isIdle = current.kind === 'absent' || isSameWrite(entry, version)
  const hasNoIncrements = isIdle && isUnbroken && isSameValue(latest, current)
  // An addition would turn any other value into a counter, and a huge one would round the old total away.
  const isPutBack = hasNoIncrements && (target.kind !== 'counter' || isTooLarge)
  if (isTooLarge && !isPutBack)
    return { reason: 'cannot be restored: this counter has been too large to count exactly' }
  const { expiresAt } = expiring
  const to: KeyState = { kind: 'counter', value: Buffer.from(String(total)), expiresAt }
  const isMissing = current.kind === 'absent' && target.kind !== 'absent'
  const hasOldTotal = isPutBack ? isSameValue(target, current) : isNegligible(amount, magnitudeOf(target, latest))
  if (hasOldTotal && isSameExpiry(to, current) && !isMissing) return 'unchanged'
  if (!isFromOneNode) return { reason: 'cannot be restored: several nodes have set or deleted this counter' }
  if (undo.mayMissChanges && !isSameValue(latest, current))
    return { reason: 'changed since, and the history has a gap in which the counter may have been set' }
  if (!Number.isFinite(total)) return { reason: CHANGED_SINCE }
  if (isPutBack) return { to: target }
  // The rule `exact`: a put or a delete would cancel increments that have arrived since the read.
  if (isIdle && total === 0 && target.kind === 'absent') return { to: ABSENT }
  if (canRevertCounters) return { to, amount }
  return isIdle ? { to } : { reason: REASONS.olderNode }
}

/** Why the write could do harm, although nobody has changed the key since. */
function harmOf(
  { obstacle, wasAgreed }: Undo,
  { to }: Write,
  { current, isNeededUpdate }: Situation,
): string | undefined {
  if (obstacle !== undefined) return REASONS[obstacle]
  // The rule `locks`.
  if (wasAgreed && !isPermanent(current) && !isPermanent(to)) return REASONS.lock
  return isNeededUpdate ? REASONS.document : undefined
}

function isPermanent({ kind, expiresAt }: KeyState): boolean {
  return kind !== 'absent' && expiresAt === undefined
}

function changesOf({ latest }: Undo, { to, amount }: Write, { entry, current, nowMs }: Situation): readonly Change[] {
  const { key } = latest
  const ifVersion = entry?.kind === 'live' ? { time: entry.time, origin: entry.origin } : null
  const ttlMs = to.expiresAt === undefined ? undefined : Math.max(1, Math.ceil(to.expiresAt - nowMs))
  if (to.kind === 'absent') return [{ kind: 'delete', key, ifVersion, isRevert: true }]
  if (amount === undefined) {
    const put: Change = { kind: 'put', key, value: to.value, ttlMs, ifVersion, isRevert: true }
    // Adding nothing tells the node that it is a counter.
    return to.kind === 'counter' ? [put, { kind: 'add', key, element: '', by: 0 }] : [put]
  }
  const condition = hasExpired(current, nowMs + EXPIRY_MARGIN_MS) ? { ifVersion } : {}
  const addition: Change = { kind: 'add', key, element: '', by: amount, reverts: latest.version, ...condition }
  return to.expiresAt === current.expiresAt ? [addition] : [addition, { kind: 'touch', key, ttlMs }]
}
