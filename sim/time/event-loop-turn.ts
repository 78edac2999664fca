/**
 * Yields to the real event loop. This lets a user's program run between two simulated events, while virtual time stands
 * still, and lets a soak test handle signals between two seeds.
 */

import { setImmediate } from '../../src/platform/real-timers.ts'

/** Resolves when no microtask is left. */
export function outsideTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve))
}
