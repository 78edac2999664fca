/**
 * Deletes large sets and lets others expire, at every node. Both write a marker instead of removing each member. All
 * callers read the sets at once: a little later the author removes the members, which would conceal a misread marker.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { REPLICA_DEFAULTS } from '../../../src/core/replica-options.ts'
import { CURRENT } from '../release.ts'
import { type Caller, PATIENCE_MS, type Workload } from './workload.ts'

/** Just enough for a large value. */
const MEMBERS = Array.from({ length: REPLICA_DEFAULTS.smallValueEntriesMax + 10 }, (_, at) => `member ${at}`)
const TTL_MS = 100
const EVERYWHERE = { ack: 'all', timeout: PATIENCE_MS } as const

export class MarkerWorkload implements Workload {
  readonly name = 'large values'
  readonly #callers: readonly Caller[]
  /** The expected size of each set by its key. */
  readonly #sizes = new Map<string, number>()
  #rounds = 0

  constructor(callers: readonly Caller[]) {
    this.#callers = callers
  }

  async exercise(): Promise<void> {
    const round = this.#rounds++
    // Of the two callers at a node, one deletes a set and the other lets one expire. They swap in each round.
    const changes = this.#callers.map((caller) => {
      const key = `large/${caller.name}/${round}`
      const deletes = (caller.build === CURRENT) === (round % 2 === 0)
      return deletes ? this.#delete(caller, `${key}/deleted`) : this.#expire(caller, `${key}/expired`)
    })
    await Promise.all(changes)
  }

  /** The markers of earlier rounds have since passed through restarts and garbage collection. */
  async judge(): Promise<string> {
    for (const [key, size] of this.#sizes) await this.#expectSize(key, size)
    return `${this.#sizes.size} sets of ${MEMBERS.length} members deleted or expired`
  }

  async [Symbol.asyncDispose](): Promise<void> {}

  async #delete(caller: Caller, key: string): Promise<void> {
    await this.#fill(caller, key)
    await caller.client.delete(key, EVERYWHERE)
    await this.#expectSize(key, 0)
    await caller.client.set(key).add('added after the delete')
    await replicate(caller)
    await this.#expectSize(key, 1)
  }

  async #expire(caller: Caller, key: string): Promise<void> {
    await this.#fill(caller, key)
    await caller.client.touch(key, { ...EVERYWHERE, ttl: TTL_MS })
    await sleep(2 * TTL_MS)
    await this.#expectSize(key, 0)
  }

  async #fill(caller: Caller, key: string): Promise<void> {
    await caller.client.set(key).add(...MEMBERS)
    await replicate(caller)
    await this.#expectSize(key, MEMBERS.length)
  }

  async #expectSize(key: string, expected: number): Promise<void> {
    this.#sizes.set(key, expected)
    const reads = this.#callers.map(async ({ name, client }) => {
      const size = await client.set(key).size()
      if (size !== expected) throw new Error(`${name} finds ${size} members in ${key} instead of ${expected}`)
    })
    await Promise.all(reads)
  }
}

/** Resolves when all nodes have the earlier writes of this caller. */
async function replicate({ name, client }: Caller): Promise<void> {
  await client.put(`large/${name}/last`, true, EVERYWHERE)
}
