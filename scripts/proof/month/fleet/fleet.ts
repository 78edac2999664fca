/**
 * The orchestrator of the pods. Each has a new name and its own loopback address, and one host name resolves to all of
 * them. It also sends them orders, none of which may fail or get lost.
 *
 * Forty processes would saturate two cores, so the pods of each large zone share a process. Those of the small zone have
 * their own, and can be killed or paused. Automatic voters spread over the zones, so one of them is there.
 */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { anyOf, shuffled } from '../../../../sim/faults/family/draw.ts'
import { freePorts } from '../../../support/free-ports.ts'
import { HostNames } from '../../../support/host-names.ts'
import { inLanes, startLanes } from '../../../support/lanes.ts'
import { messageOf } from '../../../support/part.ts'
import { RemoteModule } from '../../../support/remote-module.ts'
import { Scope } from '../../../support/scope.ts'
import { withClient } from '../../served-cluster.ts'
import { PATIENCE_MS } from '../../upgrade/workload.ts'
import { untilEqual, untilReady } from '../waits.ts'
import type * as PodChild from './pod-child.ts'

export const PODS = 40
/** So many pods start at the same time. */
export const STARTS_AT_ONCE = 4
/** The callers connect to these addresses, so the successors of their pods reuse them. Only events replace those pods. */
export const CALLER_HOSTS: readonly string[] = ['127.0.3.1', '127.0.3.2', '127.0.3.3']
/** The manual's remedy for killed pods that needs neither stable names nor a command. */
const FORGET_AFTER_MS = 60_000
const TURNOVER_PAUSE_MS = 4_000
const ORDER_PAUSE_MS = 500
const CHECKS_AT_ONCE = 4
const SEED_NAME = 'pods.test'
export const SMALL_ZONE = 'south'
const LARGE_ZONES = ['east', 'west']
export const SMALL_ZONE_PODS = 4
const HOSTS_PER_SUBNET = 250
const CHILD = new URL('./pod-child.js', import.meta.url)

type Program = RemoteModule<typeof PodChild>

export interface Pod {
  readonly name: string
  readonly host: string
  readonly zone: string
  readonly program: Program
  /** `reserved`: it runs, but an event or the turnover has chosen it, so nothing else may disturb it. */
  state: 'starting' | 'free' | 'reserved' | 'ending' | 'ended'
}

export class Fleet {
  /** All pods that have ever started, the oldest first. */
  readonly pods: Pod[] = []
  /** The keys of the acknowledged orders. */
  readonly orders: string[] = []
  readonly jobFile: string
  readonly port: number
  readonly redisPort: number
  ordersSent = 0
  readonly #scope: Scope
  readonly #hostNames: HostNames
  /** By the names of the large zones. */
  readonly #sharedPrograms: ReadonlyMap<string, Program>
  #stops: readonly (() => Promise<void>)[] = []
  /** When the timeout of the latest killed pod ends. */
  #forgottenMs = 0
  #fault: string | undefined

  private constructor(scope: Scope, [port = 0, redisPort = 0]: readonly number[]) {
    this.#scope = scope
    this.#hostNames = new HostNames(scope)
    this.#sharedPrograms = new Map(LARGE_ZONES.map((zone) => [zone, this.#startProgram(zone)]))
    this.port = port
    this.redisPort = redisPort
    this.jobFile = join(scope.folder('fleet'), 'jobs')
    writeFileSync(this.jobFile, '')
  }

  static async start(scope: Scope): Promise<Fleet> {
    // The pods have a scope of their own, so that they end after the callers and the turnover.
    const fleet = new Fleet(scope.keep(new Scope()), await freePorts(2))
    await inLanes(STARTS_AT_ONCE, PODS, (at) => fleet.#add(initialZoneOf(at), CALLER_HOSTS[at]))
    await withClient(fleet.urlOf(CALLER_HOSTS[0] ?? ''), ({ admin }) => admin.autoVoters())
    fleet.#stops = [
      fleet.#repeat(TURNOVER_PAUSE_MS, () => fleet.replace(anyOf(Math.random, fleet.dispensable))),
      fleet.#repeat(ORDER_PAUSE_MS, () => fleet.order(anyOf(Math.random, fleet.free))),
    ]
    scope.defer(() => fleet.stopTurnoverAndOrders())
    return fleet
  }

  get running(): readonly Pod[] {
    return this.pods.filter(isRunning)
  }

  get free(): readonly Pod[] {
    return this.pods.filter(({ state }) => state === 'free')
  }

  get dispensable(): readonly Pod[] {
    return this.free.filter((pod) => !hasCaller(pod))
  }

  urlOf(host: string): string {
    return `ws://${host}:${this.port}`
  }

  addSuccessor(pod: Pod): Promise<void> {
    return this.#add(pod.zone, hasCaller(pod) ? pod.host : undefined)
  }

