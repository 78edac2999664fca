/**
 * Overwrites and deletes a fixed set of records at any node, and checks that no acknowledged write is lost and no deleted
 * value returns. It excuses, and counts, only what `docs/assumptions.md` allows above the budget of the backlog: during
 * a long fault, one side wrote a key that did not exist when the fault began, and the other side deleted it later.
 */

import type { Store } from '../../../src/client/index.ts'
import type { Rng } from '../../../src/core/model/rng.ts'
import { Ledger } from '../../chaos/ledger.ts'
import { machineMs } from '../../support/machine-clock.ts'
import type { Fault } from './fault-plan.ts'

export const RECORD_PREFIX = 'record/'
const RECORDS = 1_000
const VALUE_BYTES = 1_000
const DELETE_SHARE = 1 / 3
/** Every other record has an expiry, which no soak reaches. */
const TTL_MS = 30 * 24 * 3_600_000
/** Within one tick of the clock, the later of two writes at different nodes need not win. */
const REWRITE_MS_MIN = 100
/** A write of this age has reached all nodes, unless a fault has begun. */
const SPREAD_MS = 5_000

interface Write {
  readonly node: number
  /** The number at the start of the value; `undefined` for a delete. */
  readonly id: number | undefined
}

interface RecordState {
  /** No write begins before this time. After an unknown outcome it is `Infinity`, since that write may still arrive. */
  busyUntilMs: number
  /** When the key last had no value; `Infinity` while it has none. */
  missingUntilMs: number
  /** The writes since the latest check that were or may have been applied. */
  writes: Write[]
}

export class RecordLedger {
  /** Deleted values that came back within the exception. */
  excused = 0
  readonly #ledger: Ledger
  readonly #rng: Rng
  readonly #records = new Map<string, RecordState>()
  /** The long fault since the latest check, and the keys that did not exist everywhere when it began. */
  #absence: { readonly victim: number; readonly newKeys: ReadonlySet<string> } | undefined

  constructor(rng: Rng, timeoutMs: number) {
    this.#rng = rng
    this.#ledger = new Ledger(timeoutMs)
    for (let n = 0; n < RECORDS; n++)
      this.#records.set(`${RECORD_PREFIX}${n}`, {
        busyUntilMs: 0,
        missingUntilMs: Number.POSITIVE_INFINITY,
        writes: [],
      })
  }

  get acknowledged(): number {
    return this.#ledger.acknowledged
  }

  /** Puts or deletes a random record. Returns the outcome, as `Ledger.write` does. */
  async write(store: Store<string>, node: number): Promise<string> {
    const number = Math.floor(this.#rng() * RECORDS)
    const key = `${RECORD_PREFIX}${number}`
    const record = this.#records.get(key)
    if (record === undefined || record.busyUntilMs > machineMs()) return 'ok'
    const isDelete = this.#rng() < DELETE_SHARE
    const write = { node, id: isDelete ? undefined : this.#ledger.issued + 1 }
    record.busyUntilMs = Number.POSITIVE_INFINITY
    if (isDelete) record.missingUntilMs = Number.POSITIVE_INFINITY
    const target = number % 2 === 0 ? store : expiring(store)
    const outcome = await this.#ledger.write(target, key, isDelete ? undefined : VALUE_BYTES)
    const isUnknown = outcome.includes('maybe applied')
    if (outcome === 'ok' || isUnknown) record.writes.push(write)
    if (outcome === 'ok' && !isDelete) record.missingUntilMs = Math.min(record.missingUntilMs, machineMs())
    if (!isUnknown) record.busyUntilMs = machineMs() + REWRITE_MS_MIN
    return outcome
  }

  faultBegins({ victim, isLong }: Fault): void {
    if (!isLong) return
    const sinceMs = machineMs() - SPREAD_MS
    const newKeys = [...this.#records].flatMap(([key, { missingUntilMs }]) => (missingUntilMs > sinceMs ? [key] : []))
    this.#absence = { victim, newKeys: new Set(newKeys) }
  }

  /**
   * Whether the views differ, and only in values that came back within the exception. Nodes collect early at different
   * moments, so such a value may return on some of them, until their digests find the difference.
   */
  isBeingRepaired(views: readonly ReadonlyMap<string, string>[]): boolean {
    const isExcusedIn = (view: ReadonlyMap<string, string>, key: string): boolean => {
      const value = view.get(key)
      return value === undefined || this.#isExcused(key, value)
    }
    const differing = this.#differingKeys(views)
    return differing.length > 0 && differing.every((key) => views.every((view) => isExcusedIn(view, key)))
  }

  /**
   * Throws unless each of these views, one for each node, is right. No write may be under way. Deletes the values that
   * came back again, through `store`.
   */
  async check(views: readonly ReadonlyMap<string, string>[], store: Store<string>): Promise<void> {
    const [first = new Map<string, string>()] = views
    const differing = this.#differingKeys(views)
    if (differing.length > 0)
      throw new Error(`the nodes differ in ${differing.length} records, such as ${differing[0]}`)
    const returned = new Set([...first].flatMap(([key, value]) => (this.#isExcused(key, value) ? [key] : [])))
    const faults = this.#ledger.judge(new Map([...first].filter(([key]) => !returned.has(key))), true)
    if (faults.length > 0) throw new Error(`${faults.length} records are wrong: ${faults.slice(0, 3).join('; ')}`)
    this.excused += returned.size
    this.#absence = undefined
    for (const [key, record] of this.#records) {
      record.writes = []
      record.busyUntilMs = returned.has(key) ? machineMs() + SPREAD_MS : 0
      const hasValue = first.has(key) && !returned.has(key)
      record.missingUntilMs = hasValue ? Math.min(record.missingUntilMs, machineMs()) : Number.POSITIVE_INFINITY
    }
    await Promise.all([...returned].map((key) => store.delete(key)))
  }

  #differingKeys(views: readonly ReadonlyMap<string, string>[]): string[] {
    return [...this.#records.keys()].filter((key) => new Set(views.map((view) => view.get(key))).size > 1)
  }

  /** Whether the value is the last write of one side, and the last write of all is a delete of the other side. */
  #isExcused(key: string, value: string): boolean {
    const absence = this.#absence
    const writes = this.#records.get(key)?.writes ?? []
    const last = writes.at(-1)
    if (absence === undefined || !absence.newKeys.has(key) || last === undefined || last.id !== undefined) return false
    const isAbsent = ({ node }: Write): boolean => node === absence.victim
    return writes.findLast((write) => isAbsent(write) !== isAbsent(last))?.id === Number.parseInt(value, 10)
  }
}

function expiring(store: Store<string>): Pick<Store<string>, 'put' | 'delete'> {
  return {
    put: (key, value, options) => store.put(key, value, { ...options, ttl: TTL_MS }),
    delete: (key, options) => store.delete(key, options),
  }
}
