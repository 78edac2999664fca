/**
 * Nodes are replaced by nodes with new names, and the cluster grows and shrinks, while nodes compete for a lease and
 * make agreed calls. The voters are automatic. There are no other faults, so any lost lease or long pause is a
 * violation.
 */

import { TOGETHER_MS } from '../../src/core/election/base/election-ports.ts'
import type { Rng } from '../../src/core/model/rng.ts'
import { anyOf, between, pauseMs, shuffled } from '../faults/family/draw.ts'
import { agreedCall } from '../faults/node/agreed-calls.ts'
import type { RemoveFault } from '../faults/node/moving-voters.ts'
import { CALM_DELAYS } from '../network/delays.ts'
import type { Plan, Step } from '../plan/plan.ts'
import { nodeNames } from '../plan/swarm.ts'
import { World } from '../time/world.ts'
import { planWith, type StoryFamily } from './scenario.ts'

const LENGTH_MS = 24_000
const FIRST_CALL_MS = 2_000
const FIRST_CHANGE_MS = 4_000
/** The time between the end of the last change and the end of the faults, in ms. */
const QUIET_MS = 7_000
/** How long the supervisor waits for a new node to become ready. */
const READY_MS = 1_200
/** How long the voters need to detect a crash and react to it. */
const REPAIRED_MS = 4_500
/** How long the calls use each key. Short histories keep the linearizability check fast. */
const KEY_MS = 1_000
const CALL_EVERY_MS = 60
const NODES_MAX = 6
/** Triggers the choice of the first voters. */
const FIRST_CALL: Step = {
  kind: 'agreedCall',
  atMs: FIRST_CALL_MS,
  forMs: 0,
  node: 'n1',
  how: 'read',
  key: 0,
  value: 0,
}
/** Keyed by `seed % SPECIAL_EVERY`. */
const SPECIAL_PLANS: Readonly<Record<number, (seed: number, rng: Rng) => Plan>> = {
  0: outage,
  3: scaleDown,
  5: scaleToZero,
  7: scaleDown,
}
const SPECIAL_EVERY = 10
/** Plans with a single change end after this time, ms. */
const SHORT_LENGTH_MS = 11_000

export const deploys: StoryFamily = {
  name: 'deploys',
  text: 'Nodes with and without disks are replaced by nodes with new names, and the cluster grows and shrinks. The voters follow the membership without disrupting leases or agreed calls. In some seeds several idle nodes stop together, or all nodes stop or lose power and two of three return.',
  draw(seed) {
    const rng = new World(seed).rng('deploys')
    const nodes = anyOf(rng, [1, 3, 3, 3, 4, 5])
    const disks = anyOf(rng, ['none', 'none', 'all', 'some'] as const)
    const special = SPECIAL_PLANS[seed % SPECIAL_EVERY]
    if (special !== undefined) return special(seed, rng)
    const fleet = new Fleet(rng, nodeNames(nodes), disks)
    while (fleet.nowMs < LENGTH_MS - QUIET_MS) fleet.change()
    const leaseMs = anyOf(rng, [3_000, 4_000])
    const heldMs = anyOf(rng, [10, 40, 4_000])
    const leases: Step = { kind: 'leases', atMs: FIRST_CALL_MS, forMs: LENGTH_MS, voters: [], leaseMs, heldMs }
    const regions = [0, 1, 2].map((zone) => fleet.everyName.filter((_, at) => Math.floor(at / 2) % 3 === zone))
    const delayMs = rng() < 0.3 ? { ...CALM_DELAYS, far: [1, 3] as const, regions } : CALM_DELAYS
    const steps = [leases, ...fleet.steps, ...calls(rng, fleet.everyName)]
    return planWith({ seed, nodes, clients: 0, lengthMs: LENGTH_MS, isDiskless: disks !== 'all', delayMs, steps })
  },
}

