/**
 * How thoroughly the tests run, as `TEST_DEPTH` says:
 *
 * - `quick`, the default: samples of the seeds, crash points and random inputs, without the slow tests.
 * - `ci`: all tests, with larger samples.
 * - `full`: all tests with all their seeds, crash points and inputs. `npm run soak` runs every file that imports this one.
 */

const DEPTH = process.env.TEST_DEPTH ?? 'quick'
if (!['quick', 'ci', 'full'].includes(DEPTH)) throw new Error(`TEST_DEPTH must be quick, ci or full: ${DEPTH}`)

export const RUNS_SLOW_TESTS: boolean = DEPTH !== 'quick'

/** Chooses between the sample of a quick run and the full size. CI takes their geometric mean. */
export function depth(sample: number, full: number): number {
  if (DEPTH === 'quick') return sample
  return DEPTH === 'full' ? full : Math.round(Math.sqrt(Math.max(1, sample) * full))
}
