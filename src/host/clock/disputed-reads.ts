/**
 * Refuses reads whose answer depends on a wrong clock. A node that has believed such a clock would otherwise report
 * that valid values do not exist, or return expired ones. A value is *disputed* if it has expired by only one of two
 * times: that of this node, and that of the members. All other values stay readable.
 */

import { HearsayError } from '../../core/errors.ts'
import { CLOCK_ADVICE } from '../../core/membership/clock-skew-detector.ts'
import type { Entry } from '../../core/model/entry.ts'
import { collectionKeyOf, shownKeyOf } from '../../core/model/hidden-key.ts'
import { unixMsFromHlc } from '../../core/model/hybrid-clock.ts'
import { inRange, type KeyRange } from '../../core/model/key-range.ts'
import { nameOf, type OriginId } from '../../core/model/origin.ts'
import type { Now } from '../../core/protocol/step.ts'
import type { Replica } from '../../core/replica.ts'

/** A range with more entries may be refused if any value of the store is disputed. */
const CHECKED_ENTRIES_MAX = 1_000

/** A key, several keys or a range. */
export type ReadTarget = string | readonly string[] | KeyRange

export class DisputedReads {
  readonly #replica: () => Replica
  readonly #now: () => Now

  constructor(replica: () => Replica, now: () => Now) {
    this.#replica = replica
    this.#now = now
  }

  /** False while the clocks agree, so that callers need not collect their keys. */
  get isPossible(): boolean {
    return this.#replica().clockSkewDetector.dispute !== undefined
  }

  /** Throws `ERR_CLOCK_SKEW` if one of the values is disputed. */
  check(target: ReadTarget): void {
    if (!this.isPossible) return
    if (typeof target === 'string') this.#checkKey(target)
    else if ('length' in target) for (const key of target) this.#checkKey(key)
    else {
      const refusal = this.refusalOfRange(target)
      if (refusal !== undefined) throw refusal
    }
  }

  #checkKey(key: string): void {
    const { values, store } = this.#replica()
    const entry = values.visible.merged(key) ?? store.heldWithoutValue(key)
    if (entry !== undefined && this.#isDisputed(entry)) throw this.#error()
  }

  refusalOfRange(range: KeyRange): HearsayError | undefined {
    if (!this.isPossible) return undefined
    const { visible } = this.#replica().values
    const owner = visible.merged(collectionKeyOf(range) ?? '')
    if (owner !== undefined) return this.#isDisputed(owner) ? this.#error() : undefined
    let checked = 0
    let isDisputed = false
    visible.walk(range, false, (entry) => {
      checked++
      isDisputed = checked > CHECKED_ENTRIES_MAX ? this.#mayBeDisputed(range) : this.#isDisputed(entry)
      return !isDisputed && checked <= CHECKED_ENTRIES_MAX
    })
    return isDisputed ? this.#error() : undefined
  }

  /** Whether a range that is too long to be checked entry by entry may contain a disputed value. */
  #mayBeDisputed(range: KeyRange): boolean {
    const { clockSkewDetector, members, store } = this.#replica()
    const { dispute } = clockSkewDetector
    if (dispute?.kind === 'outvoted') return this.#isAnyDisputed(this.#now().monoMs + dispute.offsetMs)
    // In a tie, this node's clock may be the right one, so disputed values of other ranges should not stop the read.
    let checked = 0
    for (const { heartbeat } of members.values()) {
      const contraryMs = this.#contraryTimeMs(heartbeat.origin)
      if (contraryMs === undefined) continue
      for (const { key } of store.lapsedAfter(contraryMs, heartbeat.origin)) {
        checked++
        if (checked > CHECKED_ENTRIES_MAX || inRange(shownKeyOf(key), range)) return true
      }
    }
    return false
  }

  /** Whether this node refuses some reads, and a member with correct timestamps can serve them instead. */
  get shouldBeAvoided(): boolean {
    const { clockSkewDetector, members, linked, options } = this.#replica()
    const { dispute } = clockSkewDetector
    if (dispute?.kind !== 'outvoted') return false
    const contraryMs = this.#now().monoMs + dispute.offsetMs
    const hasCorrectTime = (peer: string): boolean =>
      Math.abs(unixMsFromHlc(members.get(peer)?.heartbeat.closedTime ?? 0) - contraryMs) <= options.maxClockSkewMs
    return [...linked].some(hasCorrectTime) && this.#isAnyDisputed(contraryMs)
  }

  /** The time of the majority. Without a majority, a value should live as long as the clock of its author says. */
  #contraryTimeMs(origin: OriginId): number | undefined {
    const { clockSkewDetector, members, options } = this.#replica()
    const { dispute } = clockSkewDetector
    if (dispute?.kind === 'outvoted') return this.#now().monoMs + dispute.offsetMs
    const author = members.get(nameOf(origin))?.heartbeat
    if (dispute === undefined || author?.origin !== origin) return undefined
    const authorMs = unixMsFromHlc(author.closedTime)
    return this.#ownMs - authorMs > options.maxClockSkewMs ? authorMs : undefined
  }

  #isDisputed({ key, kind, origin, expiresAt }: Entry): boolean {
    const contraryMs = this.#contraryTimeMs(origin)
    if (contraryMs === undefined) return false
    // The tombstone of a merged value does not say whether the value has expired, or when.
    if (kind === 'tombstone') return this.#replica().values.families.has(key)
    if (expiresAt === undefined) return false
    const hasExpiredHere = expiresAt <= this.#ownMs
    const hasExpiredThere = expiresAt <= contraryMs
    return hasExpiredHere !== hasExpiredThere
  }

  #isAnyDisputed(contraryMs: number): boolean {
    const { store } = this.#replica()
    const [hidden] = store.lapsedAfter(contraryMs)
    return hidden !== undefined || store.nextExpiry <= contraryMs
  }

  get #ownMs(): number {
    return this.#replica().readMs(this.#now())
  }

  #error(): HearsayError {
    const advice = CLOCK_ADVICE[this.#replica().clockSkewDetector.state] || '; correct the clock that is wrong'
    const reason =
      "this node cannot tell whether a value has expired, because its time differs from the members' clocks"
    return new HearsayError('ERR_CLOCK_SKEW', reason + advice)
  }
}
