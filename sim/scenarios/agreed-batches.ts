/**
 * Agreed batches and single-key calls on a few shared keys, while coordinators and voters fail between two messages of a
 * batch or of its repair. The seed selects one further hardship. At most one disk is lost, which three voters tolerate.
 */

import type { Rng } from '../../src/core/model/rng.ts'
import { anyOf, between } from '../faults/family/draw.ts'
import type { Cast } from '../faults/family/fault-family.ts'
import { familyOf } from '../faults/index.ts'
import { voters } from '../faults/node/agreed-calls.ts'
import { BATCH_REQUESTS, type BatchMoment } from '../faults/node/batch-moments.ts'
import { BATCH_BLOWS, type InterruptFault } from '../faults/node/moving-voters.ts'
import { drawAgreedBatches } from '../plan/batch-workload.ts'
import type { Step } from '../plan/plan.ts'
import { withShortMemory } from '../plan/short-memory.ts'
import { drawPlan, nodeNames } from '../plan/swarm.ts'
import { World } from '../time/world.ts'
import { AGREED_FAULTS } from './agreed.ts'
import { autoVotersCommand, drawMoves } from './moving-voters.ts'
import { planWith, type StoryFamily } from './scenario.ts'

const CALLS_UNTIL_MS = 13_000
/** Most faults are over, and the voters have recovered, before the final reads. */
const LENGTH_MS = CALLS_UNTIL_MS + 4_000
/** The cluster has formed by this time. Nodes that have not met yet would choose separate voters. */
const FORMED_MS = 1_500
const CALLS_FROM_MS = 2_500
const FAULTS_FROM_MS = 3_500
/** How long an interruption waits for its message. */
const ARMED_MS = 1_000
/** A repair begins about a second after its batch was interrupted. */
const REPAIR_ARMED_MS = 2_500
const OF_BATCH = ['claim', 'grant', 'decision', 'decision', 'decisionConfirmed', 'values', 'valuesConfirmed'] as const
const OF_REPAIR = ['repair', 'reclaim'] as const
const TURNS = ['lone', 'calm', 'faults', 'moving', 'clocks', 'memory', 'lostDisk', 'restarts'] as const

type Turn = (typeof TURNS)[number]

export const agreedBatches: StoryFamily = {
  name: 'agreed-batches',
  text: 'All nodes make agreed batches and single-key agreed calls on shared keys, while coordinators fail in the middle of a batch, voters change, clocks are wrong or memory is short. The calls are strictly serializable.',
  draw(seed) {
    const rng = new World(seed).rng('agreed batches')
    const turn = TURNS[seed % TURNS.length] ?? 'calm'
    const nodes = anyOf(rng, [3, 3, 4, 4, 5])
    const drawn = drawPlan({ seed, nodes, seconds: CALLS_UNTIL_MS / 1_000, opsPerSecond: 1, faults: AGREED_FAULTS })
    const cast = { names: nodeNames(nodes), fsync: drawn.fsync }
    const calls = drawAgreedBatches(rng, cast, {
      fromMs: CALLS_FROM_MS,
      untilMs: CALLS_UNTIL_MS,
      everyMs: turn === 'lone' ? 100 : anyOf(rng, [40, 80, 80, 160]),
      bankMs: 3_000,
      accounts: anyOf(rng, [3, 4, 6]),
      expiringShare: anyOf(rng, [0, 0.1, 0.4]),
    })
    const naming: Step =
      turn === 'moving' ? autoVotersCommand(FORMED_MS) : { kind: 'voters', atMs: FORMED_MS, ...voters.draw(rng, cast) }
    const interruptions = turn === 'lone' ? [loneInterruption(rng)] : drawInterruptions(rng)
    const usual = turn === 'faults' ? drawn.steps.filter(({ atMs }) => atMs >= FAULTS_FROM_MS) : []
    const steps = [naming, ...calls, ...interruptions, ...usual, ...hardships(rng, cast, turn)]
    const delays = turn === 'lone' ? {} : { delayMs: drawn.delayMs }
    const plan = planWith({ seed, nodes, fsync: drawn.fsync, lengthMs: LENGTH_MS, steps, ...delays })
    return turn === 'memory' ? withShortMemory(plan) : plan
  },
}