/** All three nodes lose power, and one of them never returns. The others trust their disks, and a new node takes its seat. */
function outage(seed: number, rng: Rng): Plan {
  const [lost = '', ...others] = shuffled(rng, nodeNames(3))
  const atMs = Math.round(between(rng, FIRST_CHANGE_MS, 2 * FIRST_CHANGE_MS))
  const steps: Step[] = [
    { kind: 'leases', atMs: FIRST_CALL_MS, forMs: LENGTH_MS, voters: [], leaseMs: 2_000, heldMs: 300 },
    { kind: 'remove', atMs, forMs: 0, node: lost, how: 'crash' },
    ...others.map((node): Step => ({ kind: 'powerLoss', atMs, forMs: Math.round(between(rng, 100, 3_000)), node })),
    { kind: 'join', atMs: atMs + 6_000, forMs: 0, name: 'p4' },
    ...calls(rng, [...nodeNames(3), 'p4']).filter((_, at) => at % 4 === 0),
  ]
  return planWith({ seed, nodes: 3, clients: 0, lengthMs: LENGTH_MS, trustDisk: true, steps })
}

/** All nodes but one or two stop together. They are idle, so no hand-over of writes delays their exit. */
function scaleDown(seed: number, rng: Rng): Plan {
  const nodes = anyOf(rng, [3, 3, 3, 4, 5, 5])
  const names = shuffled(rng, nodeNames(nodes))
  const staying = names.slice(0, nodes === 3 ? 1 : anyOf(rng, [1, 2]))
  const spreadMs = anyOf(rng, [0, 0, 0, 3, 30, 300, 1_000])
  const ways = anyOf(rng, [['stop'], ['stop'], ['stop'], ['leave'], ['stop', 'leave']] as const)
  const removals = names.slice(staying.length).map((node): Step => {
    const atMs = FIRST_CHANGE_MS + Math.round(rng() * spreadMs)
    return { kind: 'remove', atMs, forMs: 0, node, how: anyOf(rng, ways) }
  })
  const steps: Step[] = [
    ...removals,
    ...calls(rng, staying).filter(({ atMs }, at) => at % 4 === 0 && atMs < SHORT_LENGTH_MS),
  ]
  return planWith({ seed, nodes, clients: 0, lengthMs: SHORT_LENGTH_MS, isDiskless: rng() < 0.25, steps })
}

/** All three nodes stop together, and only the first two return, as the pods of a StatefulSet do. */
function scaleToZero(seed: number, rng: Rng): Plan {
  const spreadMs = anyOf(rng, [0, 3, 30, 300, TOGETHER_MS - 50])
  const stopMs = (): number => FIRST_CHANGE_MS + Math.round(rng() * spreadMs)
  const restart = { kind: 'rollingRestart', forMs: 3_000, everyMs: 0, downMs: 1_500, isOrderly: true } as const
  const steps: Step[] = [
    FIRST_CALL,
    { ...restart, atMs: stopMs(), order: ['n1'] },
    { ...restart, atMs: stopMs(), order: ['n2'] },
    { kind: 'remove', atMs: stopMs(), forMs: 0, node: 'n3', how: 'stop' },
    { kind: 'join', atMs: FIRST_CHANGE_MS + 4_000, forMs: 0, name: 'p4' },
  ]
  return planWith({ seed, nodes: 3, clients: 0, lengthMs: SHORT_LENGTH_MS, steps })
}

/** A call at a node that is not running has no effect. */
function calls(rng: Rng, names: readonly string[]): readonly Step[] {
  const steps: Step[] = [FIRST_CALL]
  for (let atMs = FIRST_CALL_MS; atMs < LENGTH_MS; atMs += Math.ceil(pauseMs(rng, CALL_EVERY_MS / 2))) {
    const call = agreedCall.draw(rng, { names, fsync: 'always' })
    steps.push({ kind: 'agreedCall', atMs, ...call, key: Math.floor(atMs / KEY_MS) })
  }
  return steps
}

