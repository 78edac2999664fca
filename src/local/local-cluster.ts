/** `startCluster` and its result: a group of real nodes behind the calls that the simulator has too. */

import { readFileSync } from 'node:fs'
import { type TemporalDuration, wholeMs } from '../client/calls/durations.ts'
import type { Flexible } from '../client/calls/flexible.ts'
import type { Client, ConnectOptions } from '../client/client.ts'
import { closeAtOnce, partsOf } from '../client/client-parts.ts'
import { HearsayError } from '../core/errors.ts'
import { until } from '../platform/poll.ts'
import { afterRealTime } from '../platform/real-timers.ts'
import { connectToNodes } from './cluster-client.ts'
import { checkClusterOptions, type LocalClusterOptions } from './cluster-options.ts'
import { ClusterPartitions } from './cluster-partitions.ts'
import { startAndRecover, untilAllConverged, untilRecovered } from './group-waits.ts'
import type { LocalNode } from './local-node.ts'
import type { NodeGroup } from './node-group.ts'
import { type OpenGroup, openGroup } from './open-group.ts'
import {
  type ConvergedOptions,
  checkMs,
  convergedTimeoutOf,
  type SleepOptions,
  sleepUnlessAborted,
  type TestCluster,
  warnOfExtra,
  warnOfNoEffect,
} from './test-cluster.ts'

const RELEASE_WAIT_MS = 1_000

/**
 * A cluster of `hearsay serve` processes on this machine. Each call resolves when it has taken effect. After `close`,
 * calls fail with `ERR_CLOSED`.
 */
export interface LocalCluster extends TestCluster, AsyncDisposable {
  /** The `ws://` addresses, in the order of `nodes`. A node keeps its address when it restarts. */
  readonly urls: readonly string[]
  /** The `redis://` addresses of the nodes that have the option `resp`. */
  readonly redisUrls: readonly string[]
  /** The folder that contains the data folder `n1`, the log file `n1.log`, and so on. */
  readonly dir: string
  /**
   * Cuts the links between these groups of nodes, in addition to earlier partitions. A node in no group is isolated.
   * Resolves with a function that ends only this partition.
   *
   * The groups may also name members that have joined through `urls`, such as the embedded node of your application. All
   * such members then count as nodes. If one lacks the option `faults`, the call fails with `ERR_INVALID_ARGUMENT`, and
   * changes nothing.
   */
  partition(...groups: (readonly string[])[]): Promise<() => Promise<void>>
  /** Ends all partitions. Resolves when the running members are linked again; `converged` waits for their data. */
  heal(): Promise<void>
  /** Kills a node with SIGKILL. Its disk stays, and it is down until you call `start`. */
  crash(node: string): Promise<void>
  /**
   * Starts a node that is down. Resolves when it serves, and is linked to the running nodes on its side. If it cannot
   * start, rejects with its reason.
   */
  start(node: string): Promise<void>
  /** Freezes a node until you call `resume`. Its connections stay open. `ERR_UNREACHABLE` if it is down. */
  pause(node: string): Promise<void>
  /** Lets a paused node continue. Resolves when it is linked again. */
  resume(node: string): Promise<void>
  /** Returns what a node has logged since the cluster started, across its restarts. Call it before `close`. */
  log(node: string): string
  /** Closes the clients of `connect`, ends all nodes, and removes a temporary folder. It may be called again. */
  close(): Promise<void>
}

/**
 * Starts the nodes `n1`, `n2`, … as processes on free loopback ports. Resolves when all calls work, including locks.
 * `HEARSAY_*` variables have no effect. The nodes end with this process, even if it is killed.
 *
 * Rejects with `ERR_INVALID_ARGUMENT`, `ERR_FOLDER_IN_USE`, `ERR_TIMEOUT`, or the error of a node that cannot start. No
 * process then remains.
 */
export async function startCluster(options: Flexible<LocalClusterOptions> = {}): Promise<LocalCluster> {
  return new RunningCluster(await openGroup(checkClusterOptions(options)))
}

