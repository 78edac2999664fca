/**
 * Decides whether a read must heed a *doubt*: a range that a voter has forgotten, or that served only reads. A late
 * write from such a range may take effect after the read, like any write of unknown outcome. That breaks the order of
 * agreed calls only if its author had missed the agreed write or the expiry on which the result depends.
 */

import { collectableFrom, type Entry, mayBeAgreed, valueVersionOf } from '../model/entry.ts'
import type { AgreementMessage, Grant } from '../protocol/agreement-message.ts'

/** What the coordinator has of the key. Times are HLC. */
interface OwnView {
  readonly held: Entry | undefined
  readonly hasExpired: boolean
  /** Its collection floor for this key. */
  readonly floor: number
  readonly settledTime: number
}

/**
 * The rule `settled`: a coordinator that has the writes which `grants` report may use the time of their voters. A time
 * ahead of its `clock` may date from before a clock reset. Merely capping it would still settle every entry.
 */
export function settledTimeOf(ownTime: number, grants: readonly Grant[], clock: number): number {
  const reported = grants.map(({ doubts }) => doubts?.settledTime ?? 0)
  return Math.max(ownTime, ...reported.filter((time) => time <= clock))
}

/** The rule `doubt`. */
export function mayBeContradicted(own: OwnView, grants: readonly Grant[]): boolean {
  const { held, hasExpired, settledTime } = own
  // The rule `reading`: a range for reads holds at most a removal, which can only contradict a value.
  const mayHoldWrite = grants.some(({ doubts }) => doubts?.hasForgottenWrite === true)
  const showsValue = held?.kind === 'live' && !hasExpired
  if (!mayHoldWrite && !showsValue) return false
  const writtenAt = held === undefined ? 0 : valueVersionOf(held).time
  // The rule `absent`: a node without an entry may have collected an agreed delete.
  const floors = [own, ...grants].filter((party) => party.held === undefined).map(({ floor }) => floor)
  if (floors.some((floor) => floor > Math.max(settledTime, writtenAt))) return true
  if (held === undefined) return false
  // The rule `end`: a late renewal has seen the value, even a plain one, but not its expiry.
  if (!hasExpired && !mayBeAgreed(held)) return false
  const changedAt = hasExpired ? collectableFrom(held) : writtenAt
  return changedAt > settledTime
}

/** For a node of the previous release, to which every open range counts. */
export function withoutDoubts(message: AgreementMessage): AgreementMessage {
  if (message.kind === 'ask') return { ...message, isForReads: false }
  return message.kind === 'grant' ? { ...message, doubts: undefined } : message
}
