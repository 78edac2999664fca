/** The accounts between which the writer moves amounts, and the check of their total by each kind of reader. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Mirror, Store } from '../../../../src/client/index.ts'
import { storeErrorOf } from '../../../chaos/ledger.ts'

export const PREFIX = 'account/'
export const ACCOUNTS: readonly string[] = Array.from({ length: 300 }, (_, at) => PREFIX + at)
export const FIRST_BALANCE = 1_000
const TOTAL = FIRST_BALANCE * ACCOUNTS.length
const READ_PAUSE_MS = 100

/** Each value begins with a balance, and may be padded. */
type Values = readonly (string | null | undefined)[]

export interface Tally {
  reads: number
  /** Reads that found another state than the same reader had before. */
  changed: number
  torn: number
}

export class Audit implements AsyncDisposable {
  /** By the kind of reader. */
  readonly tallies: Map<string, Tally> = new Map()
  readonly #loops: Promise<void>[] = []
  #isRunning = true

  add(kind: string, { reads, changed, torn }: Tally): void {
    const sum = this.tallies.get(kind) ?? { reads: 0, changed: 0, torn: 0 }
    this.tallies.set(kind, { reads: sum.reads + reads, changed: sum.changed + changed, torn: sum.torn + torn })
  }

  /** Reads until the audit ends. A read may fail or return `undefined` while its node is down. */
  poll(kind: string, read: () => Promise<Values | undefined>, pauseMs: number = READ_PAUSE_MS): void {
    const check = this.#checkerOf(kind)
    const loop = async (): Promise<void> => {
      while (this.#isRunning) {
        const values = await read().catch((error) => void storeErrorOf(error))
        if (values !== undefined) check(values)
        await sleep(pauseMs)
      }
    }
    this.#loops.push(loop())
  }

  /** Checks a mirror whenever it calls its listeners. */
  follow(kind: string, mirror: Pick<Mirror<string>, 'subscribe' | 'values'>): void {
    const check = this.#checkerOf(kind)
    mirror.subscribe(() => check([...mirror.values()]))
  }

  /** Starts the readers that embedded and remote stores have in common. */
  async readFrom(place: 'embedded' | 'remote', store: Store<string>): Promise<void> {
    this.poll(`${place} getMany`, () => store.getMany(ACCOUNTS))
    this.poll(`${place} scan`, async () => {
      const values: string[] = []
      for await (const { value } of store.scan({ prefix: PREFIX })) values.push(value)
      return values
    })
    this.follow(`${place} mirror`, await store.mirror(PREFIX).ready)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isRunning = false
    await Promise.all(this.#loops)
  }

  #checkerOf(kind: string): (values: Values) => void {
    let former: readonly number[] | undefined
    this.add(kind, { reads: 0, changed: 0, torn: 0 })
    return (values) => {
      const balances = values.map((value) => Number.parseInt(value ?? '', 10))
      const total = balances.reduce((sum, balance) => sum + balance, 0)
      const isWhole = balances.length === ACCOUNTS.length && total === TOTAL
      const hasChanged = former?.some((balance, at) => balance !== balances[at]) === true
      former = balances
      this.add(kind, { reads: 1, changed: Number(hasChanged), torn: Number(!isWhole) })
    }
  }
}
