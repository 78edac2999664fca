/**
 * Part of I30, the rule `together`. An expiry is *agreed* if the model chooses it, and the nodes have communicated
 * before it passed. It then applies to the whole value, and the expiries that it has replaced in time have no effect. By the rule
 * `overdue`, a request that was not in time must still give an expiry to the increments that survive it.
 */

import { EXPIRY_MARKER, shardPrefixOf } from '../../../src/core/model/hidden-key.ts'
import { HLC_PER_MS } from '../../../src/core/model/hybrid-clock.ts'
import { lettersOf } from '../../../src/core/model/origin.ts'
import { NEVER_MS } from '../../../src/core/values/expiry-order.ts'
import { ALARM } from '../../../src/core/values/markers.ts'
import { LISTED_ROWS_MAX } from '../../../src/core/values/rows/families.ts'
import { CallSpread } from '../../oracle/call-spread.ts'
import { type Scene, serving } from '../../oracle/checker.ts'
import { freshIndex } from '../../oracle/fresh-index.ts'
import { decidingRequest, isRequest } from '../../oracle/latest-request.ts'
import { endOf, isSeen, type MadeOperation } from '../../oracle/value-ledger.ts'
import { ROUNDING_MS } from './marked-expiry.ts'

export function knows(call: MadeOperation, other: MadeOperation): boolean {
  return isSeen(call.seen, other.version)
}

/** Whether a call replaces the expiry that its node knows. */
export function setsExpiry(call: MadeOperation): boolean {
  return isRequest(call) || call.how === 'delete' || call.begins
}

export class AgreedExpiry {
  readonly #scene: Scene
  readonly #spread: CallSpread
  readonly #checked = new Set<MadeOperation>()

  constructor(scene: Scene) {
    this.#scene = scene
    this.#spread = new CallSpread(scene)
  }

  /** Checks each request as soon as it is agreed. Describes the first value that has another expiry, if any. */
  advance(): string | undefined {
    return this.#scene.valueLedger.ending.size > 0 && this.#spread.advance() ? this.#fault() : undefined
  }

  /** Checks the latest requests again, now that the nodes have collected their records. */
  finish(): string | undefined {
    this.#checked.clear()
    return this.#fault() ?? this.#lateFault()
  }

  /** The fastest clock when every node had received the call, Unix ms; infinite if that is unknown. */
  deliveredMs(call: MadeOperation): number {
    return this.#spread.of(call)?.delivered.clockMs ?? Number.POSITIVE_INFINITY
  }

