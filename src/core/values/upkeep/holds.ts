/**
 * The rule `hold`: compactions need the word of every member that may return. When this node forgets a member for its
 * silence, it leaves a hold for all nodes, and no node compacts until the member is back, or until an operator confirms
 * its end.
 */

import type { ComputedChange } from '../../model/entry-change.ts'
import { elementKeyOf } from '../../model/hidden-key.ts'
import { nameOf, type OriginId } from '../../model/origin.ts'
import type { ReplicaState } from '../../state/replica-state.ts'
import type { Families } from '../rows/families.ts'

/** The holds are elements of the value with the empty key, which no client can name. */
export const HOLDS_KEY = ''
const HOLDS = elementKeyOf(HOLDS_KEY, 's')
const NO_BYTES = new Uint8Array(0)

export class Holds {
  readonly #state: ReplicaState
  readonly #families: Families
  /** Member with a hold that is back → HLC at which this node noticed it. */
  #returned: ReadonlyMap<string, number> = new Map()
  /** Members that this node has forgotten for their silence, and that have no hold yet. */
  readonly #forgotten: string[] = []

  constructor(state: ReplicaState, families: Families) {
    this.#state = state
    this.#families = families
  }

  /** Whether a member that is missing may bring counts that no node knows. */
  get exist(): boolean {
    return this.#forgotten.length > 0 || this.#names().length > 0
  }

  /** This node has just forgotten these members for their silence. */
  forgot(names: readonly string[]): void {
    this.#forgotten.push(...names)
  }

  /** An operator says that this member will not return. Returns the removal of its hold; none if it has no hold. */
  release(name: string): readonly ComputedChange[] {
    return this.#names().includes(name) ? [{ kind: 'removeVersion', key: HOLDS + name }] : []
  }

  /** Writes the holds of members that were just forgotten, and removes those of members that are back and have all writes. */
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
