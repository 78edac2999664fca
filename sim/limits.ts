/**
 * The size limits of a run, shared by plans, programs and the command line. Any plan within these limits runs, but a
 * large plan may run slowly.
 */

export const NODES_MAX = 500
export const CLIENTS_MAX = 1_000
export const STEPS_MAX = 1_000_000
/** Client operations per simulated second. */
export const OPS_MAX = 10_000
/** Three days, so that a nightly job runs more than once. */
export const SECONDS_MAX = 259_200
export const LENGTH_MS_MAX: number = SECONDS_MAX * 1_000
