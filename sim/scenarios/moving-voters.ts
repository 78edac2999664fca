/**
 * Leases and agreed calls while the voters keep changing: nodes restart, crash, leave and return, and operators switch
 * between fixed and automatic voters. In addition to the default faults, failures interrupt the reconfigurations.
 */

import type { Rng } from '../../src/core/model/rng.ts'
import { anyOf, between, shuffled } from '../faults/family/draw.ts'
import type { Cast } from '../faults/family/fault-family.ts'
import { familyOf } from '../faults/index.ts'
import { interrupt, voterCommand } from '../faults/node/moving-voters.ts'
import { drawAgreedCalls } from '../plan/agreed-workload.ts'
import type { Plan, Step } from '../plan/plan.ts'
import { drawPlan, nodeNames, SWARM_DEFAULTS } from '../plan/swarm.ts'
import { byTime } from '../plan/workload.ts'
import { World } from '../time/world.ts'
import { planWith, type StoryFamily } from './scenario.ts'

const LENGTH_MS = 24_000
/** The cluster has formed by this time. Nodes that have not met yet would choose separate voters. */
const FORMED_MS = 2_500
/** The first voters exist by then. */
const NAMED_MS = 5_000
/** In one of this many seeds, an operator forces new voters while the old ones continue to reconfigure. */
const AGAIN_EVERY = 20
const KEY_MS = 1_500
const MOVES = [
  'rollingRestart',
  'rollingRestart',
  'rollingRestart',
  'voterCommand',
  'leave',
  'crash',
  'partition',
] as const
/** Excludes `oldImage`, which could lose more disks than the voters tolerate. */
const FAULTS = SWARM_DEFAULTS.faults.filter((kind) => kind !== 'leases' && kind !== 'oldImage')

export const movingElections: StoryFamily = {
  name: 'moving-elections',
  text: 'Nodes compete for a lease while the automatic voters change and failures interrupt the reconfigurations. The lease has one holder at a time, and keeps its state.',
  draw: (seed) => (seed % AGAIN_EVERY === 0 ? namedAgain(seed) : withMovingVoters(seed, competition)),
}

export const movingAgreed: StoryFamily = {
  name: 'moving-agreed',
  text: 'Nodes make agreed calls while the automatic voters change and failures interrupt the reconfigurations. The calls on each key are linearizable.',
  draw: (seed) => withMovingVoters(seed, calls),
}

function withMovingVoters(seed: number, workload: (rng: Rng, cast: Cast) => readonly Step[]): Plan {
  const rng = new World(seed).rng('moving voters')
  const turn = anyOf(rng, ['usual', 'usual', 'usual', 'trustedDisks', 'lostDisk'] as const)
  const nodes = anyOf(rng, turn === 'lostDisk' ? [4, 5] : [2, 3, 4, 4, 5, 5])
  const plan = drawPlan({ seed, nodes, seconds: LENGTH_MS / 1_000, opsPerSecond: 4, faults: FAULTS })
  const cast = { names: nodeNames(nodes), fsync: plan.fsync }
  // With all the default faults, a quorum would rarely be available for long.
  const share = anyOf(rng, [0, 0.1, 0.3, 1])
  const usual = plan.steps.filter(({ atMs }) => atMs >= NAMED_MS && rng() < share)
  const changes =
    turn === 'lostDisk' ? withLostDisk(rng, cast, usual) : [...usual, ...drawMoves(rng, cast, NAMED_MS, LENGTH_MS)]
  const trustDisk = turn === 'trustedDisks' && plan.fsync !== 'never'
  const steps = [autoVotersCommand(FORMED_MS), ...changes, ...workload(rng, cast)].sort(byTime)
  return { ...plan, trustDisk, core: { nodes: [], links: [] }, steps }
}

/**
 * The voters are cut off, and an operator replaces them with `set --again`. The old voters then reconfigure, and the
 * partition heals. No node competes for a lease, since that command voids the guarantees for leases.
 */
