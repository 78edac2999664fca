/**
 * Part of I32: a read does not defend a plain write against an agreed one that had missed it, once the voters have
 * forgotten the range of that write. This class notes which plain writes each coordinator lacked when it wrote.
 */

import { compareVersions, type Entry } from '../../../src/core/model/entry.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import type { Scene } from '../../oracle/checker.ts'
import { NO_VALUE, type RegisterCall } from '../../oracle/linearizability.ts'
import { textOf } from './agreed-history.ts'

export class MissedWrites {
  readonly #scene: Scene
  readonly #byKey = new Map<string, RegisterCall[]>()

  constructor(scene: Scene) {
    this.#scene = scene
  }

  /** Called in the step in which the node writes `entry` for an agreed call. */
  written({ host }: SimNode, entry: Entry): void {
    const isPlain = ({ isAgreed, renews }: Entry): boolean => isAgreed !== true && renews === undefined
    const isMissed = (other: Entry): boolean =>
      compareVersions(other, entry) < 0 && host?.replica.coverage.versionVector.covers(other) === false
    const missed = this.#scene.ledger.writesOf(entry.key).filter((other) => isPlain(other) && isMissed(other))
    if (missed.length === 0) return
    const texts = missed.flatMap((plain) =>
      plain.expiresAt === undefined ? [textOf(plain)] : [textOf(plain), NO_VALUE],
    )
    const words = `"${textOf(entry)}" arrives late`
    const fits = (value: string): boolean => texts.includes(value)
    this.#byKey.getOrInsert(entry.key, []).push({ words, begin: 0, end: undefined, fits, writes: textOf(entry) })
  }

  /** Calls that may replace a plain write with an agreed one that had missed it. */
  lateWritesOf(key: string): readonly RegisterCall[] {
    return this.#byKey.get(key) ?? []
  }
}
