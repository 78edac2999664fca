/**
 * The core gets its random numbers from a function, so that a run can be replayed from a seed. A real node passes a
 * generator of the system.
 */

/** A number in [0, 1). */
export type Rng = () => number

/** 52 random bits as text. */
export function drawId(rng: Rng): string {
  return Math.floor(rng() * 2 ** 52).toString(36)
}
