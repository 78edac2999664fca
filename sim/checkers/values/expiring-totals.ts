/**
 * Part of I30: the possible totals of a value with an expiry, such as a rate limit. Each addition and each content falls
 * into one of three classes:
 *
 * - It must be included if no reset has seen it, and no expiry has passed since, except those that were replaced in time.
 * - It must be excluded if its window is over, or if it was ended by an expiry that is agreed or has no rival.
 * - Otherwise an expiry has passed before the nodes had communicated, and it is optional. A run sums its additions in one
 *   shard, so including one includes all its later ones.
 */

import type { Entry, Version } from '../../../src/core/model/entry.ts'
import { EXPIRY_MARKER, shardPrefixOf } from '../../../src/core/model/hidden-key.ts'
import { hlcFromUnixMs, unixMsFromHlc } from '../../../src/core/model/hybrid-clock.ts'
import { lettersOf } from '../../../src/core/model/origin.ts'
import { REPLICA_DEFAULTS } from '../../../src/core/replica-options.ts'
import { ALARM } from '../../../src/core/values/markers.ts'
import type { Scene } from '../../oracle/checker.ts'
import { isRequest, survivorsOf } from '../../oracle/latest-request.ts'
import { endOf, type MadeOperation, suffixSumsByRun } from '../../oracle/value-ledger.ts'
import { type AgreedExpiry, knows, setsExpiry } from './agreed-expiry.ts'
import { ROUNDING_MS } from './marked-expiry.ts'

/** What a node has received, and its clock in Unix ms. */
export interface NodeView {
  covers(version: Version): boolean
  readonly nowMs: number
  /** Whether a call with a timestamp from the future may have replaced an expiry that seems to have passed before it. */
  readonly allowsFutureCalls?: boolean
}

/** The totals that one node may find in one value. */
export class ExpiringTotals {
  readonly #scene: Scene
  readonly #key: string
  readonly #view: NodeView
  readonly #agreement: AgreedExpiry
  readonly #calls: readonly MadeOperation[]
  /** The calls that replace an expiry. */
  readonly #setters: readonly MadeOperation[]
  /** Those whose expiry was agreed, and when. */
  readonly #agreedMs: ReadonlyMap<MadeOperation, number>
  /** The latest expiry that has passed and may have had an effect, Unix ms. */
  readonly #latestEndMs: number

