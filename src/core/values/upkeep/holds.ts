/**
 * The rule `hold`: a compaction is safe only if it accounts for every member that may return. When this node forgets an
 * unreachable member, it writes a replicated *hold*. No node compacts until that member returns, or an operator
 * confirms that it is gone permanently.
 *
 * The rule `lapse`: the hold of a member without a disk expires, and so does that of a member that an operator has
 * forgotten. Meanwhile it allows the compaction of runs that had ended before the member fell silent. So compaction lags,
 * but does not stop, in a fleet whose pods keep dying.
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

/** Whether the holds allow the compaction of a shard whose run has ended. `isOverdue`: the rule `backlog` applies to it. */
export type MayCompact = (shard: RunShard, isOverdue: boolean) => boolean

/** A member has seen the additions before the HLC `time`, except those of these runs, which it took for running. */
interface View {
  readonly time: number
  readonly letters: readonly string[]
}

/**
 * Stored as the JSON array `[0, [], time, letters, isConfirmed]`. Releases up to 0.9.0 write `[time, letters]` or nothing.
 * They obey only the hold that expires first, so the first two fields let them compact nothing.
 */
interface Hold extends View {
  /** Whether an operator has forgotten the member. */
  readonly isConfirmed: boolean
  /** When the hold ends if it `expires`, in Unix ms. */
  readonly lapsesAt: number
  readonly expires: boolean
}

export class Holds {
  readonly #state: ReplicaState
  readonly #families: Families
  /** For each member that has a hold and has returned, the HLC at which this node noticed its return. */
  #returned: ReadonlyMap<string, number> = new Map()
  /** Name → the hold of a member that this node has forgotten, until it is written. */
  readonly #unwritten = new Map<string, Hold>()
  /** What the holds with these timestamps allow. A fleet can have thousands, too many to decode at every tick. */
  #allowed: { readonly timestamps: string; readonly mayCompact: MayCompact } | undefined

  constructor(state: ReplicaState, families: Families) {
    this.#state = state
    this.#families = families
  }

  /** Which shards may be compacted; `undefined` if a hold suspends compaction altogether. */
  compactable(): MayCompact | undefined {
    const { records } = this.#state.store
    const rows = this.#rows()
    if (this.#unwritten.size > 0 || rows.some((row) => !Number.isFinite(records.expiryAt(row)))) return undefined
    const timestamps = rows.map((row) => records.headAt(row).time).join()
    if (this.#allowed?.timestamps !== timestamps)
      this.#allowed = { timestamps, mayCompact: allowedBy(rows.map((row) => this.#holdAt(row))) }
    return this.#allowed.mayCompact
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
    this.#add(member.name, { ...this.#newHold(member.heartbeat.origin, member, silenceMs), expires: isVolatile })
  }

  /** Whether the member was forgotten automatically, and no operator has confirmed that yet. */
  awaitsOperator(name: string): boolean {
    return this.#holdOf(name)?.isConfirmed === false
  }

  /**
   * Records that an operator has forgotten a member, and returns the changes to write. The operator may be mistaken, so
   * the member keeps an expiring hold. `member` is missing if it was already forgotten, and `run` if it is not missed either.
   */
  confirm(name: string, run: OriginId | undefined, member: Member | undefined, silenceMs: number): ComputedChange[] {
    const former = member === undefined ? this.#holdOf(name) : undefined
    const hold = former ?? (run === undefined ? undefined : this.#newHold(run, member, silenceMs))
    if (hold !== undefined) this.#add(name, { ...hold, isConfirmed: true, expires: true })
    return this.#families.hasEverHeld ? this.#takeUnwritten() : []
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

  #newHold(run: OriginId, member: Member | undefined, silenceMs: number): Hold {
    const silentSinceMs = this.#nowMs - Math.floor(silenceMs)
    // A node that has started since has never shared a view with the member. If that allowed nothing, a fleet in which the
    // new pods forget the old ones would never compact.
    const assumed: View = { time: hlcFromUnixMs(silentSinceMs - LAPSE_MS), letters: [lettersOf(run)] }
    const hasSharedView = member !== undefined && member.knownRunsTime > 0
    const view = hasSharedView ? { time: member.knownRunsTime, letters: member.knownRuns.map(lettersOf) } : assumed
    return { ...view, isConfirmed: false, lapsesAt: silentSinceMs + LAPSE_MS, expires: true }
  }

  #add(name: string, hold: Hold): void {
    this.#unwritten.set(name, hold)
    const [oldest = ''] = this.#unwritten.keys()
    if (this.#unwritten.size > UNWRITTEN_MAX) this.#unwritten.delete(oldest)
  }

  #takeUnwritten(): ComputedChange[] {
    const changes = Array.from(this.#unwritten, ([name, hold]): ComputedChange => {
      const { time, letters, isConfirmed, lapsesAt, expires } = hold
      const key = HOLDS + name
      if (expires && lapsesAt <= this.#nowMs) return { kind: 'removeVersion', key }
      const value = keyBytesOf(JSON.stringify([0, [], time, letters, isConfirmed]))
      return { kind: 'putUntil', key, value, expiresAt: expires ? lapsesAt : undefined }
    })
    this.#unwritten.clear()
    return changes
  }

  get #nowMs(): number {
    return unixMsFromHlc(this.#state.clock.last)
  }

  #holdOf(name: string): Hold | undefined {
    const row = this.#state.store.rowOf(HOLDS + name)
    return this.#unwritten.get(name) ?? (this.#rows().includes(row) ? this.#holdAt(row) : undefined)
  }

  /** Malformed bytes allow no compaction. */
  #holdAt(row: number): Hold {
    const { value = NO_BYTES, time: writtenAt, expiresAt } = this.#state.store.records.entryAt(row)
    const json = parseJson(readKey(value, 0, value.length))
    const fields: readonly unknown[] = Array.isArray(json) ? json : []
    const [time, letters, isConfirmed] = fields.length > 2 ? fields.slice(2) : fields
    const view: View = typeof time === 'number' && Array.isArray(letters) ? { time, letters } : { time: 0, letters: [] }
    // The member fell silent before its hold was written.
    const lapsesAt = expiresAt ?? unixMsFromHlc(writtenAt) + LAPSE_MS
    return { ...view, isConfirmed: isConfirmed === true, lapsesAt, expires: expiresAt !== undefined }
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

/** The rule `backlog` overrides only the holds of members that an operator has forgotten. */
function allowedBy(holds: readonly Hold[]): MayCompact {
  const all = seenInAll(holds)
  const unconfirmed = seenInAll(holds.filter(({ isConfirmed }) => !isConfirmed))
  return (shard, isOverdue) => (isOverdue ? unconfirmed : all)(shard)
}

function seenInAll(views: readonly View[]): (shard: RunShard) => boolean {
  const time = views.reduce((earliest, view) => Math.min(earliest, view.time), Number.POSITIVE_INFINITY)
  const running = new Set(views.flatMap(({ letters }) => letters))
  return ({ run, shard }) => Math.max(shard.since, shard.at) < time && !running.has(run)
}
