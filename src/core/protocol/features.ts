/** Additions to the protocol that older versions lack. A node lists the ones that it supports in its hello. */

/** Kinds of entries that older versions cannot store: touches and merged values. */
export const STRICT_FEATURES = ['touch', 'values'] as const
export type StrictFeature = (typeof STRICT_FEATURES)[number]

/**
 * The other features do not prevent links to older versions. Without `elements`, a node stores the markers of large
 * values but ignores them. Without `agree`, it takes no part in agreed calls, and without `reconfigure` it cannot
 * change the voters. Without `requests`, it does not record its requests for an expiry. `memory`, `catchUp`,
 * `unnominated`, `revocations`, `stopping`, `absences`, `relay`, `resume` and `withdraw` enable additional messages.
 * Without `keyHistory`, it stores revisions, but spends time on them at each tick. Without `abridged`, it needs the
 * whole list of past runs whenever that differs from its own.
 */
export type Feature =
  | StrictFeature
  | 'elements'
  | 'agree'
  | 'memory'
  | 'reconfigure'
  | 'catchUp'
  | 'requests'
  | 'unnominated'
  | 'revocations'
  | 'stopping'
  | 'absences'
  | 'relay'
  | 'resume'
  | 'keyHistory'
  | 'withdraw'
  | 'abridged'
/** An envelope identifies a feature by its position, so new ones belong at the end. */
export const FEATURES: readonly Feature[] = [
  ...STRICT_FEATURES,
  'elements',
  'agree',
  'memory',
  'reconfigure',
  'catchUp',
  'requests',
  'unnominated',
  'revocations',
  'stopping',
  'absences',
  'relay',
  'resume',
  'keyHistory',
  'withdraw',
  'abridged',
]