  isSpreadBefore(call: MadeOperation, later: MadeOperation): boolean {
    return (this.#spread.of(call)?.corrected.endedMs ?? Number.POSITIVE_INFINITY) < later.madeMs
  }

  /** The fastest clock when the expiry of this call was agreed, Unix ms; infinite if it never was. */
  agreedMs(ask: MadeOperation, calls: readonly MadeOperation[]): number {
    const spread = this.#spread.of(ask)
    if (spread === undefined) return Number.POSITIVE_INFINITY
    const { delivered, corrected } = spread
    const isInTime = corrected.clockMs < endOf(ask) - ROUNDING_MS
    // A node has lost the call with its disk, and has changed the value without it.
    const wasLost = calls.some((call) => call.madeMs > delivered.endedMs && !knows(call, ask))
    const earlyCalls = calls.filter(({ madeMs }) => madeMs <= corrected.endedMs)
    return isInTime && !wasLost && decides(ask, earlyCalls) ? corrected.clockMs : Number.POSITIVE_INFINITY
  }

  #fault(): string | undefined {
    const { valueLedger } = this.#scene
    for (const key of valueLedger.ending) {
      const calls = valueLedger.allOf(key)
      const ask = decidingRequest(calls, knows)
      if (ask === undefined || this.#checked.has(ask) || !this.#isStillAgreed(ask, calls)) continue
      this.#checked.add(ask)
      const fault = this.#faultOf(ask)
      if (fault !== undefined) return fault
    }
    return undefined
  }

  /** The rule `overdue`: finds a small value without an expiry, although clients have only added to it since they requested one. */
  #lateFault(): string | undefined {
    const { valueLedger, nodes } = this.#scene
    for (const key of valueLedger.ending) {
      const calls = valueLedger.allOf(key)
      const ask = decidingRequest(calls, knows)
      if (ask === undefined || !Number.isFinite(endOf(ask)) || !this.#isOnlyAddedTo(ask, calls)) continue
      for (const { node, replica } of serving(nodes)) {
        const value = freshIndex(replica, key, node.readMs())
        const isSmall = value.size <= (this.#scene.plan.smallValueEntriesMax ?? LISTED_ROWS_MAX)
        const isImmortal = value.type !== undefined && (value.expiry.expiresAt ?? NEVER_MS) >= NEVER_MS
        if (isSmall && isImmortal && replica.coverage.versionVector.covers(ask.version))
          return `${key} never expires on ${node.name}, although the latest request was for ${endOf(ask)}`
      }
    }
    return undefined
  }

  #isOnlyAddedTo(ask: MadeOperation, calls: readonly MadeOperation[]): boolean {
    const unseen = calls.filter((call) => call !== ask && !knows(ask, call))
    const hasAlarm = this.#scene.ledger.writesOf(shardPrefixOf(ask.key, EXPIRY_MARKER) + ALARM).length > 0
    const hasMarkers = hasAlarm || calls.some(({ marker }) => marker !== undefined)
    const isSpread = [ask, ...unseen].every((call) => this.#spread.of(call) !== undefined)
    return !hasMarkers && isSpread && unseen.length > 0 && unseen.every(({ how, begins }) => how === 'add' && !begins)
  }

  #isStillAgreed(ask: MadeOperation, calls: readonly MadeOperation[]): boolean {
    const agreedMs = this.agreedMs(ask, calls)
    const passesMeanwhile = (endMs: number): boolean =>
      endMs > ask.clockMs - ROUNDING_MS && endMs < agreedMs + ROUNDING_MS
    return (
      Number.isFinite(agreedMs) && decides(ask, calls) && !calls.filter(setsExpiry).map(endOf).some(passesMeanwhile)
    )
  }

  #faultOf(ask: MadeOperation): string | undefined {
    const endMs = endOf(ask)
    for (const { node, replica } of serving(this.#scene.nodes)) {
      const isDue = node.readMs() < endMs - ROUNDING_MS && replica.coverage.versionVector.covers(ask.version)
      const value = isDue ? freshIndex(replica, ask.key, node.readMs()) : undefined
      if (value?.type === undefined) continue
      const foundMs = value.expiry.expiresAt ?? Number.POSITIVE_INFINITY
      if (foundMs === endMs || Math.abs(foundMs - endMs) <= ROUNDING_MS) continue
      return `${ask.key} expires at ${foundMs} on ${node.name}, but the latest request was for ${endMs}`
    }
    return undefined
  }
}

/** Whether `ask` determines the expiry of the value after these calls. */
function decides(ask: MadeOperation, calls: readonly MadeOperation[]): boolean {
  const unseen = calls.filter((call) => call !== ask && !knows(ask, call))
  // The time to live of a new value is not a request, so it is certain only without concurrent calls.
  if (!isRequest(ask)) return ask.begins && unseen.every((call) => knows(call, ask) && !setsExpiry(call))
  const isTied = (call: MadeOperation): boolean => isRequest(call) && ask.time - call.time < ROUNDING_MS * HLC_PER_MS
  const isReplaced = unseen.some((call) => !isRequest(call) && call.begins && writesExpiryMarker(call))
  return decidingRequest(calls, knows) === ask && !unseen.some(isTied) && !isReplaced
}

/** A call that creates a value does so only after a large one was emptied or has expired. */
function writesExpiryMarker({ key, writes, version }: MadeOperation): boolean {
  return writes.has(shardPrefixOf(key, EXPIRY_MARKER) + lettersOf(version.origin))
}
