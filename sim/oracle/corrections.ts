/** Records what a node had received when its upkeep corrected the expiry of an entry in a merged value. */

import type { Version, WrittenEntry } from '../../src/core/model/entry.ts'
import { VersionVector } from '../../src/core/model/version-vector.ts'
import type { Replica } from '../../src/core/replica.ts'
import { isCorrected } from '../../src/core/values/expiry-order.ts'
import { versionKey } from './wiped-writes.ts'

export class Corrections {
  /** The version of a correction → the version vector of its author. */
  readonly #seen = new Map<string, VersionVector>()

  logged(ownWrites: readonly WrittenEntry[], author: Replica | undefined): void {
    const corrections = ownWrites.filter(isCorrected)
    if (author === undefined || corrections.length === 0) return
    const seen = new VersionVector(author.coverage.versionVector.toEntries())
    for (const correction of corrections) this.#seen.set(versionKey(correction), seen)
  }

  /** Whether `write` is a correction whose author had not received `request`. */
  wasMadeWithout(write: Version, request: Version): boolean {
    return this.#seen.get(versionKey(write))?.covers(request) === false
  }
}
