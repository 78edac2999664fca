/** I42: a node has all writes of a batch or none of them, in memory and in every prefix of its log. */

import { collectableFrom, type Entry, valueVersionOf } from '../../../src/core/model/entry.ts'
import type { Effect, Input, Now } from '../../../src/core/protocol/step.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import { type Checker, type Handles, serving } from '../../oracle/checker.ts'
import { SceneChecker } from '../../oracle/scene-checker.ts'

export class WholeBatches extends SceneChecker implements Checker {
  readonly id = 'I42'
  readonly rule = 'a node has all writes of a batch or none, and a reconciliation removes nothing before its commit'
  readonly handles: Handles = { effects: ['write', 'commit', 'reconciled'] }

  stepped(node: SimNode, _now: Now, input: Input, effects: readonly Effect[]): void {
    this.#checkRecords(node, effects)
    if (input.kind === 'message' && node.isServing) this.#checkArrivals(node, effects)
  }

  /** Reads every batch that has a write in this step, as a `getMany` immediately afterwards would. */
  #checkArrivals(node: SimNode, effects: readonly Effect[]): void {
    const arrived = effects.flatMap((effect) => (effect.kind === 'notify' ? effect.entries : []))
    const batches = new Set(arrived.map((entry) => this.scene.ledger.batches.of(entry)))
    const keys = new Set([...batches].flat().map(({ key }) => key))
    if (keys.size === 0) return
    const held = [...keys].flatMap((key) => node.host?.replica.store.held(key) ?? [])
    this.#checkEntries(node, held, (key) => keys.has(key))
  }

  #checkRecords({ name }: SimNode, effects: readonly Effect[]): void {
    const { batches, shortages } = this.scene.ledger
    for (const effect of effects) {
      if (effect.kind !== 'append') continue
      const { record } = effect
      if (record.kind === 'reconciled') {
        const visible = record.removed.filter((key) => !this.#hasExpiredBy(record.floor, key))
        const early = visible.find((key) => shortages.removers.get(key)?.has(name) !== true)
        if (early !== undefined) throw this.broken(`${name} removes ${early} before the commit, with ample memory`)
      }
      if (record.kind !== 'write') continue
      const last = batches.of({ origin: record.origin, time: record.upTo }).at(-1)
      if (last !== undefined && last.time > record.upTo)
        throw this.broken(`${name} logs a batch of ${record.origin} up to ${record.upTo}, without ${last.key}`)
    }
  }

  sample(): void {
    for (const { node } of serving(this.scene.nodes)) this.#check(node)
  }

  replayed(node: SimNode): void {
    this.#check(node)
  }

  #hasExpiredBy(floor: number, key: string): boolean {
    return this.scene.ledger.writesOf(key).some((write) => write.kind === 'live' && collectableFrom(write) <= floor)
  }

  #check(node: SimNode): void {
    this.#checkEntries(node, node.host?.replica.store.all() ?? [], () => true)
  }

  #checkEntries({ name, host }: SimNode, held: readonly Entry[], isRead: (key: string) => boolean): void {
    const floor = host?.replica.floor ?? 0
    // A value that only awaits its collection is absent to readers.
    const current = held.filter((entry) => entry.kind === 'tombstone' || collectableFrom(entry) > floor)
    const versions = new Map(current.map((entry) => [entry.key, valueVersionOf(entry)]))
    const torn = this.scene.ledger.batches.tornIn(versions, isRead)
    if (torn !== undefined) throw this.broken(`${name} holds ${torn}`)
  }
}
