/** Records which writes belong to the same call or transaction, and detects a reader that saw only some of them. */

import { collectableFrom, compareVersions, type Entry, type Version } from '../../src/core/model/entry.ts'
import { shownKeyOf } from '../../src/core/model/hidden-key.ts'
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
  /** The keys that any batch has written. */
  readonly keys: Set<string> = new Set()
  /** Node → the writes of its latest call, which a transaction may continue. */
  readonly #latest = new Map<string, Entry[]>()
  /** Version of a write → the writes of its batch in order, including writes to merged values but excluding touches. */
  readonly #byVersion = new Map<string, readonly Entry[]>()

  constructor(truth: Truth) {
    this.#truth = truth
  }

  /** Relies on a node emitting all entries of a call in one `notify` effect, in the step that timestamps them. */
  stepped(node: string, input: Input, effects: readonly Effect[]): void {
    if (input.kind !== 'write') return
    const keys = new Set(input.changes.map(({ key }) => key))
    const isOfCall = (entry: Entry): boolean => keys.has(shownKeyOf(entry.key)) && this.#isNewWrite(node, entry)
    const announced = effects.map((effect) => (effect.kind === 'notify' ? effect.entries.filter(isOfCall) : []))
    const batch = input.options?.isLaterPart === true ? (this.#latest.get(node) ?? []) : []
    // The step may first announce the additions of earlier calls.
    batch.push(...(announced.findLast((entries) => entries.length > 0) ?? []))
    this.#latest.set(node, batch)
    if (batch.length < 2) return
    for (const entry of batch) {
      this.#byVersion.set(versionKey(entry), batch)
      this.keys.add(entry.key)
    }
  }

  #isNewWrite(node: string, entry: Entry): boolean {
    const isEndOfValue = entry.kind === 'tombstone' && entry.expiresAt !== undefined
    const isUnlogged = nameOf(entry.origin) === node && this.#truth.writeAt(entry) === undefined
    return isUnlogged && !isEndOfValue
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
    const missingByBatch = new Map<readonly Entry[], readonly Entry[]>()
    const isMissing = (write: Entry): boolean => isRead(write.key) && !this.#isReflectedBy(write, shown.get(write.key))
    for (const [key, version] of shown) {
      const batch = this.of(version)
      if (batch.length === 0) continue
      for (const write of missingByBatch.getOrInsertComputed(batch, () => batch.filter(isMissing))) {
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