class RunningCluster implements LocalCluster {
  readonly nodes: readonly string[]
  readonly urls: readonly string[]
  readonly redisUrls: readonly string[]
  readonly dir: string
  readonly #group: NodeGroup
  readonly #closeGroup: () => Promise<void>
  readonly #partitions: ClusterPartitions
  #clients: readonly Pick<Client, 'status' | 'close'>[] = []
  #closing: Promise<void> | undefined

  constructor({ group, dir, close }: OpenGroup) {
    this.nodes = group.names
    this.urls = group.places.map(({ url }) => url)
    this.redisUrls = group.places.flatMap(({ options: { resp } }) => (resp === undefined ? [] : `redis://${resp}`))
    this.dir = dir
    this.#group = group
    this.#partitions = new ClusterPartitions(group)
    this.#closeGroup = close
  }

  connect<V = unknown>(nodes: string | readonly string[] = this.nodes, options: ConnectOptions<V> = {}): Client<V> {
    const group = this.#group
    const places = [nodes].flat().map((name) => this.#node(name).place)
    const isCutOff = (port: number): boolean => {
      const target = this.#partitions.nameAt(port)
      // The first dial, which precedes the assignment of `client`, goes to a given node.
      if (target === undefined || places.some(({ name }) => name === target)) return false
      return group.beyondPartition(client.node ?? '').includes(target)
    }
    const client: Client<V> = connectToNodes(places, options, isCutOff)
    this.#clients = [...this.#clients.filter(({ status }) => status !== 'closed'), client]
    return client
  }

  partition(...groups: (readonly string[])[]): Promise<() => Promise<void>> {
    return this.#partitions.begin(groups)
  }

  heal(): Promise<void> {
    return this.#partitions.heal()
  }

  async crash(name: string, extra?: unknown): Promise<void> {
    warnOfExtra('crash', extra)
    await this.#node(name).crash()
  }

  stop(name: string, extra?: unknown): Promise<void> {
    warnOfExtra('stop', extra)
    return this.#group.stop(name)
  }

  async start(name: string, extra?: unknown): Promise<void> {
    warnOfExtra('start', extra)
    const node = this.#node(name)
    await startAndRecover(this.#group, node)
    if (node.state.kind === 'paused') warnOfNoEffect('start', name, 'paused')
  }

  async pause(name: string, extra?: unknown): Promise<void> {
    warnOfExtra('pause', extra)
    const isPaused = await this.#node(name).pause()
    if (!isPaused) throw new HearsayError('ERR_UNREACHABLE', `${name} is down, so it cannot be paused`)
  }

  async resume(name: string, extra?: unknown): Promise<void> {
    warnOfExtra('resume', extra)
    const node = this.#node(name)
    await node.resume()
    if (node.state.kind === 'down') warnOfNoEffect('resume', name, 'down')
    await untilRecovered(this.#group)
  }

  async sleep(duration: number | TemporalDuration, options?: SleepOptions): Promise<void> {
    const ms = typeof duration === 'number' ? duration : wholeMs<number>(duration)
    checkMs('the time to sleep', ms)
    this.#group.checkOpen()
    await sleepUnlessAborted(options, (wake) => afterRealTime(ms, wake))
  }

  async converged(options?: ConvergedOptions): Promise<void> {
    const limitMs = convergedTimeoutOf(options)
    await untilAllConverged(this.#group, limitMs, await this.#partitions.addedContents())
  }

  log(name: string): string {
    return readFileSync(this.#node(name).place.logFile, 'utf8')
  }

  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #close(): Promise<void> {
    await this.#partitions.warnOfBridges()
    // A client first releases its leases, which can take long if its node is paused or has no quorum.
    for (const client of this.#clients) void closeAtOnce(client)
    await until(RELEASE_WAIT_MS, () => this.#clients.every(({ status }) => status === 'closed'))
    await Promise.all([this.#closeGroup(), ...this.#clients.map((client) => partsOf(client).bytes.close())])
  }

  #node(name: string): LocalNode {
    this.#group.checkOpen()
    return this.#group.get(name)
  }
}
