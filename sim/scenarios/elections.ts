/** Nodes compete for a lease under the default faults, with few other operations. */

import type { Rng } from '../../src/core/model/rng.ts'
import { anyOf, between, shuffled } from '../faults/family/draw.ts'
import { familyOf } from '../faults/index.ts'
import type { Plan, Step } from '../plan/plan.ts'
import { drawPlan, nodeNames, SWARM_DEFAULTS } from '../plan/swarm.ts'
import { byTime } from '../plan/workload.ts'
import { World } from '../time/world.ts'
import { planWith, type StoryFamily } from './scenario.ts'

const SECONDS = 40
const OPS_PER_SECOND = 8
const BEGIN_MS = 1_200
/** The share of seeds in which a node loses its disk, and of those in which its disk is rolled back. */
const LOST_SHARE = 0.3
const SET_BACK_SHARE = 0.4
/** The number of rollbacks in such a seed. */
const SET_BACK = 3
/** The fraction of seeds in which operators replace voters, and the number of replacements in each. */
const REPLACED_SHARE = 0.5
const REPLACED = 3
/** The number of times per run that a node receives its votes late and is then isolated. */
const LATE_ANSWERS = 4
const LATE_MS = 1_500
const CUT_MS = 3_000
/** The number of times per run that nearly all nodes restart within the duration of one lease. */
const RESTARTS = 4
const RESTART_MS = 150
/** The extra latency of syncs before a power failure, and how long it applies. */
const SLOW_SYNC_MS = 300
const SLOW_MS = 1_000
/** In one of this many seeds a voter is replaced while it returns. */
const RETURN_EVERY = 8

export const elections: StoryFamily = {
  name: 'elections',
  text: 'Nodes compete for a lease under the default faults, while a disk is lost or rolled back, or a voter is replaced during its restart. The lease has one holder at a time, fencing tokens increase, and each holder sees the state that earlier holders saved.',
  draw(seed) {
    if (seed % RETURN_EVERY === 0) return replacedWhileReturning(seed)
    const nodes = 3 + (seed % 3)
    const names = nodeNames(nodes)
    const plan = drawPlan({
      seed,
      nodes,
      seconds: SECONDS,
      opsPerSecond: OPS_PER_SECOND,
      faults: SWARM_DEFAULTS.faults,
    })
    const drawn = familyOf('leases').draw(new World(seed).rng('leases'), { names, fsync: plan.fsync })
    const lost = lostPromises(new World(seed).rng('lost disk'), names)
    const rng = new World(seed).rng('elections')
    // If one voter loses its disk while another is being replaced, too few voters remember all promises.
    const changes = lost.length > 0 ? [] : replacements(seed, names)
    const step = { kind: 'leases', atMs: BEGIN_MS, ...drawn, forMs: SECONDS * 1_000 - BEGIN_MS } as Step
    // An isolated node with a new disk cannot recover its promises.
    const core = lost.length > 0 ? { nodes: [], links: [] } : plan.core
    // Rolling back the disks of two voters may legitimately lose saved state.
    const others = plan.steps.filter(({ kind }) => kind !== 'leases' && kind !== 'oldImage')
    const orders = [...lost, ...restarts(rng, names, plan.fsync), ...lateAnswers(rng, names), step, ...changes]
    return { ...plan, core, steps: [...others, ...orders].sort(byTime) }
  },
}

/**
 * A voter restarts after a clean shutdown and is paused while the answer of its witness is in flight. A spare node gets
 * its seat, the network splits, and the voter resumes on the side of its witness. Independent random faults practically
 * never do this: the pause must begin within one round trip of the restart.
 */
function replacedWhileReturning(seed: number): Plan {
  const rng = new World(seed).rng('replaced while returning')
  const [returning = '', witness = '', other = '', spare = ''] = shuffled(rng, nodeNames(4))
  const leaseMs = Math.round(between(rng, 1_000, 2_000))
  const stopMs = Math.round(between(rng, 4_000, 6_000))
  const replaceMs = stopMs + 1_500
  const splitMs = replaceMs + Math.round(between(rng, 500, 1_500))
  const resumeMs = splitMs + Math.round(between(rng, 200, 2 * leaseMs))
  const lengthMs = resumeMs + 5 * leaseMs
  const until = (atMs: number, endMs: number): { atMs: number; forMs: number } => ({ atMs, forMs: endMs - atMs })
  const restart = { order: [returning], everyMs: 0, downMs: 400, isOrderly: true }
  const sides = [
    [returning, witness],
    [other, spare],
  ]
  const steps: readonly Step[] = [
    { kind: 'leases', ...until(BEGIN_MS, lengthMs), voters: [returning, witness, other], leaseMs, heldMs: leaseMs },
    { kind: 'rollingRestart', ...until(stopMs, replaceMs), ...restart },
    { kind: 'partition', ...until(stopMs + 300, splitMs), parts: sides, bridge: witness },
    { kind: 'pauseAtLink', ...until(stopMs + 300, resumeMs), node: returning },
    { kind: 'seat', atMs: replaceMs, forMs: 0, seat: 0, node: spare },
    { kind: 'partition', ...until(splitMs, lengthMs), parts: sides },
  ]
  return planWith({ seed, nodes: 4, lengthMs, steps })
}

