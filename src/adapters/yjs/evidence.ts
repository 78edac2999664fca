/**
 * Records which edits the store is known to have contained. A page may keep its `Y.Doc` and create further providers
 * for it, so all providers of one document and prefix share this evidence. Otherwise a new provider would mistake a
 * deleted document for an unsaved draft.
 */

import type * as Y from 'yjs'
import { CausalContext } from '../../core/model/causal-context.ts'
import type { Version } from '../../core/model/entry.ts'
import { EditSet } from './edit-set.ts'

/** Edits that were in the store, and the versions of the keys that contained them. */
export class Evidence {
  edits: EditSet = new EditSet()
  readonly versions: CausalContext = new CausalContext()
  /** Whether some of the keys were removed from the device without ever reaching a node. */
  hasUnsent = false

  add(edits: EditSet, versions: Iterable<Version | undefined>): void {
    this.edits.addAll(edits)
    for (const version of versions) {
      if (version === undefined) this.hasUnsent = true
      else this.versions.note(version)
    }
  }

  allVersions(): Version[] {
    return this.versions.toEntries().map(([origin, time]) => ({ origin, time }))
  }
}

/** Returns what one provider knows to be saved. */
type Witness = () => Evidence

const sharedByDocument = new WeakMap<Y.Doc, Map<string, SharedEvidence>>()

/** The evidence of all current and previous providers of one document and prefix. */
export class SharedEvidence {
  readonly #witnesses = new Set<Witness>()
  #ofFormerWitnesses = new Evidence()

  static of(doc: Y.Doc, prefix: string): SharedEvidence {
    const byPrefix = sharedByDocument.get(doc) ?? new Map<string, SharedEvidence>()
    const shared = byPrefix.get(prefix) ?? new SharedEvidence()
    byPrefix.set(prefix, shared)
    sharedByDocument.set(doc, byPrefix)
    return shared
  }

  join(witness: Witness): void {
    this.#witnesses.add(witness)
  }

  /** Keeps what the witness knows now. */
  leave(witness: Witness): void {
    this.#witnesses.delete(witness)
    const latest = witness()
    const former = this.#ofFormerWitnesses
    // Drop superseded versions. They may come from another cluster, which would make every later delete look like a
    // loss.
    const supersedesFormer = former.edits.without(latest.edits).isEmpty
    this.#ofFormerWitnesses = supersedesFormer ? latest : unite([former, latest])
  }

  collect(): Evidence {
    return unite([this.#ofFormerWitnesses, ...[...this.#witnesses].map((witness) => witness())])
  }
}

function unite(parts: readonly Evidence[]): Evidence {
  const united = new Evidence()
  for (const part of parts) united.add(part.edits, part.allVersions())
  return united
}
