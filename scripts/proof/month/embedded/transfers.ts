/**
 * Moves amounts between the accounts at one run of one node, by `batch`, `MSET` and `MULTI`. Every node has a prefix of that
 * run's writes, so a transfer may write only the accounts that it changes. The first one, and each after a failure, writes
 * all accounts, because other nodes may lack what came before. It runs in a child process, so that the readers do not slow it down.
 */

import { randomInt } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Redis } from 'ioredis'
import type { Client } from '../../../../src/client/index.ts'
import { ACCOUNTS, FIRST_BALANCE } from './audit.ts'
import { directClient, type Ports, redisClient } from './direct-clients.ts'

/** One of so many transfers writes all accounts with long values: 600 kB, more than two frames of a watch or pages of a scan. */
const LARGE_EVERY = 8
const LARGE_VALUE_CHARS = 2_000
const MOVES_MAX = 100
const PAUSE_MS = 10

type Pairs = readonly (readonly [key: string, value: string])[]

export interface Counts {
  acknowledged: number
  large: number
}

let transfers: Transfers

export function start(ports: Ports): void {
  transfers = new Transfers(ports)
}

export const counts = (): Counts => transfers.counts

/** Call this before a killed node restarts, or its next run would get the retry of a partial transfer. */
export const stop = (): Promise<void> => transfers.stop()

class Transfers {
  readonly counts: Counts = { acknowledged: 0, large: 0 }
  readonly #balances = new Map(ACCOUNTS.map((key) => [key, FIRST_BALANCE]))
  readonly #client: Client<string>
  readonly #redis: Redis
  readonly #loop: Promise<void>
  #isRunning = true

  constructor(ports: Ports) {
    this.#client = directClient(ports)
    this.#redis = redisClient(ports)
    this.#loop = this.#run()
  }

  async stop(): Promise<void> {
    this.#isRunning = false
    await this.#client.close()
    await this.#loop
    this.#redis.disconnect()
  }

  async #run(): Promise<void> {
    let isInSync = false
    while (this.#isRunning) {
      const isLarge = this.counts.acknowledged % LARGE_EVERY === 1
      const moved = this.#move()
      const keys: readonly string[] = isInSync && !isLarge ? moved : ACCOUNTS
      const chars = isLarge ? LARGE_VALUE_CHARS : 0
      const pairs: Pairs = keys.map((key) => [key, String(this.#balances.get(key)).padEnd(chars)])
      isInSync = await this.#write(pairs).catch(() => false)
      if (isInSync) this.counts.acknowledged++
      if (isInSync && isLarge) this.counts.large++
      await sleep(PAUSE_MS)
    }
  }

  /** Returns the accounts that have changed. */
  #move(): readonly string[] {
    const changed = new Set<string>()
    for (let left = 1 + randomInt(MOVES_MAX); left > 0; left--) {
      const amount = 1 + randomInt(FIRST_BALANCE)
      for (const by of [amount, -amount]) {
        const key = ACCOUNTS[randomInt(ACCOUNTS.length)] ?? ''
        this.#balances.set(key, (this.#balances.get(key) ?? 0) + by)
        changed.add(key)
      }
    }
    return [...changed]
  }

  /** Resolves with whether the node has accepted all writes. */
  async #write(pairs: Pairs): Promise<boolean> {
    const way = randomInt(3)
    if (way === 0) return (await this.#redis.mset(pairs.flat())) === 'OK'
    if (way === 1) {
      const replies = await this.#redis.multi(pairs.map((pair) => ['set', ...pair])).exec()
      return replies?.every(([error]) => error === null) === true
    }
    await this.#client.batch(pairs.map(([key, value]) => ({ type: 'put', key, value })))
    return true
  }
}
