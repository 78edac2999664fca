/**
 * Each seed switches features on at random, and runs their workloads together: on the same nodes, within the same memory
 * limit, and under the dense faults of `brisk`.
 */

import type { Rng } from '../../src/core/model/rng.ts'
import { anyOf, between } from '../faults/family/draw.ts'
import type { Cast } from '../faults/family/fault-family.ts'
import { AGREED_PREFIX, voters } from '../faults/node/agreed-calls.ts'
import type { PlannedChange } from '../history/operation.ts'
import { drawAgreedCalls } from '../plan/agreed-workload.ts'
import { drawFeatures, type Feature } from '../plan/features.ts'
import { hastened } from '../plan/hastened.ts'
import type { MemoryPlan, Plan, Step } from '../plan/plan.ts'
import { clientNames, drawPlan, nodeNames, SWARM_DEFAULTS } from '../plan/swarm.ts'
import { drawAnyTarget, drawValueOperations } from '../plan/value-workload.ts'
import { World } from '../time/world.ts'
import { forDevices } from './devices.ts'
import { autoVotersCommand, drawCompetition, drawMoves } from './moving-voters.ts'
import { planWith, type StoryFamily } from './scenario.ts'

/** The cluster has formed by this time. Nodes that have not met yet would have separate voters and counters. */
const FORMED_MS = 2_000
/** Faults and clients start at this time, after the voters have been chosen. */
const BEGIN_MS = 3_500
const BUSY_MS = 15_000
const LENGTH_MS = BEGIN_MS + BUSY_MS
const PACE = 4
const PLAIN_OPS_PER_SECOND = 25
const MERGE_EVERY_MS = 150
const AGREED_CALLS = { fromMs: BEGIN_MS, untilMs: LENGTH_MS, everyMs: 150, keyMs: 3_000 } as const
/** Leases are controlled by the feature of that name instead. */
const FAULTS = SWARM_DEFAULTS.faults.filter((kind) => kind !== 'leases')
/** Plain values are padded to this length, so that they take most of the memory and an eviction frees some. */
const VALUE_LENGTH = 150
/** The plain keys need about 8 kB, and all other features together about as much. */
const LIMIT_BYTES = [5_000, 14_000] as const
/** A counter, a map, the ranking and the set are in the cache. I30 checks the other merged values more closely. */
const CACHE_PREFIXES = ['k', AGREED_PREFIX, 'n0', 'h0', 'r0', 's0']
const KEEP_MS = [2_000, 5_000] as const
/** Share of seeds with a limit in which any backlog exceeds the budget. */
const TINY_BUDGET_SHARE = 0.3
/** Share of seeds with a limit in which the nodes also have a ceiling. */
const CEILING_SHARE = 0.6
/** Their limits are lower, because few runs would reach the ceiling otherwise. */
const LIMIT_WITH_CEILING_BYTES = [3_000, 7_000] as const
/** The lowest ceiling that a node can have, as a multiple of its limit. */
const CEILING_FACTOR = 1.25
/** The data outside the cache can reach twice these tiny limits, and then only more memory lets the nodes converge. */
const MORE_MEMORY_AFTER_MS = 10_000

export const combined: StoryFamily = {
  name: 'combined',
  text: 'Each seed switches features on at random: a memory limit, eviction, expiry, merged values, agreed calls, leases, moving voters, devices, mirrors, messages and cache invalidators. They share the nodes and the faults.',
  draw: (seed) => combinedPlan(seed, drawFeatures(new World(seed).rng('features')), FAULTS),
}

/** The workloads of these features, under some of these kinds of faults. */
export function combinedPlan(seed: number, features: readonly Feature[], faults: readonly string[]): Plan {
  const world = new World(seed)
  const usual = usualPlan(world, seed, features, faults)
  const cast = { names: nodeNames(usual.nodes), fsync: usual.fsync }
  const steps = [
    ...usual.steps,
    ...votingSteps(world, cast, features),
    ...(features.includes('mergedValues') ? mergingSteps(world.rng('merged values'), usual.clients) : []),
  ]
  const plan = planWith({
    ...usual,
    features,
    // Markers then delete and expire even small merged values.
    ...(features.includes('mergedValues') && { smallValueEntriesMax: anyOf(world.rng('markers'), [0, 2, 256]) }),
    ...(features.includes('memoryLimit') && { memory: drawMemory(world.rng('memory'), usual.nodes, features) }),
    steps: features.includes('expiry') ? steps : steps.flatMap(withoutExpiry),
  })
  return features.includes('devices') ? forDevices(plan) : plan
}

