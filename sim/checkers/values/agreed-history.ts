/**
 * Translates the agreed calls and plain writes of one key into calls on a register, which `linearizability.ts` can check.
 * The state of the register is the text of the value. An expiry is one more call, which cannot take effect before the
 * lifetime of the value has passed.
 */

import { compareVersions, type Entry, isSameWrite, type Version } from '../../../src/core/model/entry.ts'
import type { Change, Put } from '../../../src/core/model/write-request.ts'
import type { Ledger } from '../../oracle/ledger.ts'
import { NO_VALUE, type RegisterCall } from '../../oracle/linearizability.ts'
import { SIM_EPOCH_MS } from '../../time/world.ts'

export interface Call {
  readonly node: string
  /** `undefined`: a read. */
  readonly change: Change | undefined
  /** Set for a write without `agree`. */
  readonly isPlain?: true
  /** An agreed batch is one call for each of its keys. These have the same number here, and the same events. */
  readonly batch?: number | undefined
  /** The number of the event, and its true time. */
  readonly begin: number
  readonly beginMs: number
  /** Missing while the call may still take effect. */
  end?: CallEnd
}

export interface CallEnd {
  /** The number of the event, and its true time. */
  readonly at: number
  readonly atMs: number
  readonly outcome: 'done' | 'changed' | 'failed'
  readonly found: string
  /** The clock of the call's node showed at least this time during the whole call, Unix ms. */
  readonly nodeUnixMs: number
  /** The latest time that any clock had shown until the end of the call, Unix ms. */
  readonly fastestUnixMs: number
  /** How many writes of the key the nodes had made by then. */
  readonly writeCount: number
  /** Whether the call has a condition on a version that its node had not received by then. */
  readonly lacksExpected: boolean
}

/** The clock by which a lifetime must have passed before a call may find the value expired. */
export type ExpiryClock = 'trueTime' | 'fastestClock'

/** Expiry times are whole milliseconds, rounded down. */
const ROUNDING_MS = 1
/** No byte reads as this character. */
const EMPTY_VALUE = '∅'

export class AgreedHistory {
  readonly #key: string
  readonly #calls: readonly Call[]
  readonly #ledger: Ledger
  /** In the order of their events. */
  readonly #ends: readonly CallEnd[]
  /** Text of a value → its entries, including write-backs and touches. */
  readonly #entries = new Map<string, Entry[]>()

  /** `ends`: those of all keys that share batches with this one, since such a key can reveal an expiry too. */
  constructor(key: string, calls: readonly Call[], ledger: Ledger, ends: readonly CallEnd[]) {
    this.#key = key
    this.#calls = calls
    this.#ledger = ledger
    this.#ends = ends
    for (const entry of ledger.writesOf(key)) this.#entries.getOrInsert(textOf(entry), []).push(entry)
  }

  registerCalls(clock: ExpiryClock): readonly RegisterCall[] {
    return this.#calls.flatMap((call) => this.#translate(call, clock))
  }

  #translate(call: Call, clock: ExpiryClock): readonly RegisterCall[] {
    const { change, end } = call
    if (end?.outcome === 'failed') return []
    if (change === undefined) {
      if (end === undefined) return []
      return [this.#registerCall(call, `reads "${end.found}"`, this.#finds(call, end.found))]
    }
    if (end?.outcome === 'changed') return this.#failedCondition(call, end, change.ifVersion)
    if (change.kind === 'check') return [this.#check(call, change.ifVersion)]
    if (end === undefined && !this.#entries.has(textOf(change))) return []
    const expiry = change.kind === 'put' ? this.#expiry(call, change, clock) : []
    return [this.#write(call, change), ...expiry]
  }

  #write(call: Call, change: Change): RegisterCall {
    const { ifVersion } = change
    const written = textOf(change)
    if (ifVersion === undefined) return this.#registerCall(call, `writes "${written}"`, () => true, written)
    const expected = this.#textAt(ifVersion)
    return this.#registerCall(call, `writes "${written}" over "${expected}"`, this.#finds(call, expected), written)
  }

  #check(call: Call, ifVersion: Version | null | undefined): RegisterCall {
    if (ifVersion === undefined) return this.#registerCall(call, 'checks nothing', () => true)
    const expected = this.#textAt(ifVersion)
    return this.#registerCall(call, `checks "${expected}"`, this.#finds(call, expected))
  }

  #textAt(version: Version | null): string {
    return version === null ? NO_VALUE : textOf(this.#ledger.writeAt(version))
  }

  #finds(call: Call, expected: string): RegisterCall['fits'] {
    return (value) => value === expected && this.#mayFind(call, value)
  }

