/**
 * Situations in which a cluster could choose its first voters twice: it is partitioned before it has voters, or nodes
 * restart with no record of the voters and receive calls before their previous peers have reconnected, or while
 * these reject them.
 */

import type { Rng } from '../../src/core/model/rng.ts'
import { anyOf, between, pauseMs, shuffled } from '../faults/family/draw.ts'
import { agreedCall } from '../faults/node/agreed-calls.ts'
import type { Plan, Step } from '../plan/plan.ts'
import { nodeNames } from '../plan/swarm.ts'
import { World } from '../time/world.ts'
import { planWith, type StoryFamily } from './scenario.ts'

const LENGTH_MS = 24_000
/** The cluster has formed by this time. */
const FORMED_MS = 2_500
const SPLIT_MS = 4_000
/** Each side has declared the other dead by then. */
const CALLS_MS = 15_000
const KEY_MS = 2_000
/** The first voters exist by then, and have granted the lease. */
const NAMED_MS = 5_000
/** Consecutive seeds cycle through these plans. */
const PLANS = [split, emptyRestart, lostVoterCutOff, emptyRestart, split, oldSingleVoter, emptyRestart, lateSeed]
/** What asks for voters in a rejected deploy. Consecutive seeds cycle through these too. */
const TRIGGERS = ['option', 'agreedCall', 'auto', 'set'] as const

export const firstVoters: StoryFamily = {
  name: 'first-voters',
  text: 'A cluster without voters is partitioned and both sides receive agreed calls, or its first nodes restart with empty or old disks and receive calls immediately. Whether the voters are chosen automatically, by a command or by the voters option, the cluster never has two lists of them.',
  draw(seed) {
    const draw = PLANS[seed % PLANS.length] ?? split
    return draw(seed, new World(seed).rng('first voters'))
  },
}

export const rejectedDeploy: StoryFamily = {
  name: 'rejected-deploy',
  text: 'A deploy replaces all nodes but one with empty ones that have a wrong secret. They find each other, but get no voters of their own from an agreed call, a command or the voters option.',
  draw(seed) {
    const rng = new World(seed).rng('rejected deploy')
    const nodes = anyOf(rng, [3, 4, 4, 5, 6])
    const replaced = nodeNames(nodes).slice(1)
    const trigger = TRIGGERS[seed % TRIGGERS.length] ?? 'agreedCall'
    // The option waits 66 s for a seed that is merely silent.
    const forMs = trigger === 'option' ? 80_000 : 20_000
    const lengthMs = NAMED_MS + forMs + 5_000
    const deploy: Step[] = [{ kind: 'otherSecret', atMs: NAMED_MS, forMs, node: 'n2', sharedWith: replaced.slice(1) }]
    for (const node of replaced)
      deploy.push({ kind: 'emptyDisk', atMs: NAMED_MS + 1, forMs: Math.round(between(rng, 100, 2_000)), node })
    const plan = { seed, nodes, clients: 0, lengthMs }
    if (trigger === 'option') return planWith({ ...plan, voters: ['n2'], steps: deploy })
    const atMs = NAMED_MS + Math.round(between(rng, 3_000, 9_000))
    const voters = trigger === 'set' ? [anyOf(rng, replaced)] : []
    const command: Step = { kind: 'voterCommand', atMs, forMs: 0, node: anyOf(rng, replaced), voters }
    const requests = trigger === 'agreedCall' ? calls(rng, nodeNames(nodes), atMs, lengthMs) : [command]
    return planWith({ ...plan, steps: [competition(lengthMs, ['n1']), ...deploy, ...requests] })
  },
}

/**
 * Partitions a cluster without voters, and lets both sides grow. At most one side may choose voters: it needs a
 * majority, and each unreachable member must have known all the others.
 */
function split(seed: number, rng: Rng): Plan {
  const nodes = anyOf(rng, [2, 3, 3, 4, 5])
  // Each side has a seed, so that new nodes can join it.
  const sides = [['n1'], ['n2']]
  for (const name of shuffled(rng, nodeNames(nodes).slice(2))) anyOf(rng, sides).push(name)
  const steps: Step[] = []
  for (const side of sides)
    for (let count = anyOf(rng, [0, 0, 1, 2, 3]); count > 0; count--) {
      const name = `j${steps.length + 1}`
      steps.push({ kind: 'join', atMs: Math.round(between(rng, SPLIT_MS + 1, SPLIT_MS + 3_000)), forMs: 0, name })
      side.push(name)
    }
  steps.push({ kind: 'partition', atMs: SPLIT_MS, forMs: Math.round(between(rng, 14_000, 20_000)), parts: sides })
  steps.push(...calls(rng, sides.flat(), CALLS_MS, LENGTH_MS))
  return planWith({ seed, nodes, clients: 0, lengthMs: LENGTH_MS, steps })
}

/**
 * All seed nodes restart with empty disks, once the reconnect backoff of the others has grown large. There is no
 * partition.
 */
