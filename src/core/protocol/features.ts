/**
 * The table of features: the additions to the protocol that older versions lack. A node announces them in its hellos,
 * and nobody sends it a message or request that it has not announced. `wire/PROTOCOL.md` defines each feature, and
 * `docs/development.md` says how to add one.
 */

/** Oldest first. Two versions were released twice. */
export const RELEASE_NAMES = [
  '0.1.0',
  '0.1.0, second',
  '0.2.0',
  '0.2.0, second',
  '0.3.0',
  '0.4.0',
  '0.5.0',
  '0.6.0',
  '0.7.0',
  '0.8.0',
  '0.9.0',
] as const
export type ReleaseName = (typeof RELEASE_NAMES)[number]

export type Audience = 'peers' | 'clients'

interface FeatureRow {
  /** Which hellos announce the feature. */
  readonly to: Audience | 'both'
  /** The first release that announces it. */
  readonly since: ReleaseName
  /** Its bit in an envelope, from 0 to 31. The core sees only the features with a bit; the others concern one link. */
  readonly bit?: number
}

/** The order of the rows is the order in the hellos. Released rows never change. */
const TABLE = {
  touch: { to: 'both', since: '0.1.0, second', bit: 0 },
  values: { to: 'both', since: '0.2.0', bit: 1 },
  elements: { to: 'both', since: '0.2.0, second', bit: 2 },
  agree: { to: 'both', since: '0.2.0, second', bit: 3 },
  memory: { to: 'both', since: '0.3.0', bit: 4 },
  reconfigure: { to: 'both', since: '0.3.0', bit: 5 },
  catchUp: { to: 'both', since: '0.4.0', bit: 6 },
  requests: { to: 'both', since: '0.5.0', bit: 7 },
  unnominated: { to: 'both', since: '0.5.0', bit: 8 },
  revocations: { to: 'peers', since: '0.6.0', bit: 9 },
  stopping: { to: 'peers', since: '0.6.0', bit: 10 },
  absences: { to: 'peers', since: '0.6.0', bit: 11 },
  relay: { to: 'peers', since: '0.6.0', bit: 12 },
  resume: { to: 'peers', since: '0.6.0', bit: 13 },
  keyHistory: { to: 'both', since: '0.6.0', bit: 14 },
  withdraw: { to: 'peers', since: '0.6.0', bit: 15 },
  abridged: { to: 'both', since: '0.7.0', bit: 16 },
  signals: { to: 'peers', since: '0.1.0, second' },
  renewals: { to: 'peers', since: '0.1.0, second' },
  election: { to: 'both', since: '0.1.0, second' },
  agreedFlag: { to: 'peers', since: '0.4.0' },
  history: { to: 'clients', since: '0.2.0' },
  messages: { to: 'clients', since: '0.2.0' },
  types: { to: 'clients', since: '0.2.0' },
  pacing: { to: 'clients', since: '0.2.0, second' },
  prefixes: { to: 'clients', since: '0.3.0' },
  abridging: { to: 'clients', since: '0.3.0' },
  failover: { to: 'clients', since: '0.3.0' },
  tracking: { to: 'clients', since: '0.4.0' },
  serials: { to: 'clients', since: '0.4.0' },
  getMany: { to: 'clients', since: '0.4.0' },
  boundaries: { to: 'clients', since: '0.4.0' },
  typedScan: { to: 'clients', since: '0.4.0' },
  ready: { to: 'clients', since: '0.6.0' },
  changesOnly: { to: 'clients', since: '0.7.0' },
  counterRevert: { to: 'clients', since: '0.7.0' },
  batchAdd: { to: 'clients', since: '0.7.0' },
  spare: { to: 'clients', since: '0.8.0' },
  drain: { to: 'clients', since: '0.8.0' },
  revertTerms: { to: 'clients', since: '0.8.0' },
  resumeLease: { to: 'clients', since: '0.9.0' },
} as const

export type FeatureWord = keyof typeof TABLE
type WordsWith<Columns> = { [W in FeatureWord]: (typeof TABLE)[W] extends Columns ? W : never }[FeatureWord]

export type PeerFeature = WordsWith<{ readonly to: 'peers' | 'both' }>
export type ClientFeature = WordsWith<{ readonly to: 'clients' | 'both' }>
/** A feature of a peer that the core knows, even if their messages are relayed. */
export type Feature = WordsWith<{ readonly bit: number }>

export const FEATURE_TABLE: Readonly<Record<FeatureWord, FeatureRow>> = TABLE

const WORDS = Object.keys(TABLE) as readonly FeatureWord[]

export const FEATURES: readonly Feature[] = WORDS.filter((word): word is Feature => 'bit' in TABLE[word])

/** Kinds of entries that older versions cannot store. The other features do not prevent links to older versions. */
export const STRICT_FEATURES = ['touch', 'values'] as const
export type StrictFeature = (typeof STRICT_FEATURES)[number]

export function bitOf(feature: Feature): number {
  return TABLE[feature].bit
}

/** The features that a node of this release announces. Default: this version. */
export function featuresFor(audience: Audience, release?: ReleaseName): readonly FeatureWord[] {
  const announced = WORDS.filter((word) => [audience, 'both'].includes(TABLE[word].to))
  return release === undefined ? announced : announced.filter((word) => isKnownTo(release, word))
}

export function isKnownTo(release: ReleaseName, word: FeatureWord): boolean {
  return RELEASE_NAMES.indexOf(TABLE[word].since) <= RELEASE_NAMES.indexOf(release)
}