  #failedCondition(call: Call, end: CallEnd, ifVersion: Version | null | undefined): readonly RegisterCall[] {
    if (ifVersion === null || ifVersion === undefined)
      return [this.#registerCall(call, 'finds a value', (value) => value !== NO_VALUE && this.#mayFind(call, value))]
    const expected = this.#ledger.writeAt(ifVersion)
    // A condition on anything but a value of this key always fails.
    if (expected?.kind !== 'live' || expected.key !== this.#key) return []
    const text = textOf(expected)
    if (this.#ledger.exemptions.grant('conditionOnRewrittenValue', this.#mayFindOtherVersion(end, expected))) return []
    return [this.#registerCall(call, `does not find "${text}"`, (value) => value !== text)]
  }

  /** Whether a call can have found the expected value under another version. An older one loses once both have arrived. */
  #mayFindOtherVersion({ writeCount, lacksExpected }: CallEnd, expected: Entry): boolean {
    const isOtherVersion = (entry: Entry): boolean =>
      entry.renews === undefined && textOf(entry) === textOf(expected) && !isSameWrite(entry, expected)
    const others = this.#ledger.writesOf(this.#key).slice(0, writeCount).filter(isOtherVersion)
    return others.some((other) => lacksExpected || compareVersions(other, expected) > 0)
  }

  /** False if the value had expired by the clock of the call's node when the call began. */
  #mayFind({ end }: Call, value: string): boolean {
    if (end === undefined || value === NO_VALUE) return true
    return this.#entriesOf(value).some(({ expiresAt }) => expiresAt === undefined || expiresAt > end.nodeUnixMs)
  }

  #expiry({ beginMs }: Call, put: Put, clock: ExpiryClock): readonly RegisterCall[] {
    const text = textOf(put)
    const expiresAt = Math.min(...this.#entriesOf(text).map((entry) => entry.expiresAt ?? Number.POSITIVE_INFINITY))
    const dueMs = put.ttlMs === undefined ? expiresAt - SIM_EPOCH_MS : beginMs + put.ttlMs - ROUNDING_MS
    const isDue = ({ atMs, fastestUnixMs }: CallEnd): boolean =>
      atMs >= dueMs || (clock === 'fastestClock' && fastestUnixMs >= expiresAt)
    const first = this.#ends.find(isDue)
    if (first === undefined) return []
    const words = `from ${Math.min(dueMs, first.atMs).toFixed(1)} ms: "${text}" may expire`
    // The expiry can be ordered before the first call that ended after it was due, but not before earlier calls.
    const fits = (value: string): boolean => value === text
    return [{ key: this.#key, words, begin: first.at - 0.5, end: undefined, fits, writes: NO_VALUE }]
  }

  #entriesOf(text: string): readonly Entry[] {
    return this.#entries.get(text) ?? []
  }

  #registerCall(call: Call, words: string, fits: RegisterCall['fits'], writes?: string): RegisterCall {
    const { node, batch, begin, beginMs, end } = call
    const times = `${beginMs.toFixed(1)} to ${end?.atMs.toFixed(1) ?? '?'} ms`
    return { key: this.#key, words: `${times}, ${node}: ${words}`, batch, begin, end: end?.at, fits, writes }
  }
}

/** Different values have different texts, and an empty value differs from none. */
export function textOf(write: Entry | Change | undefined): string {
  const value = write !== undefined && 'value' in write ? write.value : undefined
  return value === undefined ? NO_VALUE : Buffer.from(value).toString('latin1') || EMPTY_VALUE
}
