/**
 * Rolling deploys of three nodes without disks, with new names each time, while applications at all nodes compete for locks.
 * Nobody names voters. No lock may have two holders, no lease may be lost, and saved state must survive.
 */

import { Counts } from '../../../chaos/counts.ts'
import { freePorts } from '../../../support/free-ports.ts'
import type { Scope } from '../../../support/scope.ts'
import { until } from '../../../support/until.ts'
import { type Build, CURRENT } from '../../release.ts'
import { PATIENCE_MS, type Workload } from '../../upgrade/workload.ts'
import { Contest } from './contest.ts'
import { type Arena, Pod } from './pod.ts'

/** Between two deploys, the pods have the ports of these places. */
export const PLACES: readonly number[] = [0, 1, 2]
/** The place of the additional pod of a surge. */
const SPARE = PLACES.length
const RELEASED_NODES = 2
/** Each lock is granted so often between two steps of a deploy. */
const GRANTS_A_STEP = 10

export class Deployment implements Workload {
  readonly name = 'contested locks'
  readonly #arena: Arena = {
    lock: new Contest('Redis lock'),
    lease: new Contest('lease'),
    tokens: { granted: 0, saved: 0 },
    failures: new Counts(),
    faults: [],
  }
  readonly #scope: Scope
  readonly #ports: readonly number[]
  /** By their places. Nodes of a release stay, and have the places after the spare one. */
  readonly #pods = new Map<number, Pod>()
  #starts = 0

  private constructor(scope: Scope, ports: readonly number[]) {
    this.#scope = scope
    this.#ports = ports
  }

  /** With `released`, the pods run beside two nodes of that build. */
  static async start(scope: Scope, released?: Build): Promise<Deployment> {
    const deployment = new Deployment(scope, await freePorts(2 * (SPARE + 1 + RELEASED_NODES)))
    await deployment.#start(released)
    return deployment
  }

  get pods(): readonly Pod[] {
    return [...this.#pods.values()]
  }

  portsOf(place: number): readonly number[] {
    return this.#ports.slice(2 * place, 2 * place + 2)
  }

  /** Each old pod stops before its successor starts. */
  async roll(): Promise<void> {
    for (const place of PLACES) {
      await this.#stopPod(place)
      await this.#startPod(place)
      await this.exercise()
    }
  }

  /** Each new pod starts before an old one stops. The first one takes the spare place, and is itself replaced last. */
  async surge(): Promise<void> {
    let free = SPARE
    for (const place of [...PLACES, SPARE]) {
      await this.#startPod(free)
      await this.#stopPod(place)
      await this.exercise()
      free = place
    }
  }

  /** Without this check, a cluster that refused all locks would break no rule. */
  async exercise(): Promise<void> {
    const { lock, lease, faults } = this.#arena
    const goals = [lock, lease].map((contest) => ({ contest, grants: contest.grants + GRANTS_A_STEP }))
    const isOver = (): boolean => faults.length > 0 || goals.every(({ contest, grants }) => contest.grants >= grants)
    await until('both locks are granted again', PATIENCE_MS, isOver)
    this.#throwFault()
  }

  async judge(): Promise<string> {
    await this[Symbol.asyncDispose]()
    this.#throwFault()
    const { lock, lease, failures } = this.#arena
    const contests = [lock, lease].map(
      ({ name, grants, longestPauseMs }) => `${name}: ${grants} grants, longest pause ${Math.round(longestPauseMs)} ms`,
    )
    return `${contests.join('; ')}; no lease was lost; retryable failures: ${String(failures) || 'none'}`
  }

  /** Stops the applications, but not their nodes. */
  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.pods.map((pod) => pod[Symbol.asyncDispose]()))
  }

  async #start(released: Build | undefined): Promise<void> {
    for (const place of PLACES) await this.#startNode(place, 'pod', CURRENT)
    // By their names these nodes are not among the first voters.
    for (let at = 1; released !== undefined && at <= RELEASED_NODES; at++)
      await this.#startNode(SPARE + at, 'released', released)
    await this.pods[0]?.client.get('first agreed call', { agree: true, timeout: PATIENCE_MS })
    await Promise.all(this.pods.map((pod) => pod.startApplication()))
    await this.exercise()
    this.#arena.lock.forgetPauses()
    this.#arena.lease.forgetPauses()
  }

  async #startNode(place: number, kind: string, build: Build): Promise<Pod> {
    const settings = { name: `${kind}-${++this.#starts}`, build, ports: this.portsOf(place), seeds: this.pods }
    const pod = await Pod.start(this.#scope, settings, this.#arena)
    this.#pods.set(place, pod)
    return pod
  }

  async #startPod(place: number): Promise<void> {
    const pod = await this.#startNode(place, 'pod', CURRENT)
    await pod.startApplication()
  }

  async #stopPod(place: number): Promise<void> {
    await this.#pods.get(place)?.stop()
    this.#pods.delete(place)
  }

  #throwFault(): void {
    const [fault] = this.#arena.faults
    if (fault !== undefined) throw new Error(fault)
  }
}
