/**
 * Rolling deploys of three nodes without disks, with new names each time, while applications at all nodes compete for locks.
 * Nobody names voters. No lock may have two holders, no lease may be lost, and saved state must survive. Two more deploys
 * run beside two nodes of each release that has leases.
 */

import { Counts } from '../chaos/counts.ts'
import type { Say } from '../support/part.ts'
import type { Scope } from '../support/scope.ts'
import { until } from '../support/until.ts'
import { Contest } from './deploys/contest.ts'
import { type Arena, Pod } from './deploys/pod.ts'
import { type Build, CURRENT, releasesWith, unpackRelease } from './release.ts'
import { PATIENCE_MS } from './upgrade/workload.ts'

const PODS = 3
const RELEASED_NODES = 2
/** Each lock is granted so often between two steps of a deploy. */
const GRANTS_A_STEP = 10

export async function deploys(say: Say, scope: Scope, { rounds = 20 }: { readonly rounds?: number }): Promise<void> {
  say('nodes of this version:')
  await runDeploys(say, scope, rounds, undefined)
  for (const release of releasesWith('agreement')) {
    const released = await unpackRelease(release)
    scope.defer(released.remove)
    say(`beside ${RELEASED_NODES} nodes of ${release.commit}:`)
    await runDeploys(say, scope, Math.min(rounds, 2), released)
  }
}

async function runDeploys(say: Say, scope: Scope, rounds: number, released: Build | undefined): Promise<void> {
  const deployment = new Deployment(scope)
  await deployment.start(released)
  // Deploys take turns: a new pod starts before an old one stops, or after that.
  for (let round = 1; round <= rounds; round++) await deployment.roll(round, round % 2 === 1)
  const voters = await deployment.voters()
  await deployment.stop()
  const { lock, lease, failures } = deployment.arena
  say(`  ${rounds} deploys; the voters are now ${voters.join(', ')}`)
  for (const { name, grants, longestPauseMs } of [lock, lease])
    say(`  ${name}: ${grants} grants, never two holders, longest pause ${Math.round(longestPauseMs)} ms`)
  say(`  no lease was lost; calls that failed and may be retried: ${String(failures) || 'none'}`)
}

class Deployment {
  readonly arena: Arena = {
    lock: new Contest('Redis lock'),
    lease: new Contest('lease'),
    tokens: { granted: 0, saved: 0 },
    failures: new Counts(),
    faults: [],
  }
  readonly #scope: Scope
  /** The oldest first. */
  readonly #pods: Pod[] = []
  /** Nodes of a release, which stay. */
  readonly #neighbours: Pod[] = []

  constructor(scope: Scope) {
    this.#scope = scope
  }

  async start(released: Build | undefined): Promise<void> {
    for (let at = 1; at <= PODS; at++) this.#pods.push(await this.#startNode(`pod-0-${at}`, CURRENT))
    // By their names these nodes are not among the first voters.
    for (let at = 1; released !== undefined && at <= RELEASED_NODES; at++)
      this.#neighbours.push(await this.#startNode(`released-${at}`, released))
    await this.#pods[0]?.client.get('first agreed call', { agree: true, timeout: PATIENCE_MS })
    await Promise.all(this.#all.map((pod) => pod.startApplication()))
    await this.#untilLocksWork()
    this.arena.lock.forgetPauses()
    this.arena.lease.forgetPauses()
  }

  async roll(round: number, isSurge: boolean): Promise<void> {
    for (let at = 1; at <= PODS; at++) {
      if (!isSurge) await this.#stopOldest()
      const pod = await this.#startNode(`pod-${round}-${at}`, CURRENT)
      this.#pods.push(pod)
      await pod.startApplication()
      if (isSurge) await this.#stopOldest()
      await this.#untilLocksWork()
    }
  }

  async voters(): Promise<readonly string[]> {
    return (await this.#pods[0]?.client.admin.status())?.voters ?? []
  }

  async stop(): Promise<void> {
    await Promise.all(this.#all.map((pod) => pod[Symbol.asyncDispose]()))
    await Promise.all(this.#all.map((pod) => pod.stop()))
    this.#throwFault()
  }

  get #all(): readonly Pod[] {
    return [...this.#pods, ...this.#neighbours]
  }

  #startNode(name: string, build: Build): Promise<Pod> {
    return Pod.start(this.#scope, name, build, this.#all, this.arena)
  }

  async #stopOldest(): Promise<void> {
    await this.#pods.shift()?.stop()
  }

  /** Without this check, a cluster that refused all locks would break no rule. */
  async #untilLocksWork(): Promise<void> {
    const { lock, lease, faults } = this.arena
    const goals = [lock, lease].map((contest) => ({ contest, grants: contest.grants + GRANTS_A_STEP }))
    const isOver = (): boolean => faults.length > 0 || goals.every(({ contest, grants }) => contest.grants >= grants)
    await until('both locks are granted again', PATIENCE_MS, isOver)
    this.#throwFault()
  }

  #throwFault(): void {
    const [fault] = this.arena.faults
    if (fault !== undefined) throw new Error(fault)
  }
}
