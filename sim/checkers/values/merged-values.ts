/**
 * I30: a merged value loses only what a reset or a removal had seen, and counts nothing twice. Under the documented
 * exception of `Ledger.isCornerCase`, an older content that no reset or removal had seen may survive. In addition, each
 * node's index is correct, a value expires as a whole and as last requested, and markers are eventually removed. The rules are
 * named in `src/core/values/README.md`.
 */

import { type Version, valueVersionOf } from '../../../src/core/model/entry.ts'
import { elementKeyOf } from '../../../src/core/model/hidden-key.ts'
import { unixMsFromHlc } from '../../../src/core/model/hybrid-clock.ts'
import type { Effect, Input, Now } from '../../../src/core/protocol/step.ts'
import type { Replica } from '../../../src/core/replica.ts'
import { contentOf } from '../../../src/core/values/counter.ts'
import { NEVER_MS } from '../../../src/core/values/expiry-order.ts'
import type { Value } from '../../../src/core/values/value.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import { type Checker, type Handles, serving } from '../../oracle/checker.ts'
import { freshIndex } from '../../oracle/fresh-index.ts'
import { SceneChecker } from '../../oracle/scene-checker.ts'
import { AgreedExpiry } from './agreed-expiry.ts'
import { DeletedCounts } from './deleted-counts.ts'
import { totalsAfterEviction } from './evicted-totals.ts'
import { ExpiringTotals } from './expiring-totals.ts'
import { indexFault } from './kept-index.ts'
import { earlyLastRemoval } from './last-shards.ts'
import { expiryFault } from './marked-expiry.ts'
import { remainingMarker } from './swept-markers.ts'

/** Within this time after the last operation, the upkeep on each node has visited all values. */
const UPKEEP_DONE_MS = 18_000
/** The maximum difference between the expiry times of one value's entries. */
const APART_MS_MAX = 2

export class MergedValues extends SceneChecker implements Checker {
  readonly id = 'I30'
  readonly rule =
    'a merged value is the sum of all increments that no reset had seen, and keeps each element that no removal had seen'
  readonly needsWholeCluster = true
  readonly handles: Handles = { inputs: ['write', 'tick', 'backgroundWork'] }
  readonly #agreedExpiry = new AgreedExpiry(this.scene)
  readonly #deletedCounts = new DeletedCounts(this.scene)
  /** The values that have had a marker ever since the end of the run. */
  #markedKeys: readonly string[] = []

  /** The node has just used the index of each value in the call, so reading it again does not influence the run. */
  stepped(node: SimNode, _now: Now, input: Input, effects: readonly Effect[]): void {
    const fault = input.kind === 'tick' ? this.#agreedExpiry.advance() : undefined
    if (fault !== undefined) throw this.broken(fault)
    const early = input.kind === 'backgroundWork' ? earlyLastRemoval(this.scene, node, effects) : undefined
    if (early !== undefined) throw this.broken(early)
    const key = input.kind === 'write' ? input.changes[0]?.key : undefined
    const replica = node.host?.replica
    if (key !== undefined && replica !== undefined && this.scene.valueLedger.keys.has(key))
      this.#checkIndex(node, replica, key)
  }

  diskReplaced(node: SimNode): void {
    this.#deletedCounts.diskReplaced(node)
  }

  sample(): void {
    const { valueLedger, nodes } = this.scene
    const [finding] = valueLedger.internalErrors
    if (finding !== undefined) throw this.broken(finding)
    for (const key of valueLedger.ending)
      for (const { node, replica } of serving(nodes)) {
        const fault = replica.store.isApplying ? undefined : expiryFault(this.scene, replica, key, node.readMs())
        if (fault !== undefined) throw this.broken(`at ${node.name}, ${fault}`)
      }
  }

  settled(among: readonly SimNode[]): void {
    const { valueLedger } = this.scene
    const [again] = valueLedger.repeated
    if (again !== undefined)
      throw this.broken(
        `${again.version.origin} has changed ${again.key} again, although it had seen the first attempt`,
      )
    for (const { node, replica } of serving(among)) {
      const twice = valueLedger.addedTwice((version) => replica.coverage.versionVector.covers(version))
      if (twice !== undefined)
        throw this.broken(`${node.name} has counted one addition of ${twice.number} to ${twice.key} twice`)
      for (const key of valueLedger.keys) {
        if (valueLedger.ending.has(key)) this.#checkExpiringNumbers(node, replica, key, among)
        else this.#checkNumbers(node, replica, key, among)
      }
    }
  }

