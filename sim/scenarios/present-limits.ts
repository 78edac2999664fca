/**
 * The combinations that the scenario `combined` leaves out, because hearsay does not support them yet. Remove an entry
 * together with the limit that it describes.
 */

import { AGREED_PREFIX } from '../faults/node/agreed-calls.ts'
import type { MemoryPlan } from '../plan/plan.ts'

interface PresentLimits {
  readonly evictPrefixes: MemoryPlan['evictPrefixes']
  readonly ceiling: Pick<MemoryPlan, 'ceilingBytes'>
}

export const PRESENT_LIMITS: PresentLimits = {
  /**
   * The merged values are outside the cache, because I30 and I38 could not check them as closely if they were evicted.
   */
  evictPrefixes: ['k', AGREED_PREFIX],
  /**
   * Nodes have no ceiling. Eviction makes no room for transfers, so a full cache at its ceiling never catches up, and two
   * full caches never converge.
   */
  ceiling: {},
}
