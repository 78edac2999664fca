/**
 * The rule `hold`: a compaction is safe only if it accounts for every member that may return. When this node forgets an
 * unreachable member, it writes a replicated *hold*. No node compacts until that member returns, or an operator
 * confirms that it is gone permanently.
 */

import type { ComputedChange } from '../../model/entry-change.ts'
import { elementKeyOf } from '../../model/hidden-key.ts'
import { nameOf, type OriginId } from '../../model/origin.ts'
import type { ReplicaState } from '../../state/replica-state.ts'
import type { Families } from '../rows/families.ts'

/** Holds are stored as elements under the empty key, which clients cannot access. */
export const HOLDS_KEY = ''
const HOLDS = elementKeyOf(HOLDS_KEY, 's')
const NO_BYTES = new Uint8Array(0)

export class Holds {
  readonly #state: ReplicaState
  readonly #families: Families
  /** For each member that has a hold and has returned, the HLC at which this node noticed its return. */
  #returned: ReadonlyMap<string, number> = new Map()
  /** Unreachable members that this node has forgotten, and whose holds are not written yet. */
  readonly #forgotten: string[] = []

  constructor(state: ReplicaState, families: Families) {
    this.#state = state
    this.#families = families
  }

  /** Whether any hold exists, which means that an absent member may return with unknown counts. */
  get exist(): boolean {
    return this.#forgotten.length > 0 || this.#names().length > 0
  }

  /** Records that this node has forgotten these members because they were unreachable. */
  forgot(names: readonly string[]): void {
    this.#forgotten.push(...names)
  }

  /**
   * Returns the change that removes a member's hold, if any. Called when an operator confirms that it will not return.
   */
  release(name: string): readonly ComputedChange[] {
    return this.#names().includes(name) ? [{ kind: 'removeVersion', key: HOLDS + name }] : []
  }

  /**
   * Returns the changes that add holds for newly forgotten members, and remove those of members that have caught up.
   */
  takeChanges(runs: readonly OriginId[], stable: number): readonly ComputedChange[] {
    const present = new Set(runs.map(nameOf))
    const back = this.#names().filter((name) => present.has(name))
    this.#returned = new Map(back.map((name) => [name, this.#returned.get(name) ?? this.#state.clock.last]))
    const done = [...this.#returned].filter(([, at]) => at <= stable)
    return [
      ...done.map(([name]): ComputedChange => ({ kind: 'removeVersion', key: HOLDS + name })),
      ...this.#forgotten
        .splice(0)
        .map((name): ComputedChange => ({ kind: 'putUntil', key: HOLDS + name, value: NO_BYTES })),
    ]
  }

  #names(): readonly string[] {
    const { records } = this.#state.store
    const all = this.#families.rowsOf(HOLDS_KEY).flatMap((rows) => Array.from(rows, (row) => records.keyAt(row)))
    return all.filter((key) => key.startsWith(HOLDS)).map((key) => key.slice(HOLDS.length))
  }
}
