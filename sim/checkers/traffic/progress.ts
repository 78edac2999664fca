/**
 * I48: the bytes that get through a slow line are not wasted, however often its links break. The checker applies to
 * plans with `progress`. It counts the entries that cross each line, so a transfer that starts again fails as soon as
 * enough bytes have arrived in total. The deadlines of the plan show that no transfer holds up another.
 */

import { encodedSize, type WrittenEntry } from '../../../src/core/model/entry.ts'
import { nameOf } from '../../../src/core/model/origin.ts'
import type { Effect, Input, Now } from '../../../src/core/protocol/step.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import { siteOf } from '../../network/sites.ts'
import type { Checker, Handles } from '../../oracle/checker.ts'
import { SceneChecker } from '../../oracle/scene-checker.ts'
import type { ProgressPlan } from '../../plan/plan.ts'

/** Short pulls repeat a few writes, which must not count against a line that has carried little else. */
const SPARE_BYTES = 4_000

/** The entries that have crossed a line in one direction. */
interface Crossing {
  bytes: number
  readonly isByAuthor: (name: string) => boolean
}

export class Progress extends SceneChecker implements Checker {
  readonly id = 'I48'
  readonly rule =
    'writes cross a slow line about once, even if its links keep breaking, and no transfer holds up those of other members'
  readonly handles: Handles =
    this.scene.plan.progress === undefined
      ? {}
      : { inputs: ['push', 'piece', 'entriesReply', 'leanEntriesReply', 'successorsReply'] }
  /** By a description of the direction. */
  readonly #crossings = new Map<string, Crossing>()
  #deadlines = this.scene.plan.progress?.deadlines ?? []

  stepped({ name }: SimNode, _now: Now, input: Input, effects: readonly Effect[]): void {
    if (this.scene.phase !== 'chaos' || input.kind !== 'message' || !('entries' in input.message.body)) return
    const { from } = input
    const { kind, entries } = input.message.body
    const [near, far] = [name, from].map((node) => siteOf(this.scene.plan.sites, node))
    if (near?.bytesPerSecond !== undefined) this.#count(`to ${name}`, entries, (author) => author !== name)
    // A node pushes to each of its peers, and only a dial-only node knows that they share its line.
    if (far?.bytesPerSecond !== undefined && kind !== 'push')
      this.#count(far.dialOnly ? `from ${from}` : `from ${from} to ${name}`, entries, (author) => author === from)
    if (effects.some(isMergedAhead))
      this.count('I48 room', `${name} shows a part of a transfer, although its memory suffices for one at a time`)
  }

  #count(direction: string, entries: readonly WrittenEntry[], isByAuthor: Crossing['isByAuthor']): void {
    const bytes = (this.#crossings.get(direction)?.bytes ?? 0) + bytesOf(entries)
    this.#crossings.set(direction, { bytes, isByAuthor })
  }

  sample(): void {
    const { plan, phase, world } = this.scene
    if (plan.progress === undefined || phase !== 'chaos') return
    for (const [direction, crossing] of this.#crossings) this.#checkCopies(direction, crossing, plan.progress)
    for (const deadline of this.#deadlines) if (deadline.atMs <= world.nowMs) this.#checkDeadline(deadline)
    this.#deadlines = this.#deadlines.filter(({ atMs }) => atMs > world.nowMs)
  }

  #checkCopies(direction: string, { bytes, isByAuthor }: Crossing, { copiesMax }: ProgressPlan): void {
    const writes = [...this.scene.ledger.writes].flatMap(([origin, own]) => (isByAuthor(nameOf(origin)) ? own : []))
    const writtenBytes = bytesOf(writes)
    if (bytes > copiesMax * writtenBytes + SPARE_BYTES)
      throw this.broken(`${bytes} bytes of entries have crossed the line ${direction}, for ${writtenBytes} of writes`)
  }

  #checkDeadline({ prefix, nodes }: ProgressPlan['deadlines'][number]): void {
    const writes = [...this.scene.ledger.writes.values()].flat().filter(({ key }) => key.startsWith(prefix))
    for (const name of nodes) {
      const seen = this.nodeOf(name)?.host?.replica.coverage.versionVector
      const missing = writes.filter((write) => seen?.covers(write) !== true)
      if (missing.length > 0)
        throw this.broken(`${name} lacks ${missing.length} of ${writes.length} writes below ${prefix}`)
    }
  }
}

function bytesOf(entries: readonly WrittenEntry[]): number {
  return entries.reduce((sum, entry) => sum + encodedSize(entry), 0)
}

function isMergedAhead(effect: Effect): boolean {
  return effect.kind === 'append' && effect.record.kind === 'commit' && effect.record.exchange === 0
}