function emptyRestart(seed: number, rng: Rng): Plan {
  const nodes = anyOf(rng, [3, 3, 4, 5])
  const seedCount = anyOf(rng, [1, 1, 2, nodes - 1])
  const isDiskless = rng() < 0.5
  const seeds = nodeNames(seedCount)
  const backMs = NAMED_MS + Math.round(between(rng, 3_000, 8_000))
  const lengthMs = backMs + 7_000
  const restarts = seeds.map((node): Step => {
    const down = { node, atMs: NAMED_MS, forMs: backMs - NAMED_MS + Math.round(between(rng, 0, 50)) }
    return isDiskless ? { kind: 'crash', ...down, isSilent: false } : { kind: 'emptyDisk', ...down }
  })
  const plan = { seed, nodes, seedCount, isDiskless, clients: 0, lengthMs }
  const fixed = nodeNames(seedCount < 3 ? 1 : 3)
  const auto = (atMs: number): Step => ({ kind: 'voterCommand', atMs, forMs: 0, node: 'n1', voters: [] })
  const traffic = calls(rng, nodeNames(nodes), FORMED_MS, lengthMs)
  switch (anyOf(rng, ['agreedCall', 'agreedCall', 'auto', 'set', 'option'] as const)) {
    case 'agreedCall':
      return planWith({ ...plan, steps: [...restarts, firstRead(FORMED_MS), firstRead(backMs + 100), ...traffic] })
    case 'auto':
      return planWith({ ...plan, steps: [...restarts, auto(FORMED_MS), auto(backMs + 100), competition(lengthMs)] })
    case 'set':
      return planWith({ ...plan, steps: [...restarts, competition(lengthMs, fixed)] })
    case 'option':
      return planWith({ ...plan, voters: fixed, steps: [...restarts, competition(lengthMs)] })
  }
}

/** The voter n2 and then the only seed node restart with empty disks. n2 may reach that node before n3 does. */
function lateSeed(seed: number, rng: Rng): Plan {
  const backMs = NAMED_MS + Math.round(between(rng, 7_000, 10_000))
  const lengthMs = backMs + 7_000
  const steps: readonly Step[] = [
    { kind: 'emptyDisk', atMs: NAMED_MS, forMs: backMs - NAMED_MS, node: 'n1' },
    { kind: 'emptyDisk', atMs: NAMED_MS, forMs: 100, node: 'n2' },
    competition(lengthMs),
  ]
  return planWith({ seed, nodes: 3, seedCount: 1, voters: ['n2'], clients: 0, lengthMs, steps })
}

/**
 * The only configured voter loses its disk while it is cut off from nodes that may hold a lease of the maximum
 * duration.
 */
function lostVoterCutOff(seed: number, rng: Rng): Plan {
  const cutMs = anyOf(rng, [20_000, 80_000])
  const lengthMs = NAMED_MS + cutMs + 2_000
  const steps: readonly Step[] = [
    {
      kind: 'leases',
      atMs: FORMED_MS,
      forMs: lengthMs,
      voters: [],
      leaseMs: 60_000,
      heldMs: 600_000,
      isStateless: true,
    },
    // Otherwise the voter's own candidate would always win.
    { kind: 'pause', atMs: FORMED_MS - 10, forMs: 500, node: 'n2' },
    { kind: 'partition', atMs: NAMED_MS, forMs: cutMs, parts: [['n2'], ['n1', 'n3']] },
    { kind: 'emptyDisk', atMs: NAMED_MS + 100, forMs: 100, node: 'n2' },
  ]
  return planWith({ seed, nodes: 3, voters: ['n2'], clients: 0, lengthMs, steps })
}

/** The first node is restored from a backup in which it was the only member and voter. The cluster has grown since. */
function oldSingleVoter(seed: number, rng: Rng): Plan {
  const ageMs = 5_000
  const forMs = ageMs + Math.round(between(rng, 3_000, 8_000))
  const lengthMs = FORMED_MS + forMs + 7_000
  const steps: readonly Step[] = [
    firstRead(1_000),
    { kind: 'oldImage', atMs: FORMED_MS, forMs, ageMs, node: 'n1' },
    ...['j1', 'j2'].map((name): Step => ({ kind: 'join', atMs: FORMED_MS + 100, forMs: 0, name })),
    { kind: 'leases', atMs: FORMED_MS + 200, forMs: lengthMs, voters: [], leaseMs: 2_000, heldMs: 1_000 },
  ]
  return planWith({ seed, nodes: 1, clients: 0, lengthMs, steps })
}

/** Each node in `voters` sets that list whenever it knows no voters, like an application that calls `setVoters`. */
function competition(forMs: number, voters: readonly string[] = []): Step {
  return { kind: 'leases', atMs: FORMED_MS, forMs, voters, leaseMs: 30_000, heldMs: 30_000 }
}

function firstRead(atMs: number): Step {
  return { kind: 'agreedCall', atMs, forMs: 0, node: 'n1', how: 'read', key: 0, value: 0 }
}

function calls(rng: Rng, names: readonly string[], fromMs: number, untilMs: number): readonly Step[] {
  const steps: Step[] = []
  for (let atMs = fromMs; atMs < untilMs; atMs += Math.ceil(pauseMs(rng, 300))) {
    const call = agreedCall.draw(rng, { names, fsync: 'always' })
    steps.push({ kind: 'agreedCall', atMs, ...call, key: Math.floor(atMs / KEY_MS) })
  }
  return steps
}
