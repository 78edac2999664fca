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

/**
 * Chooses between the sample of a quick run and the full size. CI takes `ci`, by default the geometric mean of the two.
 * Set `ci` when you lower a sample, so that CI does not check less.
 */
export function depth(sample: number, full: number, { ci }: { readonly ci?: number } = {}): number {
  if (DEPTH === 'quick') return sample
  if (DEPTH === 'full') return full
  return ci ?? Math.round(Math.sqrt(Math.max(1, sample) * full))
}