  async #add(zone: string, host: string = hostOf(this.pods.length)): Promise<void> {
    const name = podName(this.pods.length)
    const program = this.#sharedPrograms.get(zone) ?? this.#startProgram(name)
    const pod: Pod = { name, host, zone, program, state: 'starting' }
    this.pods.push(pod)
    this.#publishHosts()
    const options = {
      name,
      listen: `${host}:${this.port}`,
      resp: `${host}:${this.redisPort}`,
      seeds: [`${SEED_NAME}:${this.port}`],
      zone,
      forgetAfterMs: FORGET_AFTER_MS,
      faults: true,
    }
    await program.ask('open', options)
    // Candidates keep their links to the voters. The other pods must dial them for an agreed call.
    const isCandidate = zone === SMALL_ZONE || hasCaller(pod)
    if (isCandidate) await program.ask('compete', name, this.jobFile)
    await untilReady(name, options.listen)
    pod.state = 'free'
  }

  /** The pod accepts an order just before it stops, and must hand it over. */
  async stop(pod: Pod): Promise<void> {
    pod.state = 'ending'
    await this.order(pod)
    if (pod.zone === SMALL_ZONE) await terminate(pod.program)
    else await pod.program.ask('close', pod.name)
    pod.state = 'ended'
    this.#publishHosts()
  }

  /** A kill may lose the writes that no survivor has, so the last orders wait for one. The callers do not pause. */
  async kill(pods: readonly Pod[]): Promise<void> {
    for (const pod of pods) pod.state = 'ending'
    await Promise.all(pods.map((pod) => this.order(pod, pods.length + 1)))
    await Promise.all(pods.map(({ program }) => program.kill()))
    for (const pod of pods) pod.state = 'ended'
    this.#forgottenMs = performance.now() + FORGET_AFTER_MS
    this.#publishHosts()
  }

  /** The successor starts first, unless it needs the same address. */
  async replace(pod: Pod): Promise<void> {
    pod.state = 'reserved'
    if (!hasCaller(pod)) await this.addSuccessor(pod)
    await this.stop(pod)
    if (hasCaller(pod)) await this.addSuccessor(pod)
  }

  async order({ name, program }: Pod, ack = 1): Promise<void> {
    const key = `orders/${name}/${++this.ordersSent}`
    await program.ask('order', name, key, ack)
    this.orders.push(key)
  }

  /** Waits until `read` returns `expected` at each pod that runs now, or that pod ends. */
  async untilEach<T>(what: string, expected: T, read: (pod: Pod) => Promise<T>): Promise<void> {
    const { running } = this
    await inLanes(CHECKS_AT_ONCE, running.length, async (at) => {
      const pod = running[at] as Pod
      const readWhileRunning = async (): Promise<T> => (isRunning(pod) ? await read(pod) : expected)
      await untilEqual(`${pod.name} ${what}`, expected, readWhileRunning).catch((error) => {
        if (isRunning(pod)) throw error
      })
    })
    if (this.#fault !== undefined) throw new Error(this.#fault)
  }

  untilComplete(): Promise<void> {
    const { running } = this
    return this.untilEach('misses no running pod', [], async ({ name, program }): Promise<string[]> => {
      const alive = (await program.ask('members', name))
        .filter(({ status }) => status === 'alive')
        .map(({ name }) => name)
      return running.filter((pod) => isRunning(pod) && !alive.includes(pod.name)).map(({ name }) => name)
    })
  }

  /** Waits until no pod that has ended so far is a member. */
  async untilForgotten(): Promise<void> {
    await sleep(Math.max(0, this.#forgottenMs - performance.now()))
    const ended = new Set(this.pods.filter(({ state }) => state === 'ended').map(({ name }) => name))
    await this.untilEach('lists no ended pod', [], async ({ name, program }) =>
      (await program.ask('members', name)).filter(({ name }) => ended.has(name)),
    )
  }

  async stopTurnoverAndOrders(): Promise<void> {
    await Promise.all(this.#stops.map((stop) => stop()))
  }

  #startProgram(name: string): Program {
    return new RemoteModule(this.#scope, name, CHILD, this.#hostNames.inside, 'pipe')
  }

  #repeat(pauseMs: number, step: () => Promise<void>): () => Promise<void> {
    return startLanes(1, async () => {
      try {
        await step()
      } catch (error) {
        this.#fault ??= `at ${new Date().toISOString()}: ${messageOf(error)}`
      }
      await sleep(pauseMs)
    })
  }

  #publishHosts(): void {
    const existing = this.pods.filter(({ state }) => state !== 'ended')
    // A DNS server shuffles its answers, so new pods do not all join through the same one.
    this.#hostNames.set({ [SEED_NAME]: shuffled(Math.random, existing).map(({ host }) => host) })
  }
}

export function podName(number: number): string {
  return `pod-${number}`
}

function hasCaller({ host }: Pod): boolean {
  return CALLER_HOSTS.includes(host)
}

function isRunning({ state }: Pod): boolean {
  return state === 'free' || state === 'reserved'
}

async function terminate(program: Program): Promise<void> {
  const { code } = await program.stop(PATIENCE_MS)
  if (code !== 0) throw new Error(`${program.name} did not shut down cleanly: ${program.end}`)
}

/** The zones take turns until the small one is full, so each has a caller. */
function initialZoneOf(number: number): string {
  const all = [SMALL_ZONE, ...LARGE_ZONES]
  const zones = number < all.length * SMALL_ZONE_PODS ? all : LARGE_ZONES
  return zones[number % zones.length] ?? ''
}

function hostOf(number: number): string {
  return `127.1.${Math.floor(number / HOSTS_PER_SUBNET)}.${1 + (number % HOSTS_PER_SUBNET)}`
}
