/** The application of the month: a server beside each node that uses every feature, and two clients that fail over. */

import { type Store, string } from '../../../src/client/index.ts'
import type { Say } from '../../support/part.ts'
import type { Scope } from '../../support/scope.ts'
import { FollowedLoad, type LoadedStore } from '../followed-load.ts'
import { type Build, CURRENT } from '../release.ts'
import { AgreedWorkload } from '../upgrade/agreed-workload.ts'
import { LeaseWorkload } from '../upgrade/lease-workload.ts'
import { LockWorkload } from '../upgrade/lock-workload.ts'
import { MergedWorkload } from '../upgrade/merged-workload.ts'
import { type Caller, labelled, PATIENCE_MS, type Workload } from '../upgrade/workload.ts'
import { FlagWorkload } from './flag-workload.ts'
import { RateLimitWorkload } from './rate-limit-workload.ts'
import { SessionWorkload } from './session-workload.ts'
import type { Site } from './site.ts'

/** A new disk loses the writes that no other node has. */
const DURABLE = { ack: 2 } as const
const LOAD_PAUSE_MS = 500

export class Application {
  readonly #site: Site
  readonly #workloads: readonly Workload[]
  /** By the name of their client's build. */
  readonly #loads: ReadonlyMap<string, FollowedLoad>

  private constructor(site: Site, workloads: readonly Workload[], loads: ReadonlyMap<string, FollowedLoad>) {
    this.#site = site
    this.#workloads = workloads
    this.#loads = loads
  }

  /** One of the clients that fail over belongs to the release, and is never upgraded. */
  static async start(scope: Scope, site: Site, released: Build): Promise<Application> {
    const { urls } = site.cluster
    const callers = urls.map((url, at): Caller => {
      const client = scope.keep(CURRENT.connect(url, { discover: false }))
      return { name: `server${at + 1}`, build: CURRENT, client }
    })
    // The first agreed call selects the voters.
    await callers[0]?.client.get('first agreed call', { agree: true, timeout: PATIENCE_MS })
    const workloads = [
      new FlagWorkload(callers, DURABLE),
      new SessionWorkload(callers, DURABLE),
      new RateLimitWorkload(callers),
      new MergedWorkload(callers, DURABLE),
      new AgreedWorkload(callers),
      new LeaseWorkload(callers),
      new LockWorkload(site.redisPorts),
    ].map((workload) => scope.keep(workload))
    const loads = [released, CURRENT].map(({ name, connect }) => {
      const client = scope.keep(connect(urls, { codec: string }))
      return [name, scope.keep(new FollowedLoad(durable(client.sub(`keys/${name}/`)), LOAD_PAUSE_MS))] as const
    })
    return new Application(site, workloads, new Map(loads))
  }

  /** Resolves when every feature has worked at every node. */
  async exercise(): Promise<void> {
    await Promise.all(this.#workloads.map((workload) => labelled(workload, 'afterwards', workload.exercise())))
  }

  /** Stops the calls, and prints their outcomes. Throws if a guarantee was broken. */
  async judge(say: Say): Promise<void> {
    await Promise.all([...this.#loads.values()].map((load) => load.stop()))
    for (const workload of this.#workloads)
      say(`${workload.name}: ${await labelled(workload, 'at the end', workload.judge())}`)
    const differing = await this.#site.cluster.keysThatDiffer()
    for (const [build, load] of this.#loads) {
      say(`plain keys and a watch, client of ${build}:`)
      await load.judge((line) => say(`  ${line}`))
    }
    say(`keys that differ between the nodes: ${differing}`)
    if (differing > 0) throw new Error(`${differing} keys differ`)
  }
}

function durable(store: Store<string>): LoadedStore {
  return {
    get: store.get.bind(store),
    scan: store.scan.bind(store),
    watch: store.watch.bind(store),
    put: (key, value, options) => store.put(key, value, { ...options, ...DURABLE }),
    delete: (key, options) => store.delete(key, { ...options, ...DURABLE }),
  }
}
