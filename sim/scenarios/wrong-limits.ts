/** A node starts with a memory limit that is below the data of its cluster. */

import type { MemoryPlan, Step } from '../plan/plan.ts'
import { planWith, type StoryFamily } from './scenario.ts'
import { puts } from './stuck-source.ts'

/** The clients write about twice as much. */
const LIMIT_BYTES = 12_000
const RESTART_MS = 8_000
const LOST_DISK: Step = { kind: 'emptyDisk', atMs: RESTART_MS - 100, forMs: 200, node: 'n3' }

const FULL_STORE: MemoryPlan = { limitsBytes: new Array(3).fill(LIMIT_BYTES), backlogKeepMs: 3_000, evictPrefixes: [] }
const FULL_CACHE: MemoryPlan = { ...FULL_STORE, evictPrefixes: ['k'] }

const STORIES: readonly { readonly memory: MemoryPlan; readonly faults: readonly Step[] }[] = [
  // A new node is too small.
  { memory: FULL_CACHE, faults: [LOST_DISK, limit(0.55 * LIMIT_BYTES, false)] },
  // A member restarts with a mistyped limit.
  { memory: FULL_CACHE, faults: [limit(512, false)] },
  // The member with the smallest limit is replaced by a node with the same limit.
  { memory: { ...FULL_STORE, limitsBytes: [0, 0, LIMIT_BYTES] }, faults: [LOST_DISK, limit(LIMIT_BYTES, false)] },
  // A member without a limit is upgraded, and gets a default.
  { memory: { ...FULL_STORE, limitsBytes: [100 * LIMIT_BYTES] }, faults: [limit(1.5 * LIMIT_BYTES, true)] },
]

export const wrongLimits: StoryFamily = {
  name: 'wrong-limits',
  text: 'A node starts with a memory limit below the size of the data. If the limit is a mistake, the node stops before applying it. A replacement with an unchanged limit can join a full cluster, and an upgraded node raises its default limit.',
  draw(seed) {
    const { memory = FULL_STORE, faults = [] } = STORIES[seed % STORIES.length] ?? {}
    return planWith({ seed, nodes: 3, lengthMs: 14_000, memory, steps: [...puts('c1', 2_000, 60, 50), ...faults] })
  },
}

function limit(bytes: number, isDefault: boolean): Step {
  return { kind: 'otherLimit', atMs: RESTART_MS, forMs: 4_000, node: 'n3', bytes: Math.round(bytes), isDefault }
}
