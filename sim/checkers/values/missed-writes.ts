/**
 * Part of I32: a read does not defend a plain write against an agreed one that had missed it, once the voters have
 * forgotten the range of that write. This class notes which plain writes each coordinator lacked when it wrote.
 * What is plain follows from the observed calls, because the flag of an entry is itself under test.
 */

import { compareVersions, type Entry, isSameWrite } from '../../../src/core/model/entry.ts'
import { nameOf } from '../../../src/core/model/origin.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import type { Scene } from '../../oracle/checker.ts'
import { NO_VALUE, type RegisterCall } from '../../oracle/linearizability.ts'
import { type Call, textOf } from './agreed-history.ts'

export class MissedWrites {
  readonly #scene: Scene
  readonly #byKey = new Map<string, Map<Entry, RegisterCall>>()
  /** By key: the entries that coordinators have written, including write-backs. */
  readonly #agreed = new Map<string, Entry[]>()

  constructor(scene: Scene) {
    this.#scene = scene
  }

  /** Called in the step in which the node writes `entry` for an agreed call. `calls`: all calls of its key so far. */
  written({ host }: SimNode, entry: Entry, calls: readonly Call[]): void {
    this.#agreed.getOrInsert(entry.key, []).push(entry)
    const isMissed = (other: Entry): boolean =>
      compareVersions(other, entry) < 0 && host?.replica.coverage.versionVector.covers(other) === false
    const missed = this.#scene.ledger
      .writesOf(entry.key)
      .filter((other) => isMissed(other) && this.#isPlain(other, calls))
    if (missed.length === 0) return
    const texts = missed.flatMap((plain) =>
      plain.expiresAt === undefined ? [textOf(plain)] : [textOf(plain), NO_VALUE],
    )
    const words = `"${textOf(entry)}" arrives late`
    const fits = (value: string): boolean => texts.includes(value)
    const late: RegisterCall = { key: entry.key, words, begin: 0, end: undefined, fits, writes: textOf(entry) }
    this.#byKey.getOrInsert(entry.key, new Map()).set(entry, late)
  }

  /** A quorum has an acknowledged write, so it cannot arrive late. */
  acknowledged(entry: Entry): void {
    const late = this.#byKey.get(entry.key)
    for (const written of late?.keys() ?? []) if (isSameWrite(written, entry)) late?.delete(written)
  }

  /** Calls that may replace a plain write with an agreed one that had missed it. */
  lateWritesOf(key: string): readonly RegisterCall[] {
    return [...(this.#byKey.get(key)?.values() ?? [])]
  }

  #isPlain(entry: Entry, calls: readonly Call[]): boolean {
    if (entry.renews !== undefined) return false
    // An agreed and a plain delete have the same text, and so have a write-back and its original.
    if (this.#agreed.get(entry.key)?.some((agreed) => isSameWrite(agreed, entry))) return false
    const ofAuthor = calls.filter(({ node, isPlain }) => isPlain === true && node === nameOf(entry.origin))
    return ofAuthor.some(({ change }) => textOf(change) === textOf(entry))
  }
}
