/**
 * The core gets its random numbers from an injected function, so that a simulation can be replayed from its seed. A
 * real node passes the system's generator.
 */

/** A number in [0, 1). */
export type Rng = () => number

/** 52 random bits as text. */
export function drawId(rng: Rng): string {
  return Math.floor(rng() * 2 ** 52).toString(36)
}
