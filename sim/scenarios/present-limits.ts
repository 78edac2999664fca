/**
 * The combinations that the scenario `combined` leaves out, because hearsay does not support them yet. Remove an entry
 * together with the limit that it describes.
 */

import type { MemoryPlan } from '../plan/plan.ts'

interface PresentLimits {
  readonly evictPrefixes: MemoryPlan['evictPrefixes']
  readonly ceiling: Pick<MemoryPlan, 'ceilingBytes'>
}

export const PRESENT_LIMITS: PresentLimits = {
  /**
   * Only plain keys are in the cache. Eviction deletes the values of agreed calls like any others, so an evicted lock is
   * granted twice. It also misjudges the size of maps and sets, so a cache of merged values refuses writes.
   */
  evictPrefixes: ['k'],
  /**
   * Nodes have no ceiling. Eviction makes no room for transfers, so a full cache at its ceiling never catches up, and two
   * full caches never converge.
   */
  ceiling: {},
}