function hardships(rng: Rng, cast: Cast, turn: Turn): readonly Step[] {
  const someTime = (): number => Math.round(between(rng, FAULTS_FROM_MS, CALLS_UNTIL_MS - 2_000))
  const fault = (kind: string): Step => ({ kind, atMs: someTime(), ...familyOf(kind).draw(rng, cast) }) as Step
  const smallSkew = (): Step => {
    const offMs = Math.round(between(rng, -3_000, 3_000))
    return { kind: 'skew', atMs: someTime(), forMs: 6_000, node: anyOf(rng, cast.names), offMs }
  }
  // Voters that restart together have all forgotten the range of an interrupted batch.
  const restarts = (): readonly Step[] => {
    const atMs = someTime()
    const nodes = cast.names.filter(() => rng() < 0.7)
    return nodes.map((node) => ({ kind: 'crash', atMs, forMs: 50, node, isSilent: false }))
  }
  switch (turn) {
    case 'moving':
      return drawMoves(rng, cast, FAULTS_FROM_MS, CALLS_UNTIL_MS)
    case 'clocks':
      return [smallSkew(), smallSkew(), fault(anyOf(rng, ['skew', 'drift', 'clockJump', 'frozenClock']))]
    case 'memory':
      // Nodes collect early only while a member is absent for longer than `backlogKeepMs`.
      return [{ ...interruption(rng, someTime() / 2 + 2_000), blow: 'mute', downMs: 7_000, forMs: 7_000 + ARMED_MS }]
    case 'lostDisk':
      return [fault(anyOf(rng, ['emptyDisk', 'oldImage']))]
    case 'restarts':
      return [...restarts(), ...restarts()]
    default:
      return []
  }
}

/** The coordinator fails for long enough that the others must free its keys. */
function loneInterruption(rng: Rng): Step {
  const blow = anyOf(
    rng,
    BATCH_BLOWS.filter((one) => one !== 'split'),
  )
  return { ...interruption(rng, between(rng, 5_000, 7_000)), blow, downMs: 6_000, forMs: 6_000 + ARMED_MS }
}

/** Most strike a coordinator, and some also the voter that repairs its batch. */
function drawInterruptions(rng: Rng): readonly Step[] {
  const steps: Step[] = []
  for (
    let atMs = FAULTS_FROM_MS;
    atMs < CALLS_UNTIL_MS - 1_000;
    atMs += between(rng, 900, anyOf(rng, [1_300, 4_000]))
  ) {
    const step = interruption(rng, atMs)
    const voter = step.victim === 'sender' ? 'receiver' : 'sender'
    steps.push(rng() < 0.8 ? step : { ...step, victim: voter })
    const ofRepair = interruption(rng, atMs, OF_REPAIR)
    if (rng() < 0.4) steps.push({ ...ofRepair, forMs: REPAIR_ARMED_MS + ofRepair.downMs })
  }
  return steps
}

/** Strikes the node that runs the batch or its repair. */
function interruption(rng: Rng, atMs: number, moments: readonly BatchMoment[] = OF_BATCH): InterruptFault {
  const at = anyOf(rng, moments)
  const downMs = Math.round(between(rng, 50, anyOf(rng, [300, 2_000, 4_000])))
  return {
    kind: 'interrupt',
    atMs: Math.round(atMs),
    forMs: ARMED_MS + downMs,
    at,
    victim: BATCH_REQUESTS.includes(at) ? 'sender' : 'receiver',
    blow: anyOf(rng, [...BATCH_BLOWS, 'mute', 'mute'] as const),
    afterMs: anyOf(rng, [0, 0, 0, 1, 3]),
    downMs,
  }
}
