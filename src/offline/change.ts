/**
 * A change that this device has made and no node has acknowledged. A key has at most one. `VERDICTS` says what becomes of it
 * once the device sees what the nodes hold.
 */

import { compareVersions, type Entry, type Version } from '../core/model/entry.ts'
import { unixMsFromHlc } from '../core/model/hybrid-clock.ts'
import { hashesOf, joinAttempts, readAttempt, type StoredAttempt } from './attempt.ts'

/** A device may know the time of the nodes late by so much, ms. */
const LATENCY_MS = 1_000
/** A larger value lets smaller ones go first, bytes. */
export const SMALL_BYTES_MAX: number = 128 * 1024

export interface Change {
  readonly id: string
  /** The mirror that made the change. Each start of a program or a tab is another one. */
  readonly author?: string
  /** The id of the latest change of another author that the user had seen under this one. */
  readonly over?: string | undefined
  /** `undefined`: a delete. */
  readonly value: Uint8Array | undefined
  /** By the clock of the device, Unix ms. */
  readonly expiresAt: number | undefined
  /** The write that the user had seen under this change and the ones before it; `undefined`: none. */
  readonly base: Base | undefined
  /** Its page had not read the entries yet, so the base is unknown. */
  readonly isDraft?: boolean
  /** The change has taken the place of an earlier one. */
  readonly isRepeated?: boolean
  /** The values that were sent and may have arrived. */
  readonly sent: readonly StoredAttempt[]
  /** By the clock of the device, Unix ms. */
  readonly madeMs: number
  /** The same by the monotonic clock of the author. */
  readonly monoMs?: number | undefined
  /** How far the clock of the device was behind the nodes, ms; `undefined`: the device had never met a node. */
  readonly behindMs: number | undefined
  /** Later changes have greater numbers. */
  readonly order: number
}

/** The newest write of a key that the device had seen. */
export interface Base extends Version {
  readonly isGone: boolean
  /** By the clock of the nodes, Unix ms. */
  readonly expiresAt?: number | undefined
}

/**
 * `arrived`: the nodes need no write. `repeat`: write the value again, with the expiry that it has at the nodes. `wait`: the
 * node may still get what the user had seen.
 */
type Verdict = 'send' | 'arrived' | 'repeat' | 'wait' | 'conflict'

/** The state of a key at the nodes → the verdicts on a new value, and on a delete. */
const VERDICTS = {
  /** The value that the user had seen. */
  unchanged: ['send', 'send'],
  /** A value from before that one: the node is behind. */
  older: ['send', 'send'],
  /** An earlier value of this device, whose answer was lost. */
  own: ['send', 'send'],
  /** The value of the change. */
  same: ['arrived', 'arrived'],
  /** The same, but perhaps on no disk. Only an acknowledged write is safe. */
  unstable: ['repeat', 'repeat'],
  /** The value of the change, with the expiry of an earlier write. */
  earlierExpiry: ['send', 'send'],
  /** A value that the user had not seen. */
  other: ['conflict', 'conflict'],
  /** No value: the key never had one, or it has expired. */
  empty: ['send', 'arrived'],
  /** No value, but one of this device may be at another node. */
  emptyInDoubt: ['send', 'send'],
  /** No value, and the node lacks the write that the user had seen. */
  unknown: ['wait', 'wait'],
  /** Somebody has deleted the value that the user had seen, or one of this device. */
  deleted: ['conflict', 'arrived'],
} as const satisfies Record<string, readonly [Verdict, Verdict]>

/** The state of a key, as the device has learnt it. */
export interface Sight {
  readonly entry: Entry | undefined
  /** The node has the base of the change, or a later write. */
  readonly hasBase: boolean
  /** The entry has the value of the change, perhaps in other bytes. */
  readonly isSame: boolean
  /** When the user made the change, by the clock of the nodes, Unix ms. */
  readonly madeMs: number
  /** The disks of the members have what the node shows. */
  readonly isStable: boolean
  /** By the clock of the nodes, Unix ms. */
  readonly nowMs: number
}

export function judge(change: Change, sight: Sight): Verdict {
  return VERDICTS[stateOf(change, sight)][change.value === undefined ? 1 : 0]
}

function stateOf(change: Change, { entry, hasBase, isSame, madeMs, isStable, nowMs }: Sight): keyof typeof VERDICTS {
  const { base, sent } = change
  const isLater = isNewer(entry, base)
  // The rule `ownWrite`: others write the same values, so only the time tells.
  const writtenMs = isLater ? unixMsFromHlc(entry?.time ?? 0) : -Infinity
  const isOwn = (value: Uint8Array | undefined): boolean =>
    sent.map(readAttempt).some(({ hash, untilMs }) => writtenMs <= untilMs && hashesOf(value).includes(hash))
  if (entry?.kind === 'live') {
    if (!isLater) return isNewer(base, entry) ? 'older' : 'unchanged'
    if (!isSame) return isOwn(entry.value) ? 'own' : 'other'
    // Equal values are no conflict, but the later write decides the expiry. The nodes stamp a write when it arrives, so an
    // earlier write of this device may seem to be the later one.
    const hasExpiry = change.expiresAt !== undefined || entry.expiresAt !== undefined
    const isEarlierWrite = writtenMs < madeMs || (change.isRepeated === true && isOwn(entry.value))
    if (hasExpiry && isEarlierWrite) return 'earlierExpiry'
    return isStable ? 'same' : 'unstable'
  }
  const endMs = entry?.expiresAt ?? (isLater ? undefined : base?.expiresAt)
  const isOver = Number(endMs) <= nowMs + LATENCY_MS
  const hadValue = base?.isGone === false && !isOver
  if (hadValue && !hasBase) return 'unknown'
  if ((hadValue || (isLater && !isOver && sent.length > 0)) && !isOwn(undefined)) return 'deleted'
  return sent.length > 0 ? 'emptyInDoubt' : 'empty'
}

export function isNewer(version: Version | undefined, than: Version | undefined): boolean {
  return version !== undefined && (than === undefined || compareVersions(version, than) > 0)
}

export function baseOf(held: Entry | undefined): Base | undefined {
  return held && { time: held.time, origin: held.origin, isGone: held.kind === 'tombstone', expiresAt: held.expiresAt }
}

/** The same change after further values may have arrived. */
export function withSent(change: Change, sent: readonly StoredAttempt[]): Change {
  return { ...change, sent: joinAttempts(change.sent, sent) }
}

/** The same change after the device has dealt with this write. */
export function rebased(change: Change, entry: Entry | undefined): Change {
  return { ...change, base: baseOf(entry), sent: [] }
}

/**
 * The rule `inOrder`. A repeated change has no single place in the order. Then new keys go first and deletes last, so that no
 * value names a missing key.
 */
export function inSendOrder(changes: readonly (readonly [string, Change])[]): readonly (readonly [string, Change])[] {
  const hasRepeats = changes.some(([, { isRepeated }]) => isRepeated)
  const rankOf = ({ value, base }: Change): number => {
    if (Number(value?.length) > SMALL_BYTES_MAX) return 3
    return !hasRepeats ? 0 : value === undefined ? 2 : Number(base?.isGone === false)
  }
  return [...changes].sort(([, a], [, b]) => rankOf(a) - rankOf(b) || a.order - b.order)
}