  finish(): void {
    const { valueLedger, nodes, plan, world } = this.scene
    for (const { node, replica } of serving(nodes))
      for (const key of valueLedger.keys) {
        this.#checkIndex(node, replica, key)
        // On a node whose clock is ahead, the value may already have expired and been created again.
        const value = freshIndex(replica, key, node.readMs())
        if (world.nowMs - plan.lengthMs >= UPKEEP_DONE_MS && valueLedger.ending.has(key)) this.#checkEnds(node, value)
      }
    const fault = this.#agreedExpiry.finish()
    if (fault !== undefined) throw this.broken(fault)
    this.#markedKeys = [...valueLedger.keys]
  }

  isUndecided(): boolean {
    const findings = this.#markedKeys.map((key) => remainingMarker(this.scene, key))
    this.#markedKeys = this.#markedKeys.filter((_, at) => findings[at] !== undefined)
    return this.mustAwait('markers are removed', findings.find(Boolean))
  }

  #checkNumbers(node: SimNode, replica: Replica, key: string, among: readonly SimNode[]): void {
    const { valueLedger } = this.scene
    const covers = (version: Version): boolean => replica.coverage.versionVector.covers(version)
    const value = freshIndex(replica, key, 1)
    for (const element of valueLedger.elementsOf(key)) {
      const number = numberIn(value, element)
      if (number === valueLedger.expected(key, element, covers)) continue
      const outlived = this.#outlivedContent(replica, key, element)
      const expected = valueLedger.expected(key, element, covers, outlived)
      if (number === expected) continue
      const surplus = (number ?? Number.NaN) - (expected ?? 0)
      if (this.isExempt('deletedCountStays', this.#deletedCounts.mayStay(key, element, among).has(surplus))) continue
      const explains = (content?: Version): boolean =>
        totalsAfterEviction(this.scene, key, element, content).has(number ?? 0)
      if (this.isExempt('evictedElement', explains() || explains(outlived))) continue
      throw this.broken(`${node.name} finds ${number} in ${key}${element} instead of ${expected}`)
    }
  }

  #checkExpiringNumbers(node: SimNode, replica: Replica, key: string, among: readonly SimNode[]): void {
    const covers = (version: Version): boolean => replica.coverage.versionVector.covers(version)
    const nowMs = node.readMs()
    const value = freshIndex(replica, key, nowMs)
    const possible = new ExpiringTotals(this.scene, this.#agreedExpiry, key, { covers, nowMs })
    for (const element of this.scene.valueLedger.elementsOf(key)) {
      const number = numberIn(value, element) ?? 0
      let totals = possible.of(element)
      if (!totals.has(number)) totals = possible.of(element, this.#outlivedContent(replica, key, element))
      if (totals.has(number)) {
        this.isExempt('contestedExpiry', totals.size > 1 && number !== possible.inOrder(element))
        continue
      }
      const view = { covers, nowMs, allowsFutureCalls: true }
      const withFutureCalls = new ExpiringTotals(this.scene, this.#agreedExpiry, key, view).of(element)
      if (this.isExempt('expiryReplacedFromFuture', withFutureCalls.has(number))) continue
      const surpluses = [...this.#deletedCounts.mayStay(key, element, among)]
      if (
        this.isExempt(
          'deletedCountStays',
          surpluses.some((surplus) => totals.has(number - surplus)),
        )
      )
        continue
      const expected = [...totals].sort((a, b) => a - b).join(' or ')
      throw this.broken(`${node.name} finds ${number} in ${key}${element}, which has an expiry, instead of ${expected}`)
    }
  }

  /** The version of the content that a node holds, if it may have outlived a newer removal. That counts as an exemption. */
  #outlivedContent({ store }: Replica, key: string, element: string): Version | undefined {
    const place = elementKeyOf(key, element)
    const held = store.held(place)
    return held !== undefined && this.scene.ledger.isCornerCase(place, held) ? valueVersionOf(held) : undefined
  }

  #checkIndex(node: SimNode, replica: Replica, key: string): void {
    if (replica.store.isApplying || replica.values.indexes.isBuilding) return
    const fresh = freshIndex(replica, key, unixMsFromHlc(replica.state.clock.last))
    const fault = indexFault(replica.values.at(key), fresh)
    if (fault !== undefined) throw this.broken(`the index of ${key} at ${node.name} ${fault}`)
  }

  /** The rule `together`. An entry without an expiry of its own has that of the expiry marker. */
  #checkEnds(node: SimNode, value: Value): void {
    const entries = [...value.elements()].flatMap((element) => Object.values(value.element(element)).flat())
    const end = value.markers.pending.expiresAt ?? NEVER_MS
    const ends = entries.filter(Boolean).map(({ expiresAt = end }) => Math.min(expiresAt, end))
    if (Math.max(...ends) - Math.min(...ends) > APART_MS_MAX)
      throw this.broken(`${value.key} ends in parts at ${node.name}: ${ends.join(', ')}`)
  }
}

function numberIn(value: Value, element: string): number | undefined {
  const found = contentOf(value.element(element))
  return found instanceof Uint8Array ? Number(Buffer.from(found).toString()) : found
}