/** Generates the actions of a supervisor, which knows which nodes are running but not which are voters. */
class Fleet {
  nowMs = FIRST_CHANGE_MS
  readonly steps: Step[] = []
  readonly everyName: string[]
  readonly #rng: Rng
  readonly #disks: 'none' | 'all' | 'some'
  /** The oldest first. */
  #running: readonly string[]
  readonly #diskless = new Set<string>()

  constructor(rng: Rng, names: readonly string[], disks: 'none' | 'all' | 'some') {
    this.#rng = rng
    this.#disks = disks
    this.#running = names
    this.everyName = [...names]
  }

  change(): void {
    const count = this.#running.length
    const moves = [
      () => this.#surge(1),
      () => this.#surge(Math.min(count, anyOf(this.#rng, [1, 2, 3]))),
      ...(count < NODES_MAX ? [() => this.#add(anyOf(this.#rng, [1, 2]))] : []),
      ...(count > 1 ? [() => this.#shrink(), () => this.#downFirst()] : []),
      ...(count >= 3 && this.#disks !== 'some' ? [() => this.#crash()] : []),
    ]
    anyOf(this.#rng, moves)()
  }

  #surge(count: number): void {
    const old = this.#running.slice(0, count)
    this.#add(count)
    this.#remove(old)
  }

  #downFirst(): void {
    this.#remove(this.#running.slice(0, 1))
    this.#add(1)
  }

  #shrink(): void {
    const count = 1 + Math.floor(this.#rng() * (this.#running.length - 1))
    this.#remove(shuffled(this.#rng, this.#running).slice(0, count))
  }

  /** Three voters tolerate one crash. New nodes join meanwhile, so that the voters change while a lease runs out. */
  #crash(): void {
    const endMs = this.nowMs + REPAIRED_MS
    this.#removeBy(anyOf(this.#rng, this.#running), 'crash', this.nowMs)
    this.nowMs += Math.round(between(this.#rng, 0, 2_000))
    this.#add(1)
    this.nowMs = endMs
  }

  #add(count: number): void {
    for (let added = 0; added < count; added++) {
      const name = `p${this.everyName.length + 1}`
      const isDiskless = this.#disks === 'some' ? this.#rng() < 0.5 : this.#disks === 'none'
      this.steps.push({ kind: 'join', atMs: this.nowMs, forMs: 0, name, isDiskless })
      if (isDiskless) this.#diskless.add(name)
      this.everyName.push(name)
      this.#running = [...this.#running, name]
    }
    this.nowMs += Math.round(between(this.#rng, READY_MS, 2 * READY_MS))
  }

  #remove(names: readonly string[]): void {
    const spreadMs = anyOf(this.#rng, [0, 10, 300])
    // Mixed clusters use `leave`: a voter with a disk that merely stops may return, so it never hands its seat to a
    // diskless node.
    const how = this.#disks === 'some' ? 'leave' : anyOf(this.#rng, ['stop', 'stop', 'leave'] as const)
    for (const name of this.#withoutLastDisk(names))
      this.#removeBy(name, how, this.nowMs + Math.round(this.#rng() * spreadMs))
    this.nowMs += spreadMs + Math.round(between(this.#rng, READY_MS, 2 * READY_MS))
  }

  /** The last disk of a mixed cluster would refuse to leave, so the supervisor keeps it. */
  #withoutLastDisk(names: readonly string[]): readonly string[] {
    const disks = this.#running.filter((name) => !this.#diskless.has(name))
    const removesAllDisks = this.#disks === 'some' && disks.every((name) => names.includes(name))
    return removesAllDisks ? names.filter((name) => name !== disks.at(-1)) : names
  }

  #removeBy(node: string, how: RemoveFault['how'], atMs: number): void {
    this.steps.push({ kind: 'remove', atMs, forMs: 0, node, how })
    this.#running = this.#running.filter((name) => name !== node)
  }
}
