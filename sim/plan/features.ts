/** The features that the scenario `combined` enables at random, as default runs do with fault families. */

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
  'invalidators',
] as const

export type Feature = (typeof FEATURES)[number]

const ON_SHARE = 0.5
/** Eviction also enables the memory limit, so both get a lower probability. */
const MEMORY_ON_SHARE = 0.4

/** Switches each feature on or off independently, except that eviction needs a memory limit. */
export function drawFeatures(rng: Rng): readonly Feature[] {
  const shareOf = (feature: Feature): number =>
    feature === 'memoryLimit' || feature === 'eviction' ? MEMORY_ON_SHARE : ON_SHARE
  const drawn = new Set(FEATURES.filter((feature) => rng() < shareOf(feature)))
  if (drawn.has('eviction')) drawn.add('memoryLimit')
  return FEATURES.filter((feature) => drawn.has(feature))
}

/** The name of the counter that is 1 in a run with this feature. */
export function featureCounter(feature: Feature): string {
  return `feature ${feature}`
}
