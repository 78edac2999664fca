/** Adds memory limits of a few kilobytes to a plan, so that a one-minute run exercises every rule for a full store. */

import { anyOf, between } from '../faults/family/draw.ts'
import { World } from '../time/world.ts'
import type { MemoryPlan, Plan } from './plan.ts'

/**
 * The fraction of seeds with a memory limit in addition to the backlog budget, and the fraction of those with eviction.
 */
const LIMITED_SHARE = 0.5
const EVICTING_SHARE = 0.4
/** The default workload needs about 8 kB. */
const LIMIT_BYTES = [4_000, 16_000] as const
const KEEP_MS = [2_000, 5_000] as const
/** Matches the keys of the default workload. */
const CACHE_PREFIX = 'k'

/** Gives any plan a tiny backlog budget, and in some seeds tiny memory limits. A plan with limits of its own keeps them. */
export function withShortMemory(plan: Plan): Plan {
  if (plan.memory !== undefined) return plan
  const rng = new World(plan.seed).rng('memory')
  const isLimited = rng() < LIMITED_SHARE
  const memory: MemoryPlan = {
    limitsBytes: Array.from({ length: isLimited ? plan.nodes : 0 }, () => Math.round(between(rng, ...LIMIT_BYTES))),
    backlogBytesMax: anyOf(rng, [1, 1, 1_000]),
    backlogKeepMs: Math.round(between(rng, ...KEEP_MS)),
    evictPrefixes: isLimited && rng() < EVICTING_SHARE ? [CACHE_PREFIX] : [],
  }
  return { ...plan, memory }
}