/** The command is refused if the chosen node is already a voter. */
function replacements(seed: number, names: readonly string[]): readonly Step[] {
  const rng = new World(seed).rng('replaced voters')
  if (rng() >= REPLACED_SHARE) return []
  return Array.from({ length: REPLACED }, () => {
    const atMs = Math.round(between(rng, BEGIN_MS + 2_000, SECONDS * 1_000))
    return { kind: 'seat', atMs, ...familyOf('seat').draw(rng, { names, fsync: 'always' }) } as Step
  })
}

/** Delays the votes until they have almost expired, which exposes a holder that measures its lease from the answers. */
function lateAnswers(rng: Rng, names: readonly string[]): readonly Step[] {
  return Array.from({ length: LATE_ANSWERS }, () => anyOf(rng, names)).flatMap((node) => {
    const atMs = Math.round(between(rng, BEGIN_MS + 2_000, SECONDS * 1_000 - LATE_MS - 1))
    const forMs = Math.round(between(rng, 200, LATE_MS))
    const others = names.filter((name) => name !== node)
    return [
      { kind: 'hold' as const, atMs, forMs, links: others.map((other) => [other, node] as const) },
      { kind: 'partition' as const, atMs: atMs + forMs + 1, forMs: CUT_MS, parts: [[node], others] },
    ]
  })
}

/**
 * Restarted voters must remember their votes. In half of the cases they lose power while slow disks are still writing
 * votes, unless the plan has no syncs and thus promises no durability.
 */
function restarts(rng: Rng, names: readonly string[], fsync: Plan['fsync']): readonly Step[] {
  return Array.from({ length: RESTARTS }, () => Math.round(between(rng, BEGIN_MS + 2_000, SECONDS * 1_000))).flatMap(
    (atMs) => {
      const hasPower = rng() < 0.5 || fsync === 'never'
      return shuffled(rng, names)
        .slice(1)
        .flatMap((node): readonly Step[] => {
          const fall = { atMs, forMs: Math.round(rng() * RESTART_MS), node }
          if (hasPower) return [{ kind: 'crash', ...fall, isSilent: false }]
          const slow = { kind: 'slowSync', atMs: atMs - SLOW_MS, forMs: SLOW_MS, node, byMs: SLOW_SYNC_MS } as const
          return [slow, { kind: 'powerLoss', ...fall }]
        })
    },
  )
}

/** Wipes or rolls back one node's disk, so that it must recover its promises from the other voters. */
function lostPromises(rng: Rng, names: readonly string[]): readonly Step[] {
  const drawn = rng()
  const [node = '', ...others] = shuffled(rng, names)
  if (drawn < LOST_SHARE) {
    const atMs = Math.round(between(rng, BEGIN_MS + 2_000, 30_000))
    return [{ kind: 'emptyDisk', atMs, forMs: Math.round(between(rng, 100, 3_000)), node }]
  }
  if (drawn >= LOST_SHARE + SET_BACK_SHARE) return []
  const everyMs = (SECONDS * 1_000 - BEGIN_MS) / SET_BACK
  return Array.from({ length: SET_BACK }, (_, i) => setBack(rng, node, others, BEGIN_MS + i * everyMs, everyMs)).flat()
}

/**
 * Some voters are down while the node makes a promise, and the others are down when it returns with a rolled-back disk.
 * In half of the cases the old disk is from a clean shutdown.
 */
function setBack(rng: Rng, node: string, others: readonly string[], fromMs: number, forMs: number): readonly Step[] {
  const atMs = Math.round(fromMs + between(rng, 500, forMs / 3))
  const ageMs = Math.round(between(rng, 1_000, forMs / 3))
  const downMs = Math.round(between(rng, 50, 500))
  const witnesses = Math.floor(rng() * others.length)
  const steps: Step[] = [{ kind: 'oldImage', atMs, forMs: ageMs + downMs, node, ageMs }]
  others.forEach((other, i) => {
    const isDownBefore = i < witnesses
    const at = isDownBefore ? atMs : atMs + ageMs
    const lengthMs = isDownBefore ? ageMs : Math.round(between(rng, downMs, forMs / 3))
    steps.push({ kind: 'crash', atMs: at, forMs: lengthMs, node: other, isSilent: false })
  })
  if (rng() < 0.5) {
    const stop = { order: [node], everyMs: 0, downMs: 400, isOrderly: true }
    steps.push({ kind: 'rollingRestart', atMs: Math.max(0, atMs - 200), forMs: 600, ...stop })
  }
  return steps
}
