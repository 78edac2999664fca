/**
 * How long a test waits for something that must happen, ms. The limit only turns a hang into a failure with a location,
 * so it is far above the pauses of a busy machine, and below the timeout of a test.
 */
export const PATIENCE_MS = 120_000