function namedAgain(seed: number): Plan {
  const rng = new World(seed).rng('named again')
  const former = nodeNames(4)
  const restart = { order: [anyOf(rng, former.slice(0, 3))], everyMs: 0, downMs: 500, isOrderly: true }
  const steps: readonly Step[] = [
    autoVotersCommand(FORMED_MS),
    { kind: 'partition', atMs: NAMED_MS + 1_000, forMs: 8_000, parts: [former, ['n5']] },
    { kind: 'voterCommand', atMs: NAMED_MS + 2_000, forMs: 0, node: 'n5', voters: ['n5'], isAgain: true },
    {
      kind: 'rollingRestart',
      atMs: Math.round(between(rng, NAMED_MS + 1_500, NAMED_MS + 6_000)),
      forMs: 4_000,
      ...restart,
    },
  ]
  // The new voter waits 78 s before it votes.
  return planWith({ seed, nodes: 5, clients: 0, lengthMs: 90_000, steps })
}

/**
 * A single voter cannot recover from a lost disk, so these runs omit the clean shutdowns and commands that could leave
 * one.
 */
function withLostDisk(rng: Rng, cast: Cast, usual: readonly Step[]): readonly Step[] {
  const kind = anyOf(rng, ['emptyDisk', 'oldImage'])
  const atMs = Math.round(between(rng, NAMED_MS, LENGTH_MS - 4_000))
  const lost = { kind, atMs, ...familyOf(kind).draw(rng, cast) } as Step
  const keepsThree = ({ kind }: Step): boolean => !['rollingRestart', 'leave', 'voterCommand'].includes(kind)
  return [lost, ...[...usual, ...drawMoves(rng, cast, NAMED_MS, LENGTH_MS)].filter(keepsThree)]
}

export function autoVotersCommand(atMs: number): Step {
  return { kind: 'voterCommand', atMs, forMs: 0, node: 'n1', voters: [] }
}

/** Generates events that trigger reconfigurations, and failures that interrupt them. */
export function drawMoves(rng: Rng, cast: Cast, fromMs: number, untilMs: number): readonly Step[] {
  const steps: Step[] = []
  for (let atMs = fromMs; atMs < untilMs - 2_000; atMs += Math.round(between(rng, 600, 2_400))) {
    const blows = anyOf(rng, [0, 0, 1, 1, 2])
    for (let blow = 0; blow < blows; blow++)
      steps.push({ kind: 'interrupt', atMs: atMs - 1, ...interrupt.draw(rng, cast) })
    const step = move(rng, cast, atMs)
    steps.push(step)
    // Fixed voters do not move, so they are usually made automatic again soon.
    const isFreed = step.kind === 'voterCommand' && step.voters.length > 0 && rng() < 0.8
    if (isFreed) steps.push({ ...step, atMs: atMs + 500, voters: [] })
  }
  return steps
}

function move(rng: Rng, cast: Cast, atMs: number): Step {
  const [node = '', ...others] = shuffled(rng, cast.names)
  const forMs = Math.round(between(rng, 500, 3_500))
  const kind = anyOf(rng, MOVES)
  switch (kind) {
    case 'rollingRestart': {
      const order = [node, ...others].slice(0, anyOf(rng, [1, 1, 2, cast.names.length]))
      const everyMs = anyOf(rng, [0, 20, 1_000])
      const downMs = anyOf(rng, [300, 300, forMs])
      return { kind, atMs, forMs: order.length * everyMs + downMs, order, everyMs, downMs, isOrderly: true }
    }
    case 'voterCommand':
      return { kind, atMs, ...voterCommand.draw(rng, cast) }
    case 'leave':
      return { kind, atMs, forMs, node }
    case 'crash':
      return { kind, atMs, forMs, node, isSilent: false }
    case 'partition':
      return { kind, atMs, forMs: forMs + 5_000, parts: [[node], others] }
  }
}

/** All nodes compete for a lease. Other steps set the voters. */
export function drawCompetition(rng: Rng, atMs: number, forMs: number): Step {
  const leaseMs = Math.round(between(rng, 1_000, 3_000))
  const heldMs = anyOf(rng, [10, 100, 3_000])
  return { kind: 'leases', atMs, forMs, voters: [], leaseMs, heldMs }
}

function competition(rng: Rng): readonly Step[] {
  return [drawCompetition(rng, FORMED_MS, LENGTH_MS)]
}

function calls(rng: Rng, cast: Cast): readonly Step[] {
  return drawAgreedCalls(rng, cast, { fromMs: NAMED_MS - 500, untilMs: LENGTH_MS, everyMs: 50, keyMs: KEY_MS })
}