  constructor(scene: Scene, agreement: AgreedExpiry, key: string, view: NodeView) {
    this.#scene = scene
    this.#key = key
    this.#view = view
    this.#agreement = agreement
    this.#calls = scene.valueLedger.allOf(key)
    this.#setters = this.#calls.filter(setsExpiry)
    const covered = this.#setters.filter(({ version }) => view.covers(version))
    const times = covered.map((ask) => [ask, agreement.agreedMs(ask, this.#calls)] as const)
    this.#agreedMs = new Map(times.filter(([, ms]) => Number.isFinite(ms)))
    const passed = this.#setters.filter((call) => endOf(call) <= view.nowMs + ROUNDING_MS)
    const effective = passed.filter((call) => !this.#wasReplacedInTime(call))
    const lateEnds = effective.flatMap((call) => this.#lateEndsOf(call)).filter((ms) => ms <= view.nowMs + ROUNDING_MS)
    this.#latestEndMs = Math.max(0, ...effective.map(endOf), ...lateEnds)
  }

  /** The rule `overdue`: the survivors of a request end its duration after the latest change that a correcting node has. */
  #lateEndsOf(ask: MadeOperation): readonly number[] {
    if (!isRequest(ask) || this.#agreedMs.has(ask)) return []
    const isAfterExpiry = ({ clockMs }: MadeOperation): boolean => clockMs > endOf(ask) + ROUNDING_MS
    if (survivorsOf(ask, this.#calls, knows, isAfterExpiry).length === 0) return []
    const durationMs = endOf(ask) - ask.clockMs
    const changes = this.#calls.filter((call) => !this.#agreement.isSpreadBefore(ask, call))
    return changes.map(({ time }) => unixMsFromHlc(time) + durationMs)
  }

  /** A missing element counts as 0. `outlived`: see `ValueLedger.expected`. */
  of(element: string, outlived?: Version): ReadonlySet<number> {
    const { valueLedger } = this.#scene
    const { covers } = this.#view
    const counted = valueLedger.countedAdditions(this.#key, element, covers)
    const certain = counted.filter((call) => !this.#mayHaveExpired(call))
    const certainSum = certain.reduce((sum, { number }) => sum + number, 0)
    const doubtful = valueLedger
      .of(this.#key, element)
      .filter((call) => call.how === 'add' && covers(call.version) && this.#mayHaveExpired(call))
      .filter((call) => !this.#isWindowOver(call) && !this.#hasExpired(call) && !this.#wasReset(call))
    const bases = this.#basesOf(element, outlived)
    return new Set([...suffixSumsByRun(doubtful)].flatMap((sum) => bases.map((base) => base + certainSum + sum)))
  }

  /** The total if every call had reached all nodes at once. Only a different total needs an exemption. */
  inOrder(element: string): number {
    const { valueLedger } = this.#scene
    const { covers, nowMs } = this.#view
    const received = this.#calls.filter(({ version }) => covers(version))
    const expiredMs = latestExpiryInOrder(received, nowMs)
    const content = valueLedger.contentOf(this.#key, element, covers)
    const changes = [
      ...valueLedger.countedAdditions(this.#key, element, covers),
      ...(content === undefined ? [] : [content]),
    ]
    return changes.filter(({ clockMs }) => clockMs >= expiredMs).reduce((sum, { number }) => sum + number, 0)
  }

  #basesOf(element: string, outlived: Version | undefined): readonly number[] {
    const { valueLedger } = this.#scene
    const { covers } = this.#view
    const latestPut = valueLedger.latestContentOf(this.#key, element, covers, outlived)
    if (latestPut === undefined || !this.#mayHaveExpired(latestPut))
      return [valueLedger.contentOf(this.#key, element, covers, outlived)?.number ?? 0]
    return outlived === undefined && this.#hasExpired(latestPut) ? [0] : [0, latestPut.number]
  }

  #wasReplacedInTime(call: MadeOperation): boolean {
    const replaces = ([ask, agreedMs]: readonly [MadeOperation, number]): boolean =>
      ask !== call && isRequest(ask) && !knows(call, ask) && agreedMs < endOf(call) - ROUNDING_MS
    return [...this.#agreedMs].some(replaces)
  }

  #mayHaveExpired(call: MadeOperation): boolean {
    return earliestMsOf(call) <= this.#latestEndMs + ROUNDING_MS
  }

  /** Whether all calls add with the same `ttl`, and every window that the addition can have joined is over. */
  #isWindowOver(addition: MadeOperation): boolean {
    // Of two windows the earlier one wins, but of two expiry markers either may.
    const hasMarkers = this.#scene.ledger.writesOf(shardPrefixOf(addition.key, EXPIRY_MARKER) + ALARM).length > 0
    if (hasMarkers || !this.#calls.every(({ how, ttlMs }) => how === 'add' && ttlMs === addition.ttlMs)) return false
    const windows = this.#setters.filter(({ time }) => time <= addition.time)
    return this.#hasPassed(addition) || (windows.length > 0 && windows.every((window) => this.#hasPassed(window)))
  }

  /**
   * A reset does not cover an addition that has expired at its node, and another node may extend that expiry. So it is
   * certain only if the nodes had finished all earlier changes of the expiry. It may also expire before the shard.
   */
  #wasReset(addition: MadeOperation): boolean {
    const isCertain = (reset: MadeOperation): boolean => {
      const rivals = this.#setters.filter((call) => call !== reset && !knows(call, reset))
      const isFinished = (call: MadeOperation): boolean =>
        knows(reset, call) && this.#agreement.isSpreadBefore(call, reset)
      const isKept = !this.#setters.some((ask) => knows(ask, reset) && this.#outlives(addition, ask))
      return this.#view.covers(reset.version) && isFinished(addition) && rivals.every(isFinished) && isKept
    }
    return this.#scene.valueLedger.resetsOf(this.#key, addition.element).some(isCertain)
  }

  /** Whether the shard of an addition was rewritten without an expiry that passed before the nodes had agreed on it. */
  #outlives(addition: MadeOperation, ask: MadeOperation): boolean {
    const run = lettersOf(addition.version.origin)
    const rewrites = (call: MadeOperation): boolean =>
      call.element === addition.element &&
      lettersOf(call.version.origin) === run &&
      !knows(ask, call) &&
      !knows(call, ask)
    return this.#hasPassed(ask) && !this.#agreedMs.has(ask) && this.#calls.some(rewrites)
  }

  #hasPassed(call: MadeOperation): boolean {
    return endOf(call) < this.#view.nowMs - ROUNDING_MS
  }

  #hasExpired(change: MadeOperation): boolean {
    return this.#setters.some((ask) => this.#hasPassed(ask) && this.#hasEnded(ask, change))
  }

  /** Whether the expiry of `ask` has ended the change on every node that has it. */
  #hasEnded(ask: MadeOperation, change: MadeOperation): boolean {
    if (!this.#view.covers(ask.version)) return false
    const madeMsOf = (call: MadeOperation): number =>
      this.#view.allowsFutureCalls ? earliestMsOf(call, call.time) : unixMsFromHlc(call.time)
    const isInTime = (call: MadeOperation): boolean => madeMsOf(call) <= endOf(ask) + ROUNDING_MS
    if (this.#setters.some((call) => knows(call, ask) && isInTime(call))) return false
    if (this.#agreedMs.has(ask)) return knows(ask, change) || change === ask || this.#joinsInTime(change, ask)
    if (ask.role !== 'touch') return false
    const concurrent = this.#calls.filter((call) => call !== ask && !knows(ask, call) && !knows(call, ask))
    if (concurrent.some(setsExpiry) || this.#isCorrectedWithout(change, ask)) return false
    if (knows(change, ask)) return this.#joinsInTime(change, ask)
    // The run may have written its shard again, without the expiry.
    const run = lettersOf(change.version.origin)
    const isRewritten = concurrent.some(
      (call) => call.element === change.element && lettersOf(call.version.origin) === run,
    )
    return knows(ask, change) && !isRewritten
  }

  /** Whether the upkeep of a node that lacked `ask` has since given an entry of the change a later expiry. */
  #isCorrectedWithout(change: MadeOperation, ask: MadeOperation): boolean {
    const { ledger } = this.#scene
    const overridesAsk = (entry: Entry): boolean =>
      entry.time > ask.time && (entry.expiresAt ?? 0) > endOf(ask) + ROUNDING_MS
    const rewrites = [...change.writes.keys()].flatMap((key) => ledger.writesOf(key))
    return rewrites.some((entry) => overridesAsk(entry) && ledger.corrections.wasMadeWithout(entry, ask.version))
  }

  /** Whether a change that `ask` has not seen was made before its expiry, and cannot outlive its marker. */
  #joinsInTime(change: MadeOperation, ask: MadeOperation): boolean {
    const { forgetAfterMs, memory } = this.#scene.plan
    const endMs = endOf(ask) - ROUNDING_MS
    const awaitsAllMembers = forgetAfterMs === undefined && memory === undefined
    return unixMsFromHlc(change.time) < endMs && (awaitsAllMembers || this.#agreement.deliveredMs(change) < endMs)
  }
}

/** When the value has last expired, if one node applies the calls in the order of their timestamps; 0 if it never has. */
function latestExpiryInOrder(calls: readonly MadeOperation[], nowMs: number): number {
  let expiredMs = 0
  /** `undefined` while the value does not exist. */
  let endMs: number | undefined
  for (const call of calls.toSorted((a, b) => a.time - b.time)) {
    if (endMs !== undefined && endMs <= call.clockMs) {
      expiredMs = endMs
      endMs = undefined
    }
    const creates = call.role === 'change' && call.how !== 'remove'
    const appliesItsExpiry = call.role === 'put' || (endMs === undefined ? creates : isRequest(call))
    if (call.role === 'end') endMs = undefined
    else if (appliesItsExpiry) endMs = endOf(call)
  }
  return endMs !== undefined && endMs <= nowMs ? endMs : expiredMs
}

/**
 * The earliest time at which any node can have received a call, by that node's clock, Unix ms. This is the call's timestamp,
 * unless it is so far ahead of a machine's clock that its node does not follow it.
 */
function earliestMsOf(call: MadeOperation, time: number = (call.plain ?? call.version).time): number {
  const { slowestClockMs, slowestWallMs } = call
  const isFollowed = time <= hlcFromUnixMs(slowestWallMs + REPLICA_DEFAULTS.maxClockSkewMs)
  return isFollowed ? unixMsFromHlc(time) : slowestClockMs
}
