/**
 * How thoroughly the tests run, as `TEST_DEPTH` says:
 *
 * - `quick`, the default: samples of the seeds, crash points and random inputs.
 * - `ci`: larger samples.
 * - `full`: all seeds, crash points and inputs.
 */

const DEPTH = process.env.TEST_DEPTH ?? 'quick'
if (!['quick', 'ci', 'full'].includes(DEPTH)) throw new Error(`TEST_DEPTH must be quick, ci or full: ${DEPTH}`)

/**
 * Returns the sample size for the current `TEST_DEPTH`. `ci` defaults to the geometric mean of the other two sizes, so
 * set it when you lower `sample`, or CI will check less.
 */
export function depth(sample: number, full: number, { ci }: { readonly ci?: number } = {}): number {
  if (DEPTH === 'quick') return sample
  if (DEPTH === 'full') return full
  return ci ?? Math.round(Math.sqrt(Math.max(1, sample) * full))
}

/** Ends a test that hangs. The samples of `full` are about ten times as large as those of `ci`. */
export const TEST_TIMEOUT_MS: number = DEPTH === 'full' ? 1_800_000 : 180_000
