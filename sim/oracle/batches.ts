/** Remembers which writes were made by one call, and judges whether a reader has seen only some of them. */

import { collectableFrom, compareVersions, type Entry, type Version } from '../../src/core/model/entry.ts'
import { nameOf } from '../../src/core/model/origin.ts'
import type { Effect, Input } from '../../src/core/protocol/step.ts'
import type { Exemptions } from './exemptions.ts'
import type { Shortages } from './shortages.ts'
import { versionKey, type WipedWrites } from './wiped-writes.ts'

/** The parts of the ledger that explain a missing write. */
interface Truth {
  readonly exemptions: Exemptions
  readonly shortages: Shortages
  readonly wiped: WipedWrites
  writesOf(key: string): readonly Entry[]
  writeAt(version: Version): Entry | undefined
  isCornerCase(key: string, disputed: Version): boolean
}

export class Batches {
  readonly #truth: Truth
  /** Version of a write → the puts and deletes of its batch, in order. */
  readonly #byVersion = new Map<string, readonly Entry[]>()

  constructor(truth: Truth) {
    this.#truth = truth
  }

  /** A node announces the entries of a call together, in the step that stamps them. */
  stepped(node: string, input: Input, effects: readonly Effect[]): void {
    if (input.kind !== 'write' || input.changes.length < 2) return
    const keys = input.changes.flatMap(({ kind, key }) => (kind === 'put' || kind === 'delete' ? key : []))
    for (const effect of effects) {
      if (effect.kind !== 'notify' || effect.entries.length !== keys.length) continue
      if (!effect.entries.every(({ key, origin }, at) => key === keys[at] && nameOf(origin) === node)) continue
      for (const entry of effect.entries) this.#byVersion.set(versionKey(entry), effect.entries)
    }
  }

  /** The batch to which this write belongs; empty for a single write. */
  of(version: Version): readonly Entry[] {
    return this.#byVersion.get(versionKey(version)) ?? []
  }

  /**
   * Describes a batch of which a reader has seen only a part; `undefined` if there is none. `shown`: key → the version
   * of the value or tombstone that the reader found. `isRead`: whether it would have found a value of this key.
   */
  tornIn(shown: ReadonlyMap<string, Version>, isRead: (key: string) => boolean): string | undefined {
    for (const [key, version] of shown) {
      for (const write of this.of(version)) {
        if (!isRead(write.key) || this.#isReflectedBy(write, shown.get(write.key))) continue
        if (this.#isExcused(version, write)) continue
        return `${key} at ${version.time} of ${version.origin}, but not the write of ${write.key} in the same batch`
      }
    }
    return undefined
  }

  #isReflectedBy(write: Entry, shown: Version | undefined): boolean {
    if (shown !== undefined && compareVersions(shown, write) >= 0) return true
    // An older tombstone may stay when a newer one was collected elsewhere. To readers, both are absent.
    if (shown !== undefined && this.#truth.writeAt(shown)?.kind !== 'tombstone') return false
    const ends = (later: Entry): boolean =>
      compareVersions(later, write) >= 0 && Number.isFinite(collectableFrom(later))
    return ends(write) || this.#truth.writesOf(write.key).some(ends)
  }

  #isExcused(seen: Version, missing: Entry): boolean {
    const { exemptions, shortages, wiped } = this.#truth
    if (exemptions.grant('appliedAheadOfCommit', shortages.excuses(seen))) return true
    return exemptions.grant('writeOnLostDisks', wiped.has(missing)) || this.#truth.isCornerCase(missing.key, missing)
  }
}
