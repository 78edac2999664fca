/** Additions to the protocol that older versions lack. A node lists the ones that it supports in its hello. */

/** Kinds of entries that older versions cannot store: touches and merged values. */
export const STRICT_FEATURES = ['touch', 'values'] as const
export type StrictFeature = (typeof STRICT_FEATURES)[number]

/**
 * Older versions store the markers of values with many `elements`, but ignore them. They take no part in calls that
 * `agree`, get no messages about `memory` or a `catchUp`, and cannot `reconfigure` the voters.
 */
export type Feature = StrictFeature | 'elements' | 'agree' | 'memory' | 'reconfigure' | 'catchUp'
export const FEATURES: readonly Feature[] = [
  ...STRICT_FEATURES,
  'elements',
  'agree',
  'memory',
  'reconfigure',
  'catchUp',
]
