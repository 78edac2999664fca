/**
 * A well-behaved application beside the cache, whose clients fail over between the nodes. It writes durable keys to two
 * disks, watches them and the cache, and competes for a lease.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { bytes, type Client, connect, string } from '../../../src/client/index.ts'
import { startLanes } from '../../support/lanes.ts'
import type { Scope } from '../../support/scope.ts'
import { contentsOf } from '../../support/served-node.ts'
import { until } from '../../support/until.ts'
import type { ServedCluster } from '../served-cluster.ts'
import { Contest } from '../upgrade/lease-workload.ts'
import { CACHE_PREFIX } from './cache-load.ts'
import type { SoakLoad } from './soak-load.ts'

const DURABLE_PREFIX = 'durable/'
const CALL_MS = 20_000
const REST_MS = 2_000
const HOLD_MS = 1_000
const WATCHED_WITHIN_MS = 60_000

export class Application {
  /** The acknowledged durable keys. Each is its own value. */
  readonly durableKeys: string[] = []
  readonly lease: Contest = new Contest('job')
  cacheEvents = 0
  readonly #watched = new Set<string>()
  readonly #scope: Scope
  readonly #cluster: ServedCluster
  readonly #load: SoakLoad

  constructor(scope: Scope, cluster: ServedCluster, load: SoakLoad) {
    this.#scope = scope
    this.#cluster = cluster
    this.#load = load
  }

  start(): void {
    this.#repeat(2, async (client, turn) => {
      await client.sub(DURABLE_PREFIX, string).put(`${turn}`, `${turn}`, { ack: 2 })
      this.durableKeys.push(`${turn}`)
    })
    this.#repeat(1, async (client) => {
      for await (const event of client.sub(DURABLE_PREFIX, string).watch('')) {
        if (event.type === 'put') this.#watched.add(event.key)
        else if (event.type === 'delete') throw new Error(`a watcher saw the durable key ${event.key} disappear`)
      }
    })
    this.#repeat(2, async (client) => {
      for await (const _ of client.sub(CACHE_PREFIX, bytes).watch('')) this.cacheEvents++
    })
    for (const node of [0, 1]) this.#repeat(node, (client) => this.lease.hold({ client }, () => sleep(HOLD_MS)))
  }

  /** Throws unless every node and the watcher have these keys. */
  async check(keys: readonly string[]): Promise<void> {
    const views = await this.#cluster.atEach((client) => contentsOf(client.sub(DURABLE_PREFIX)))
    for (const [node, view] of views.entries()) {
      const lost = keys.filter((key) => view.get(key) !== key)
      if (lost.length > 0) throw new Error(`n${node + 1} lacks ${lost.length} of ${keys.length} durable keys`)
    }
    const areWatched = (): boolean => keys.every((key) => this.#watched.has(key))
    await until('the watcher has seen all durable keys', WATCHED_WITHIN_MS, areWatched)
  }

  /** Repeats the work until the scope ends, with a client of its own that prefers the node `first`. */
  #repeat(first: number, work: (client: Client<unknown>, turn: number) => Promise<unknown>): void {
    const { urls } = this.#cluster
    const client = connect([...urls.slice(first), ...urls.slice(0, first)], { timeout: CALL_MS })
    const stop = startLanes(1, async (turn) => {
      await this.#load.succeeds(work(client, turn))
      await sleep(REST_MS)
    })
    this.#scope.defer(() => Promise.all([stop(), client.close()]))
  }
}
