/**
 * How thoroughly the tests run, as `TEST_DEPTH` says:
 *
 * - `quick`, the default: samples of the seeds, crash points and random inputs.
 * - `full`: all of them, as before a release.
 */

const DEPTH = process.env.TEST_DEPTH ?? 'quick'
if (DEPTH !== 'quick' && DEPTH !== 'full') throw new Error(`TEST_DEPTH must be quick or full: ${DEPTH}`)

export const IS_FULL_DEPTH: boolean = DEPTH === 'full'

/** Returns the sample size for the current `TEST_DEPTH`. */
export function depth(sample: number, full: number): number {
  return IS_FULL_DEPTH ? full : sample
}

/** Ends a test that hangs. */
export const TEST_TIMEOUT_MS: number = depth(180_000, 1_800_000)
