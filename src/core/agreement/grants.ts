/** What a coordinator may conclude from the grants of one key. Single-key calls and batches share these rules. */

import { type Entry, isNeverVisible, isSameWrite, valueVersionOf } from '../model/entry.ts'
import type { Grant } from '../protocol/agreement-message.ts'
import type { Now } from '../protocol/step.ts'
import type { AgreementPorts } from './agreement-ports.ts'
import { mayBeContradicted, settledTimeOf } from './doubts.ts'

/** After a denial or a missing write, further answers and pushes are awaited for this time plus two round trips. */
const GRACE_MS = 10
/** While the calls cannot run, that wait doubles with each timeout, at most this often. */
const DOUBLINGS_MAX = 8
export const PAUSE_MS_MIN = 0.1
export const PAUSE_MS_MAX = 200

/** How far a result may depend on the coordinator's entry of a key. */
export interface Finality {
  readonly held: Entry | undefined
  /** The rule `expiry`. */
  readonly needsRemoval: boolean
  /** The rule `open`: by voter, the grants without a range that could still contradict the result. */
  readonly closed: ReadonlyMap<string, Grant>
  /** The rule `same`: those of them that report this entry. */
  readonly agreeing: readonly (readonly [string, Grant])[]
}

export function graceMsOf({ roundTripMs }: AgreementPorts, doublings: number): number {
  return (GRACE_MS + 2 * roundTripMs()) * 2 ** Math.min(doublings, DOUBLINGS_MAX)
}

/**
 * The rule `cover`: the voter has a write that this node lacks. The rule `collected`: it has collected the delete of a
 * value that this node still shows.
 */
export function lacksWritesOf({ node }: AgreementPorts, { key, held, floor }: Grant, now: Now): boolean {
  const { state } = node
  if (held !== undefined) return !state.coverage.versionVector.covers(held)
  const own = state.store.heldWithoutValue(key)
  return own?.kind === 'live' && valueVersionOf(own).time <= floor && !state.noticeExpired(own, now)
}

/** `covered`: by voter, the grants that report a write which this node has. */
export function finalityOf(
  { node }: AgreementPorts,
  key: string,
  covered: ReadonlyMap<string, Grant>,
  now: Now,
): Finality {
  const { state } = node
  const held = state.store.borrow(key)
  const hasExpired = held !== undefined && state.noticeExpired(held, now)
  const needsRemoval = hasExpired && !isNeverVisible(held)
  const grants = [...covered.values()]
  const floor = state.floorOf(key)
  const settledTime = settledTimeOf(state.settled.time, grants, state.clock.now(now.wallMs))
  const heedsDoubts = mayBeContradicted({ held, hasExpired, floor, settledTime }, grants)
  const isHarmless = ({ doubts }: Grant): boolean => !heedsDoubts && doubts?.isOnlyDoubt === true
  const closed = new Map([...covered].filter(([, grant]) => !grant.isOpen || isHarmless(grant)))
  // The rule `gone`.
  const isGone = held === undefined && floor <= Math.max(node.stableTime() ?? 0, settledTime)
  const agreeing = [...closed].filter(([, grant]) => isGone || isSameWrite(grant.held, held))
  return { held, needsRemoval, closed, agreeing }
}
