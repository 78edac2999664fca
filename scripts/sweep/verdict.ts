/** Judges the counters of a sweep: what its runs did not reach, and which exemptions of checkers have grown. */

import { FAULT_FAMILIES, PROCESS_KINDS } from '../../sim/faults/index.ts'
import type { Exemption } from '../../sim/oracle/exemptions.ts'
import { FEATURES, featureCounter } from '../../sim/plan/features.ts'
import type { SoakTally } from '../../sim/soak/soak-tally.ts'
import type { Target } from './targets.ts'

type Counted = Pick<SoakTally, 'ran' | 'counts'>

/** No node survives a disk that lies about its syncs. The tests check that its scenario fails. */
const FATAL_FAULTS: readonly string[] = ['lyingSync']

/** The greatest share of all runs that may need an exemption. Raise a limit only when you know why it has grown. */
const EXEMPT_SHARE_MAX: Readonly<Partial<Record<Exemption, number>>> = {
  // These two follow from the faults themselves: any partition of a few seconds, and any replaced disk.
  deathAfterDisturbance: 0.5,
  writeUnknownToAuthor: 0.23,
  writeBackAfterInterruption: 0.13,
  contestedExpiry: 0.12,
  // Four of five runs of `full-caches` need it, which are 3 % of all runs.
  appliedAheadOfCommit: 0.085,
  // The faults leave a clock far ahead in one of nine brisk runs, and a release has four times their usual share.
  refusalAfterWrongClock: 0.065,
  failedDeviceDisk: 0.03,
  unsavedDeviceChange: 0.04,
  writeOfUnknownRun: 0.04,
  delayHiddenByWrongClock: 0.04,
  agreedExpiryByFastestClock: 0.04,
  // Nearly 5 % of the runs stop a node during another fault: many of `combined`, `strict` and the scenarios of sites.
  shutdownWithoutPeer: 0.057,
  // `full-caches`, `sessions` and `combined` evict merged values on purpose, in about 2 % of all runs.
  evictedElement: 0.03,
  // The plans contain that command: a fifth of the runs of `elections` need it, and a few of `agreed`.
  votersReplacedByOperator: 0.03,
}
const RARE_EXEMPT_SHARE_MAX = 0.02

export function missedCounters({ scenario = 'random', reaches, reachesWith }: Target, tally: Counted): string[] {
  const { counts } = tally
  const ofFeatures = FEATURES.flatMap((feature) => {
    const ran = counts[featureCounter(feature)] ?? 0
    return missedMeans(`${scenario} with ${feature}`, reachesWith?.[feature] ?? {}, { ran, counts })
  })
  return [...missedMeans(scenario, reaches, tally), ...ofFeatures]
}

function missedMeans(subject: string, reaches: Target['reaches'], { ran, counts }: Counted): string[] {
  return Object.entries(reaches).flatMap(([name, least]) => {
    const mean = ran === 0 ? 0 : (counts[name] ?? 0) / ran
    return mean >= least ? [] : [`${subject} reaches ${name} ${mean.toFixed(2)} times a run, and must reach ${least}`]
  })
}

/** The final judgement of a run counts these keys, apart from the documented exceptions. */
export function wrongKeys({ counts }: Pick<Counted, 'counts'>): string[] {
  return ['resurrections', 'lostNewest', 'divergence']
    .filter((name) => (counts[name] ?? 0) > 0)
    .map((name) => `a run ended with ${counts[name]} keys that count as ${name}`)
}

export function missedFaults({ counts }: Counted): string[] {
  return FAULT_FAMILIES.map(({ kind }) => kind)
    .filter((kind) => !PROCESS_KINDS.includes(kind))
    .filter((kind) => !FATAL_FAULTS.includes(kind) && counts[`strikes of ${kind}`] === undefined)
    .map((kind) => `no run had the fault ${kind}`)
}

export function grownExemptions(tally: Pick<SoakTally, 'ran' | 'exemptions'>): string[] {
  return tally.exemptions().flatMap(({ name, runs }) => {
    const runsMax = Math.floor(tally.ran * (EXEMPT_SHARE_MAX[name as Exemption] ?? RARE_EXEMPT_SHARE_MAX))
    return runs <= runsMax ? [] : [`${runs} runs needed the exemption ${name}, and the limit is ${runsMax}`]
  })
}
