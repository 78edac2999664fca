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

  constructor(key: string, calls: readonly Call[], ledger: Ledger) {
    this.#key = key
    this.#calls = calls
    this.#ledger = ledger
    this.#ends = calls.flatMap(({ end }) => end ?? []).sort((one, other) => one.at - other.at)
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
      return [registerCall(call, `reads "${end.found}"`, (value) => value === end.found && this.#mayFind(call, value))]
    }
    if (end?.outcome === 'changed') return this.#failedCondition(call, end, change.ifVersion)
    if (end === undefined && !this.#entries.has(textOf(change))) return []
    const expiry = change.kind === 'put' ? this.#expiry(call, change, clock) : []
    return [this.#write(call, change), ...expiry]
  }

  #write(call: Call, change: Change): RegisterCall {
    const { ifVersion } = change
    const written = textOf(change)
    if (ifVersion === undefined) return registerCall(call, `writes "${written}"`, () => true, written)
    const expected = ifVersion === null ? NO_VALUE : textOf(this.#ledger.writeAt(ifVersion))
    const fits = (value: string): boolean => value === expected && this.#mayFind(call, value)
    return registerCall(call, `writes "${written}" over "${expected}"`, fits, written)
  }

  #failedCondition(call: Call, end: CallEnd, ifVersion: Version | null | undefined): readonly RegisterCall[] {
    if (ifVersion === null || ifVersion === undefined)
      return [registerCall(call, 'finds a value', (value) => value !== NO_VALUE && this.#mayFind(call, value))]
    const expected = this.#ledger.writeAt(ifVersion)
    // A condition on anything but a value of this key always fails.
    if (expected?.kind !== 'live' || expected.key !== this.#key) return []
    const text = textOf(expected)
    if (this.#ledger.exemptions.grant('conditionOnRewrittenValue', this.#mayFindOtherVersion(end, expected))) return []
    return [registerCall(call, `does not find "${text}"`, (value) => value !== text)]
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
    return [{ words, begin: first.at - 0.5, end: undefined, fits: (value) => value === text, writes: NO_VALUE }]
  }

  #entriesOf(text: string): readonly Entry[] {
    return this.#entries.get(text) ?? []
  }
}

function registerCall(call: Call, words: string, fits: RegisterCall['fits'], writes?: string): RegisterCall {
  const { node, begin, beginMs, end } = call
  const times = `${beginMs.toFixed(1)} to ${end?.atMs.toFixed(1) ?? '?'} ms`
  return { words: `${times}, ${node}: ${words}`, begin, end: end?.at, fits, writes }
}

/** Different values have different texts, and an empty value differs from none. */
export function textOf(write: Entry | Change | undefined): string {
  const value = write !== undefined && 'value' in write ? write.value : undefined
  return value === undefined ? NO_VALUE : Buffer.from(value).toString('latin1') || EMPTY_VALUE
}
