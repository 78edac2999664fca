/** How often the counted checks of `sim/history/checks.ts` have a finding today, and when a sweep has too many. */

import { CHECKS } from '../../sim/history/checks.ts'
import { WAIT_PREFIX } from '../../sim/oracle/waits.ts'
import type { SoakTally } from '../../sim/soak/soak-tally.ts'
import type { Target } from './targets.ts'

/**
 * The runs of `brisk` and of the recipes are judged separately, because their shares differ between CI and a release. So
 * are those of `agreed-batches`, which would otherwise use up much of the limit for `I32 versions`.
 */
export type Group = 'full' | 'brisk' | 'batch' | 'recipe'

/**
 * The share of runs with a finding, plus the error of its measurement. Measure it again when the scenarios change, but
 * never to pass a slower product.
 */
const RATES: Readonly<Record<string, Readonly<Partial<Record<Group, number>>>>> = {
  'I3 wait': { full: 0.05, brisk: 0.105, batch: 0.004 },
  'I3 wait of the core': { full: 0.008, brisk: 0.06 },
  'I10 repeats': { full: 0.003, brisk: 0.003 },
  'I11 verdicts': { full: 0.001, brisk: 0.001 },
  'I12 wait': { full: 0.095, brisk: 0.046, batch: 0.003 },
  'I13 failing disks': { full: 0.003, brisk: 0.003 },
  I14: { full: 0.035, brisk: 0.04, recipe: 0.035 },
  'I14 bytes': { full: 0.06, brisk: 0.057, batch: 0.055 },
  'I14 messages': { full: 0.022, brisk: 0.067, batch: 0.007 },
  'I29 wait for reads': { full: 0.065, brisk: 0.014, batch: 0.074 },
  'I29 wait for a lease': { full: 0.007, brisk: 0.034, batch: 0.016 },
  'I30 wait': { full: 0.007, brisk: 0.014 },
  // A simulated voter remembers the ranges of 3 keys instead of 20,000, so each batch makes it forget an interrupted one.
  'I32 versions': { full: 0.008, brisk: 0.003, batch: 0.13 },
  'I34 delay': { full: 0.0025, brisk: 0.003 },
  'I45 wait for members': { full: 0.002, brisk: 0.014 },
  'I45 wait for staleness': { full: 0.002, brisk: 0.014 },
  'I45 wait for a stop': { full: 0.0045, brisk: 0.014, batch: 0.001 },
  'I45 wait for a restart': { full: 0.013, brisk: 0.034 },
  'I46 relapses': { full: 0.008, brisk: 0.02 },
  'I47 wait': { full: 0.002, brisk: 0.014 },
  'I48 room': { full: 0.002 },
  'I52 repeats': { full: 0.002, brisk: 0.002 },
}

/** Applies to the other checks. A release has at most about one finding of each. */
const RARE_RATE = 0.0003
/** The rates are estimates, and the mix of scenarios varies with the size of a sweep. */
const HEADROOM = 1.25
/** The chance that a sweep of an unchanged product exceeds the limit of one check. */
const FALSE_ALARM_CHANCE = 0.0002
/** The mean of a sample exceeds the true one by this many standard errors with about that chance. */
const STANDARD_ERRORS_MAX = 3.5
/** The mean time of a recovery is an estimate too. */
const RECOVERY_HEADROOM = 1.1

export interface Judged {
  readonly check: string
  readonly runs: number
  readonly expectedRuns: number
  readonly runsMax: number
}

/** Compares every counted check with its limit for this many runs. The recipes have no rates for waits and traffic. */
export function judgeCounted(group: Group, tally: Pick<SoakTally, 'ran' | 'counted'>): Judged[] {
  const found = new Map(tally.counted().map(({ check, runs }) => [check, runs]))
  const counted = Object.entries(CHECKS).filter(([, { kind }]) => kind === 'counted')
  const judged = counted.filter(([, { measure }]) => group !== 'recipe' || measure === undefined)
  return judged.map(([check]) => {
    const expectedRuns = tally.ran * (RATES[check]?.[group] ?? RARE_RATE)
    return { check, runs: found.get(check) ?? 0, expectedRuns, runsMax: poissonLimit(HEADROOM * expectedRuns) }
  })
}

/** Compares the mean time until the nodes agree again with its limit for this many runs. */
export function judgeRecovery(
  usual: NonNullable<Target['recovery']>,
  { ran, counts }: Pick<SoakTally, 'ran' | 'counts'>,
): { readonly meanMs: number; readonly meanMsMax: number } {
  const meanMs = (counts[`${WAIT_PREFIX}all nodes agree`] ?? 0) / ran
  const meanMsMax = RECOVERY_HEADROOM * usual.meanMs + (STANDARD_ERRORS_MAX * usual.deviationMs) / Math.sqrt(ran)
  return { meanMs: Math.round(meanMs), meanMsMax: Math.round(meanMsMax) }
}

/** The smallest count that independent events with this mean exceed only with `FALSE_ALARM_CHANCE`. */
function poissonLimit(mean: number): number {
  let count = 0
  // The chance of a single count would underflow for a large mean.
  let logChance = -mean
  let chanceUpToCount = Math.exp(logChance)
  while (chanceUpToCount < 1 - FALSE_ALARM_CHANCE) {
    count++
    logChance += Math.log(mean / count)
    chanceUpToCount += Math.exp(logChance)
  }
  return count
}
