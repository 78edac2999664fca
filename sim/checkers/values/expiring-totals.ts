/**
 * Part of I30: the possible totals of a value with an expiry, such as a rate limit. Nodes may disagree about which of
 * several expiries applies, so each addition falls into one of three classes:
 *
 * - It must be included if no requested expiry has passed since, and no reset has seen it.
 * - It must be excluded if its window is over, or if it was ended by an expiry that no other call conflicts with.
 * - Otherwise it is optional. A run sums its additions in one shard, so including one includes all its later ones.
 */

import type { Version } from '../../../src/core/model/entry.ts'
import { EXPIRY_MARKER, shardPrefixOf } from '../../../src/core/model/hidden-key.ts'
import { unixMsFromHlc } from '../../../src/core/model/hybrid-clock.ts'
import { lettersOf } from '../../../src/core/model/origin.ts'
import { REPLICA_DEFAULTS } from '../../../src/core/replica-options.ts'
import { ALARM } from '../../../src/core/values/markers.ts'
import type { Scene } from '../../oracle/checker.ts'
import { endOf, isSeen, type MadeOperation, suffixSumsByRun } from '../../oracle/value-ledger.ts'
import { ROUNDING_MS } from './marked-expiry.ts'

/** What a node has received, and its clock in Unix ms. */
export interface NodeView {
  covers(version: Version): boolean
  readonly nowMs: number
}

/** The totals that a node may find in an element. A missing element counts as 0. `outlived`: see `ValueLedger.expected`. */
export function possibleTotals(
  scene: Scene,
  key: string,
  element: string,
  view: NodeView,
  outlived?: Version,
): ReadonlySet<number> {
  const { valueLedger } = scene
  const calls = valueLedger.allOf(key)
  const passedEnds = calls.map(endOf).filter((endMs) => endMs <= view.nowMs + ROUNDING_MS)
  const latestEndMs = Math.max(0, ...passedEnds)
  const mayHaveExpired = (call: MadeOperation): boolean => earliestMsOf(call) <= latestEndMs + ROUNDING_MS
  const counted = valueLedger.countedAdditions(key, element, view.covers)
  const certain = counted.filter((call) => !mayHaveExpired(call))
  const certainSum = certain.reduce((sum, { number }) => sum + number, 0)
  // A reset does not cover an addition that has expired at its node, and another node may extend that expiry.
  const doubtful = valueLedger
    .of(key, element)
    .filter((call) => call.how === 'add' && view.covers(call.version) && mayHaveExpired(call))
    .filter((one) => !isWindowOver(scene, one, calls, view) && !calls.some((ask) => hasEnded(ask, one, calls, view)))
  const content = valueLedger.contentOf(key, element, view.covers, outlived)
  const bases = content === undefined ? [0] : [content.number]
  const latestPut = valueLedger.latestContentOf(key, element, view.covers, outlived)
  if (latestPut !== undefined && mayHaveExpired(latestPut)) bases.push(0, latestPut.number)
  return new Set([...suffixSumsByRun(doubtful)].flatMap((sum) => bases.map((base) => base + certainSum + sum)))
}

/**
 * The earliest time at which any node can have received a call, by that node's clock, Unix ms. This is the call's timestamp,
 * unless it is so far ahead of a machine's clock that its node does not follow it.
 */
function earliestMsOf({ plain, version, slowestClockMs, slowestWallMs }: MadeOperation): number {
  const stampMs = unixMsFromHlc((plain ?? version).time)
  return stampMs > slowestWallMs + REPLICA_DEFAULTS.maxClockSkewMs ? slowestClockMs : stampMs
}

/** Whether the `ttl` of an addition has passed, and nothing can extend it because all calls add with the same `ttl`. */
function isWindowOver(
  { ledger }: Scene,
  addition: MadeOperation,
  calls: readonly MadeOperation[],
  { nowMs }: NodeView,
): boolean {
  if (endOf(addition) >= nowMs - ROUNDING_MS) return false
  // Of two expiry markers the later one wins, while of two windows the earlier one does.
  const hasMarkers = ledger.writesOf(shardPrefixOf(addition.key, EXPIRY_MARKER) + ALARM).length > 0
  return !hasMarkers && calls.every(({ how, ttlMs }) => how === 'add' && ttlMs === addition.ttlMs)
}

/** Whether `ask` is an expiry that has ended the addition on every node that has it. */
function hasEnded(
  ask: MadeOperation,
  addition: MadeOperation,
  calls: readonly MadeOperation[],
  { covers, nowMs }: NodeView,
): boolean {
  const hasPassed = ask.how === 'expire' && endOf(ask) < nowMs - ROUNDING_MS
  if (!hasPassed || !covers(ask.version) || !isSeen(ask.seen, addition.version)) return false
  const run = lettersOf(addition.version.origin)
  const contests = (call: MadeOperation): boolean => {
    if (call === ask || isSeen(ask.seen, call.version)) return false
    const knowsAsk = isSeen(call.seen, ask.version)
    const replacesExpiry = call.how === 'expire' || call.how === 'delete' || call.begins
    if (replacesExpiry) return !knowsAsk || unixMsFromHlc(call.version.time) <= endOf(ask) + ROUNDING_MS
    // The run has written its shard again, without the expiry.
    return !knowsAsk && call.element === addition.element && lettersOf(call.version.origin) === run
  }
  return !calls.some(contests)
}
