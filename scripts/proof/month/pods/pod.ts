/**
 * A node without a disk, and an application beside it. The application competes for a Redis lock and for a lease, and holds
 * a lease of its own from its start to its stop.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import type { Client, Lease } from '../../../../src/client/index.ts'
import type { Counts } from '../../../chaos/counts.ts'
import { startLanes } from '../../../support/lanes.ts'
import { messageOf } from '../../../support/part.ts'
import type { Scope } from '../../../support/scope.ts'
import { ServedNode } from '../../../support/served-node.ts'
import type { Build } from '../../release.ts'
import { isTransient } from '../../upgrade/call-loops.ts'
import { TRANSIENT_REPLY, UNLOCK } from '../../upgrade/lock-workload.ts'
import type { Contest } from './contest.ts'

/** Longer than any acceptable pause, so that a lock which nobody frees shows in the result, ms. */
const LOCK_MS = 10_000
const LOCK_KEY = 'contested-lock'
const RETRY_MS_MAX = 20

/** What the applications of all pods share. */
export interface Arena {
  readonly lock: Contest
  readonly lease: Contest
  /** The token of the latest holder of the lease, and the latest one that a holder has saved. */
  readonly tokens: { granted: number; saved: number }
  /** Calls that failed with an error that permits a retry. */
  readonly failures: Counts
  readonly faults: string[]
}

export interface PodSettings {
  readonly name: string
  readonly build: Build
  /** For hearsay's clients, and for those of Redis. */
  readonly ports: readonly number[]
  readonly seeds: readonly Pod[]
}

export class Pod {
  readonly name: string
  readonly address: string
  readonly client: Client
  readonly #node: ServedNode
  readonly #redis: Redis
  readonly #arena: Arena
  #ownLease: Lease | undefined
  #stops: readonly (() => Promise<void>)[] = []

  private constructor(
    name: string,
    build: Build,
    node: ServedNode,
    [port, redisPort]: readonly number[],
    arena: Arena,
  ) {
    this.name = name
    this.address = `127.0.0.1:${port}`
    this.#node = node
    this.#arena = arena
    this.client = build.connect(`ws://${this.address}`, { discover: false })
    this.#redis = new Redis({ host: '127.0.0.1', port: redisPort ?? 0, autoResendUnfulfilledCommands: false })
    this.#redis.on('error', (error) => arena.faults.push(`${name}: ${error.message}`))
  }

  static async start(scope: Scope, { name, build, ports, seeds }: PodSettings, arena: Arena): Promise<Pod> {
    const [listen = '', resp = ''] = ports.map((port) => `127.0.0.1:${port}`)
    const seedList = seeds.length === 0 ? listen : seeds.map(({ address }) => address).join()
    const flags = ['--name', name, '--listen', listen, '--resp', resp, '--seeds', seedList, '--log-level', 'warn']
    const node = await ServedNode.start(scope, { main: build.main, flags })
    return scope.keep(new Pod(name, build, node, ports, arena))
  }

  get log(): string {
    return this.#node.stderr.text
  }

  async startApplication(): Promise<void> {
    this.#ownLease = await this.client.acquire(`own/${this.name}`, { timeout: LOCK_MS })
    this.#stops = [
      startLanes(1, (turn) => this.#attempt(() => this.#takeLock(`${this.name}/${turn}`))),
      startLanes(1, () => this.#attempt(() => this.#takeLease())),
    ]
  }

  /** Stops the application, and then the node with SIGTERM. */
  async stop(): Promise<void> {
    await this.#stopApplication()
    await this.#node.stop()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#stopApplication()
  }

  async #stopApplication(): Promise<void> {
    await Promise.all(this.#stops.map((stop) => stop()))
    if (this.#ownLease?.isHeld === false) this.#arena.faults.push(`${this.name} has lost the lease that only it wanted`)
    this.#ownLease = undefined
    this.#redis.disconnect()
    await this.client.close()
  }

  async #attempt(step: () => Promise<void>): Promise<void> {
    try {
      await step()
    } catch (error) {
      const code = isTransient(error) ? error.code : TRANSIENT_REPLY.exec(messageOf(error))?.[1]
      if (code === undefined) this.#arena.faults.push(`${this.name}: ${messageOf(error)}`)
      else this.#arena.failures.add(code)
    }
    await sleep(Math.random() * RETRY_MS_MAX)
  }

  async #takeLock(token: string): Promise<void> {
    const expiresMs = performance.now() + LOCK_MS
    let isRefused = false
    try {
      isRefused = (await this.#redis.set(LOCK_KEY, token, 'PX', LOCK_MS, 'NX')) === null
      if (!isRefused) await this.#arena.lock.hold(token, () => performance.now() < expiresMs)
    } finally {
      // After an unknown outcome the lock may be ours too.
      if (!isRefused) await this.#redis.eval(UNLOCK, 1, LOCK_KEY, token)
    }
  }

  async #takeLease(): Promise<void> {
    const { tokens, lease: contest } = this.#arena
    await using lease = await this.client.acquire('contested', { leaseMs: LOCK_MS, timeout: 2 * LOCK_MS })
    if (lease.token <= tokens.granted) throw new Error(`the token ${lease.token} follows ${tokens.granted}`)
    if (Number(lease.state ?? 0) < tokens.saved) throw new Error(`the state is ${lease.state} after ${tokens.saved}`)
    tokens.granted = lease.token
    await lease.save(lease.token)
    tokens.saved = lease.token
    await contest.hold(this.name, () => lease.isHeld)
  }
}