/** The faults and plain calls of a default run, compressed into `BUSY_MS`. */
function usualPlan(world: World, seed: number, features: readonly Feature[], kinds: readonly string[]): Plan {
  const nodes = anyOf(world.rng('nodes'), [3, 3, 4, 5])
  // Voters survive only one lost disk, and devices rely on acknowledged writes.
  const needsDisks = hasVoters(features) || features.includes('devices')
  const faults = kinds.filter((kind) => !needsDisks || kind !== 'oldImage')
  const shape = { seed, nodes, seconds: (PACE * BUSY_MS) / 1_000, opsPerSecond: PLAIN_OPS_PER_SECOND / PACE, faults }
  const plan = hastened(drawPlan(shape), PACE)
  const plainSteps = plan.steps.filter(({ kind }) => kind !== 'change')
  const steps = plainSteps.map(padded).map(delayed)
  const fsync = features.includes('devices') ? 'always' : plan.fsync
  return { ...plan, fsync, lengthMs: LENGTH_MS, core: { nodes: [], links: [] }, steps }
}

function hasVoters(features: readonly Feature[]): boolean {
  return features.includes('agreedCalls') || features.includes('leases') || features.includes('movingVoters')
}

function votingSteps(world: World, cast: Cast, features: readonly Feature[]): readonly Step[] {
  if (!hasVoters(features)) return []
  const steps: Step[] = []
  if (features.includes('movingVoters'))
    steps.push(autoVotersCommand(FORMED_MS), ...drawMoves(world.rng('moving voters'), cast, BEGIN_MS, LENGTH_MS))
  else steps.push({ kind: 'voters', atMs: FORMED_MS, ...voters.draw(world.rng('voters'), cast) })
  if (features.includes('leases')) steps.push(drawCompetition(world.rng('leases'), FORMED_MS, LENGTH_MS))
  if (features.includes('agreedCalls')) steps.push(...drawAgreedCalls(world.rng('agreed calls'), cast, AGREED_CALLS))
  return steps
}

function mergingSteps(rng: Rng, clients: number): readonly Step[] {
  return drawValueOperations(rng, clientNames(clients), BUSY_MS, MERGE_EVERY_MS, drawAnyTarget).map(delayed)
}

function drawMemory(rng: Rng, nodes: number, features: readonly Feature[]): MemoryPlan {
  const smallestBytes = between(rng, ...LIMIT_BYTES)
  const memory: MemoryPlan = {
    limitsBytes: Array.from({ length: nodes }, () => Math.round(smallestBytes * anyOf(rng, [1, 1, 1.5]))),
    ...(rng() < TINY_BUDGET_SHARE && { backlogBytesMax: 1 }),
    backlogKeepMs: Math.round(between(rng, ...KEEP_MS)),
    evictPrefixes: features.includes('eviction') ? CACHE_PREFIXES : [],
  }
  if (rng() >= CEILING_SHARE) return memory
  // A plan has one ceiling, so these nodes are of equal size.
  const limitBytes = Math.round(between(rng, ...LIMIT_WITH_CEILING_BYTES))
  return {
    ...memory,
    limitsBytes: memory.limitsBytes.map(() => limitBytes),
    ceilingBytes: Math.ceil(CEILING_FACTOR * limitBytes),
    moreMemoryAfterMs: MORE_MEMORY_AFTER_MS,
  }
}

function delayed(step: Step): Step {
  return { ...step, atMs: BEGIN_MS + step.atMs }
}

function padded(step: Step): Step {
  const pad = <Change extends PlannedChange>(change: Change): Change =>
    change.value === undefined ? change : { ...change, value: change.value.padEnd(VALUE_LENGTH, '.') }
  if (step.kind === 'batch') return { ...step, changes: step.changes.map(pad) }
  return step.kind === 'put' ? pad(step) : step
}

/** Drops touches, and the `ttl` of all other writes. */
function withoutExpiry(step: Step): readonly Step[] {
  if (step.kind === 'change') return step.how === 'expire' ? [] : [step]
  if (step.kind === 'put' || step.kind === 'agreedCall') {
    const { ttlMs: _, ...lasting } = step
    return [lasting]
  }
  if (step.kind !== 'batch') return [step]
  const isTouch = ({ value, ttlMs }: PlannedChange): boolean => value === undefined && ttlMs !== undefined
  const changes = step.changes.filter((change) => !isTouch(change)).map(({ ttlMs: _, ...lasting }) => lasting)
  return changes.length === 0 ? [] : [{ ...step, changes }]
}
