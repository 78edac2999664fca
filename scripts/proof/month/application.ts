/** The application of the month: servers that use every feature at their own nodes, and clients that fail over. */

import { type Store, string, type WriteOptions } from '../../../src/client/index.ts'
import type { Say } from '../../support/part.ts'
import type { Scope } from '../../support/scope.ts'
import { until } from '../../support/until.ts'
import { FollowedLoad, type LoadedStore } from '../followed-load.ts'
import { differingKeys } from '../served-cluster.ts'
import { AgreedWorkload } from '../upgrade/agreed-workload.ts'
import { LeaseWorkload } from '../upgrade/lease-workload.ts'
import { LockWorkload } from '../upgrade/lock-workload.ts'
import { MergedWorkload } from '../upgrade/merged-workload.ts'
import { labelled, PATIENCE_MS, type Workload } from '../upgrade/workload.ts'
import { FlagWorkload } from './flag-workload.ts'
import { RateLimitWorkload } from './rate-limit-workload.ts'
import { SessionWorkload } from './session-workload.ts'
import type { Shape } from './shape.ts'

const LOAD_PAUSE_MS = 500
const QUOTED_KEYS = 10

export class Application {
  readonly #shape: Shape
  readonly #workloads: readonly Workload[]
  /** By the name of their client's build. */
  readonly #loads: ReadonlyMap<string, FollowedLoad>

  private constructor(shape: Shape, workloads: readonly Workload[], loads: ReadonlyMap<string, FollowedLoad>) {
    this.#shape = shape
    this.#workloads = workloads
    this.#loads = loads
  }

  static async start(scope: Scope, shape: Shape): Promise<Application> {
    const { callers, durable } = shape
    // The first agreed call selects the voters.
    await callers[0]?.client.get('first agreed call', { agree: true, timeout: PATIENCE_MS })
    const workloads = [
      new FlagWorkload(callers, durable),
      new SessionWorkload(callers, durable, shape.untilReplicated),
      new RateLimitWorkload(callers),
      new MergedWorkload(callers, durable),
      new AgreedWorkload(callers),
      new LeaseWorkload(callers),
      new LockWorkload(callers),
      ...shape.startWorkloads(),
    ].map((workload) => scope.keep(workload))
    const loads = shape.failoverClients.map(({ name, client, pauseMsMax = LOAD_PAUSE_MS }) => {
      const store = durableStore(client.sub(`keys/${name}/`, string), durable)
      return [name, scope.keep(new FollowedLoad(store, pauseMsMax))] as const
    })
    return new Application(shape, workloads, new Map(loads))
  }

  /** Resolves when every feature has worked for every caller, with the name of the workload that took longest. */
  async exercise(): Promise<string> {
    let slowest = ''
    const checks = this.#workloads.map(async (workload) => {
      await labelled(workload, 'afterwards', workload.exercise())
      slowest = workload.name
    })
    const writes = [...this.#loads].map(([build, load]) => untilAcknowledged(build, load))
    await Promise.all([...checks, ...writes])
    return slowest
  }

  /** Stops the calls, and prints their outcomes. Throws if a guarantee was broken. */
  async judge(say: Say): Promise<void> {
    await Promise.all([...this.#loads.values()].map((load) => load.stop()))
    for (const workload of this.#workloads)
      say(`${workload.name}: ${await labelled(workload, 'at the end', workload.judge())}`)
    const urls = this.#shape.runningUrls()
    const differing = await differingKeys(urls, this.#shape.secret)
    for (const [build, load] of this.#loads) {
      say(`plain keys and a watch, client of ${build}:`)
      await load.judge((line) => say(`  ${line}`))
    }
    say(`keys that differ between the ${urls.length} nodes: ${differing.length}`)
    if (differing.length > 0) throw new Error(`keys differ, such as ${differing.slice(0, QUOTED_KEYS).join(', ')}`)
  }
}

async function untilAcknowledged(build: string, load: FollowedLoad): Promise<void> {
  const before = load.acknowledged
  await until(`the failover client of ${build} writes`, PATIENCE_MS, () => load.acknowledged > before)
}

function durableStore(store: Store<string>, durable: WriteOptions): LoadedStore {
  return {
    get: store.get.bind(store),
    scan: store.scan.bind(store),
    watch: store.watch.bind(store),
    put: (key, value, options) => store.put(key, value, { ...options, ...durable }),
    delete: (key, options) => store.delete(key, { ...options, ...durable }),
  }
}
