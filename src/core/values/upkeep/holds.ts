/**
 * The rule `hold`: a compaction is safe only if it accounts for every member that may return. When this node forgets an
 * unreachable member, it writes a replicated *hold*. No node compacts until that member returns, or an operator
 * confirms that it is gone permanently.
 *
 * The rule `lapse`: the hold of a member without a disk expires, and meanwhile allows the compaction of runs that had
 * ended before the member fell silent. So compaction lags, but does not stop, in a fleet whose pods keep dying.
 */

import type { Member } from '../../membership/member-table.ts'
import type { ComputedChange } from '../../model/entry-change.ts'
import { elementKeyOf } from '../../model/hidden-key.ts'
import { unixMsFromHlc } from '../../model/hybrid-clock.ts'
import { parseJson } from '../../model/json-text.ts'
import { lettersOf, nameOf, type OriginId } from '../../model/origin.ts'
import type { ReplicaState } from '../../state/replica-state.ts'
import { keyBytesOf, readKey } from '../../store/table/key-bytes.ts'
import type { Families } from '../rows/families.ts'
import type { RunShard } from '../shard-list.ts'

/** Holds are stored as elements under the empty key, which clients cannot access. */
export const HOLDS_KEY = ''
const HOLDS = elementKeyOf(HOLDS_KEY, 's')
const NO_BYTES = new Uint8Array(0)
/** How long a member without a disk may be cut off without harm to counters, whatever `forgetAfterMs` is. */
const LAPSE_MS = 72 * 60 * 60 * 1_000
/** The holds that wait for the first merged value. A cluster without such values forgets the oldest. */
const UNWRITTEN_MAX = 4_096

/** Whether the holds allow the compaction of a shard whose run has ended. */
export type MayCompact = (shard: RunShard) => boolean

/** The value of an expiring hold, as JSON: the runs of all members at the HLC `time`, when its member last agreed. */
type KnownRuns = readonly [time: number, letters: readonly string[]]

export class Holds {
  readonly #state: ReplicaState
  readonly #families: Families
  /** For each member that has a hold and has returned, the HLC at which this node noticed its return. */
  #returned: ReadonlyMap<string, number> = new Map()
  /** Name → the hold of an unreachable member that this node has forgotten, until it is written. */
  readonly #unwritten = new Map<string, ComputedChange>()

  constructor(state: ReplicaState, families: Families) {
    this.#state = state
    this.#families = families
  }

  /** Which shards may be compacted; `undefined` if a hold suspends compaction altogether. */
  compactable(): MayCompact | undefined {
    if (this.#unwritten.size > 0) return undefined
    const { records } = this.#state.store
    let first: number | undefined
    for (const row of this.#rows()) {
      if (!Number.isFinite(records.expiryAt(row))) return undefined
      if (first === undefined || records.expiryAt(row) < records.expiryAt(first)) first = row
    }
    if (first === undefined) return () => true
    // A run that had ended before the first of these members fell silent had also ended before the others did.
    const [time, letters] = readKnownRuns(records.entryAt(first).value ?? NO_BYTES)
    return ({ run, shard }) => shard.since < time && !letters.includes(run)
  }

  /** The names whose holds never expire, sorted. Those with a run in `runs` have returned, which ends a hold too. */
  endless(runs: readonly OriginId[]): readonly string[] {
    const { records } = this.#state.store
    const present = new Set(runs.map(nameOf))
    const rows = this.#rows().filter((row) => !Number.isFinite(records.expiryAt(row)))
    return this.#names(rows)
      .filter((name) => !present.has(name))
      .sort()
  }

  /** Records that this node has forgotten a member because it was unreachable. */
  forgot({ name, knownRuns, knownRunsTime }: Member, isVolatile: boolean, silenceMs: number): void {
    const key = HOLDS + name
    if (isVolatile && silenceMs >= LAPSE_MS) return
    const known: KnownRuns = [knownRunsTime, knownRuns.map(lettersOf)]
    const expiresAt = unixMsFromHlc(this.#state.clock.last) + Math.ceil(LAPSE_MS - silenceMs)
    const content = isVolatile ? { value: keyBytesOf(JSON.stringify(known)), expiresAt } : { value: NO_BYTES }
    this.#unwritten.set(name, { kind: 'putUntil', key, ...content })
    const [oldest = ''] = this.#unwritten.keys()
    if (this.#unwritten.size > UNWRITTEN_MAX) this.#unwritten.delete(oldest)
  }

  /**
   * Returns the change that removes a member's hold, if any. Called when an operator confirms that it will not return.
   */
  release(name: string): readonly ComputedChange[] {
    this.#unwritten.delete(name)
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
    const added = [...this.#unwritten.values()]
    this.#unwritten.clear()
    return [...done.map(([name]): ComputedChange => ({ kind: 'removeVersion', key: HOLDS + name })), ...added]
  }

  #names(rows: readonly number[] = this.#rows()): readonly string[] {
    const { records } = this.#state.store
    return rows.map((row) => records.keyAt(row).slice(HOLDS.length))
  }

  #rows(): readonly number[] {
    const { records } = this.#state.store
    const all = this.#families.rowsOf(HOLDS_KEY).flatMap((rows) => Array.from(rows))
    return all.filter((row) => records.keyAt(row).startsWith(HOLDS))
  }
}

/** Malformed bytes allow no compaction. */
function readKnownRuns(bytes: Uint8Array): KnownRuns {
  const json = parseJson(readKey(bytes, 0, bytes.length))
  const isValid = Array.isArray(json) && typeof json[0] === 'number' && Array.isArray(json[1])
  return isValid ? [json[0], json[1]] : [0, []]
}
