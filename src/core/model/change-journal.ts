/**
 * The latest changes of a list that grows with the past of a cluster. A peer abridges such a list to some recent items
 * and a hash of the rest. The hash is a sum, so this node can undo its own changes one by one until its rest has the
 * same hash. It then knows the peer's whole list. `core/README.md` explains the rules.
 */

import { SetHash } from './set-hash.ts'

/** At this length, the older half of the journal is dropped. */
const CHANGES_MAX = 32_768
/** Each undone change costs time and risks a collision, so a peer that is far behind must name more items. */
const UNDONE_PER_NAMED_MAX = 16
const WIDENING_FACTOR = 8

/** The rule `widen`: how many recent changes to name after `refusedWidth` were too few. */
export function nextWidth(wholeListMax: number, refusedWidth = 0): number {
  return Math.max(1, Math.floor(wholeListMax / 4), WIDENING_FACTOR * refusedWidth)
}

export interface HashedList<Value> {
  get(key: string): Value
  hashWithout(keys: Iterable<string>): string
  /** What this item adds to the hash of the list. */
  hashOf(key: string, value: Value): SetHash
}

export class ChangeJournal<Value> {
  readonly #list: HashedList<Value>
  /** Two arrays of the same length, oldest first. An object for each change would need several times the memory. */
  readonly #keys: string[] = []
  readonly #formerValues: Value[] = []

  constructor(list: HashedList<Value>) {
    this.#list = list
  }

  /** Call it before the item changes. An unrecorded change can make `explain` fail, but never makes it wrong. */
  record(key: string): void {
    this.#keys.push(key)
    this.#formerValues.push(this.#list.get(key))
    if (this.#keys.length < CHANGES_MAX) return
    this.#keys.splice(0, CHANGES_MAX / 2)
    this.#formerValues.splice(0, CHANGES_MAX / 2)
  }

  /** The keys of the latest `width` changes. */
  recent(width: number): readonly string[] {
    return this.#keys.slice(Math.max(0, this.#keys.length - width))
  }

  /**
   * The rule `explain`. Returns the peer's values of the unnamed items in which it may be behind. All other unnamed
   * items are equal on both nodes. `undefined` if no recent state of this list has the peer's hash.
   */
  explain(named: ReadonlySet<string>, restHash: string): Map<string, Value> | undefined {
    const list = this.#list
    const wanted = SetHash.fromHex(restHash)
    const rest = SetHash.fromHex(list.hashWithout(named))
    const undone = new Map<string, Value>()
    const oldest = Math.max(0, this.#keys.length - UNDONE_PER_NAMED_MAX * (named.size + 1))
    for (let at = this.#keys.length - 1; at >= oldest && !rest.equals(wanted); at--) {
      const key = this.#keys[at] as string
      const formerValue = this.#formerValues[at] as Value
      if (named.has(key)) continue
      const later = list.hashOf(key, undone.has(key) ? (undone.get(key) as Value) : list.get(key))
      const former = list.hashOf(key, formerValue)
      rest.add(former.a - later.a, former.b - later.b)
      undone.set(key, formerValue)
    }
    return rest.equals(wanted) ? undone : undefined
  }
}

/** A line of 256 kbit/s carries about this much of a list. */
const RUNS_PER_SECOND = 500

/** How long a slow line needs for this many runs, rounded down to whole seconds, so 0 for a short list. */
export function sendingMsOf(runs: number): number {
  return 1_000 * Math.floor(runs / RUNS_PER_SECOND)
}
