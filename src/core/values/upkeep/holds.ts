/**
 * The rule `hold`: a compaction is safe only if it accounts for every member that may return. When this node forgets an
 * unreachable member, it writes a replicated *hold*. No node compacts until that member returns, or an operator
 * confirms that it is gone permanently.
 *
 * The rule `lapse`: the hold of a member without a disk expires, and so does one that an operator has confirmed.
 * Meanwhile it allows the compaction of runs that had ended before the member fell silent. So compaction lags, but does
 * not stop, in a fleet whose pods keep dying.
 */

import type { Member } from '../../membership/member-table.ts'
import type { ComputedChange } from '../../model/entry-change.ts'
import { elementKeyOf } from '../../model/hidden-key.ts'
import { hlcFromUnixMs, unixMsFromHlc } from '../../model/hybrid-clock.ts'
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
/** How long a member with an expiring hold may be cut off without harm to counters, whatever `forgetAfterMs` is. */
const LAPSE_MS = 72 * 60 * 60 * 1_000
/** The holds that wait for the first merged value. A cluster without such values forgets the oldest. */
const UNWRITTEN_MAX = 4_096

/** Whether the holds allow the compaction of a shard whose run has ended. */
export type MayCompact = (shard: RunShard) => boolean

/** Stored as the JSON array of these fields. Releases up to 0.9.0 write the first two, and only into an expiring hold. */
interface Hold {
  /** The HLC at which the member last agreed with the node that forgot it. */
  readonly time: number
  /** The random letters of the runs of all members at that time. */
  readonly letters: readonly string[]
  /** Three days after the member fell silent, in Unix ms. */
  readonly lapsesAt: number
  /** Whether an operator has forgotten the member. */
  readonly isConfirmed: boolean
}

export class Holds {
  readonly #state: ReplicaState
  readonly #families: Families
  /** For each member that has a hold and has returned, the HLC at which this node noticed its return. */
  #returned: ReadonlyMap<string, number> = new Map()
  /** Name → the hold of a member that this node has forgotten, until it is written. */
  readonly #unwritten = new Map<string, { readonly hold: Hold; readonly expires: boolean }>()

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
    const { time, letters } = this.#holdAt(first)
    return ({ run, shard }) => Math.max(shard.since, shard.at) < time && !letters.includes(run)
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
  forgot(member: Member, isVolatile: boolean, silenceMs: number): void {
    if (isVolatile && silenceMs >= LAPSE_MS) return
    this.#add(member.name, this.#holdFor(member, silenceMs), isVolatile)
  }

  /** Whether the member was forgotten automatically, and no operator has confirmed that yet. */
  awaitsOperator(name: string): boolean {
    return this.#holdOf(name)?.isConfirmed === false
  }

  /**
   * Records that an operator has forgotten a member, who may be mistaken. `member` is missing if it was already
   * forgotten. Returns the changes to write.
   */
  confirm(name: string, member: Member | undefined, silenceMs: number): readonly ComputedChange[] {
    const former = member === undefined ? this.#holdOf(name) : this.#holdFor(member, silenceMs)
    if (former === undefined) return []
    this.#add(name, { ...former, isConfirmed: true }, true)
    return this.#families.hasEverHeld ? this.#takeUnwritten() : []
  }

  #holdFor({ heartbeat, knownRuns, knownRunsTime }: Member, silenceMs: number): Hold {
    const silentSinceMs = this.#nowMs - Math.floor(silenceMs)
    const unconfirmed = { lapsesAt: silentSinceMs + LAPSE_MS, isConfirmed: false }
    if (knownRunsTime > 0) return { ...unconfirmed, time: knownRunsTime, letters: knownRuns.map(lettersOf) }
    // A node that has started since has never shared a view with the member. If that allowed nothing, a fleet in which the
    // new pods forget the old ones would never compact.
    return { ...unconfirmed, time: hlcFromUnixMs(silentSinceMs - LAPSE_MS), letters: [lettersOf(heartbeat.origin)] }
  }

  #add(name: string, hold: Hold, expires: boolean): void {
    this.#unwritten.set(name, { hold, expires })
    const [oldest = ''] = this.#unwritten.keys()
    if (this.#unwritten.size > UNWRITTEN_MAX) this.#unwritten.delete(oldest)
  }

  /**
   * Returns the changes that add holds for newly forgotten members, and remove those of members that have caught up.
   */
  takeChanges(runs: readonly OriginId[], stable: number): readonly ComputedChange[] {
    const present = new Set(runs.map(nameOf))
    const back = this.#names().filter((name) => present.has(name))
    this.#returned = new Map(back.map((name) => [name, this.#returned.get(name) ?? this.#state.clock.last]))
    const done = [...this.#returned].filter(([, at]) => at <= stable)
    const removals = done.map(([name]): ComputedChange => ({ kind: 'removeVersion', key: HOLDS + name }))
    return [...removals, ...this.#takeUnwritten()]
  }

  #takeUnwritten(): readonly ComputedChange[] {
    const changes = Array.from(this.#unwritten, ([name, { hold, expires }]): ComputedChange => {
      const key = HOLDS + name
      if (expires && hold.lapsesAt <= this.#nowMs) return { kind: 'removeVersion', key }
      const value = keyBytesOf(JSON.stringify([hold.time, hold.letters, hold.lapsesAt, hold.isConfirmed]))
      return { kind: 'putUntil', key, value, expiresAt: expires ? hold.lapsesAt : undefined }
    })
    this.#unwritten.clear()
    return changes
  }

  get #nowMs(): number {
    return unixMsFromHlc(this.#state.clock.last)
  }

  #holdOf(name: string): Hold | undefined {
    const { store } = this.#state
    const row = store.rowOf(HOLDS + name)
    return this.#unwritten.get(name)?.hold ?? (this.#rows().includes(row) ? this.#holdAt(row) : undefined)
  }

  /** Malformed bytes allow no compaction. */
  #holdAt(row: number): Hold {
    const { value = NO_BYTES, time: writtenAt, expiresAt } = this.#state.store.records.entryAt(row)
    const json = parseJson(readKey(value, 0, value.length))
    const [time, letters, lapsesAt, isConfirmed] = Array.isArray(json) ? json : []
    const isValid = typeof time === 'number' && Array.isArray(letters)
    return {
      time: isValid ? time : 0,
      letters: isValid ? letters : [],
      lapsesAt: typeof lapsesAt === 'number' ? lapsesAt : (expiresAt ?? unixMsFromHlc(writtenAt) + LAPSE_MS),
      isConfirmed: isConfirmed === true,
    }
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
