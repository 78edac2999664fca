/** The features of hearsay that the scenario `combined` switches on and off, as other seeds do with fault families. */

import type { Rng } from '../../src/core/model/rng.ts'

export const FEATURES = [
  'memoryLimit',
  'eviction',
  'expiry',
  'mergedValues',
  'agreedCalls',
  'leases',
  'movingVoters',
  'devices',
  'mirrors',
  'messages',
] as const

export type Feature = (typeof FEATURES)[number]

const ON_SHARE = 0.5
/** Eviction switches the limit on too, so both are drawn less often. */
const MEMORY_ON_SHARE = 0.4

/** Switches each feature on or off independently, except that eviction needs a memory limit. */
export function drawFeatures(rng: Rng): readonly Feature[] {
  const shareOf = (feature: Feature): number =>
    feature === 'memoryLimit' || feature === 'eviction' ? MEMORY_ON_SHARE : ON_SHARE
  const drawn = new Set(FEATURES.filter((feature) => rng() < shareOf(feature)))
  if (drawn.has('eviction')) drawn.add('memoryLimit')
  return FEATURES.filter((feature) => drawn.has(feature))
}

/** The counter of a run that is 1 if the feature was on. */
export function featureCounter(feature: Feature): string {
  return `feature ${feature}`
}
