/**
 * Network disturbances, and their combined effect on a path. Any one cut or hold blocks the path, probabilities combine
 * independently, delays add up, and the lowest bandwidth applies. The order of the disturbances does not matter.
 */

import type { DialCause } from '../../src/core/ports.ts'

/** How a dial ends. As with a real transport, only error codes and statuses give a `failure`. */
export interface Refusal {
  readonly reason: string
  readonly failure?: DialCause
}

export interface Disturbance {
  /** Whether it affects frames from one machine to another. Evaluated only once for each pair. */
  between(from: string, to: string): boolean
  /** All frames are lost silently, including those on their way when the cut begins. */
  readonly cut?: boolean
  /** Both sides immediately refuse new links in this way. Without it, dials across a cut time out. */
  readonly refusal?: Refusal | undefined
  /** Frames are buffered at their destination, and delivered together when the last hold ends. */
  readonly hold?: boolean
  /** Probabilities per frame, 0 to 1. `loss`: it never arrives. `duplicate`: it arrives again within 500 ms. */
  readonly loss?: number
  readonly duplicate?: number
  /**
   * `replay`: the frame arrives again up to 20 s later, if the connection still exists. `reorder`: it is up to 200 ms
   * late, so later frames overtake it.
   */
  readonly replay?: number
  readonly reorder?: number
  /** The frame arrives with bytes that no decoder accepts. */
  readonly corrupt?: number
  /** Mean of an exponentially distributed additional delay, ms; see `EXTRA_DELAY_MS_MAX`. */
  readonly exponentialMs?: number
  /** Additional delay of every frame, ms. */
  readonly slowerMs?: number
  /** Additional duration of every dial, during which it makes progress, ms. */
  readonly dialMs?: number
  /** The bandwidth of each connection in one direction, above 0. Other frames wait in the sender's queue. */
  readonly bytesPerSecond?: number
}

/**
 * The combined effect of all disturbances on one path. Without a `refusal`, links are accepted, and an
 * infinite `bytesPerSecond` means unlimited bandwidth.
 */
export interface Conditions extends Required<Omit<Disturbance, 'between' | 'cut' | 'hold'>> {
  readonly isCut: boolean
  readonly isHeld: boolean
}

/** The conditions without any disturbance. The fast path recognizes this object by identity. */
export const CALM: Conditions = {
  isCut: false,
  refusal: undefined,
  isHeld: false,
  loss: 0,
  duplicate: 0,
  replay: 0,
  reorder: 0,
  corrupt: 0,
  exponentialMs: 0,
  slowerMs: 0,
  dialMs: 0,
  bytesPerSecond: Number.POSITIVE_INFINITY,
}

/** The upper limit of the exponential delay of a frame, ms. */
export const EXTRA_DELAY_MS_MAX = 10_000

export function conditionsOf(disturbances: readonly Disturbance[]): Conditions {
  return disturbances.length === 0 ? CALM : disturbances.reduce(disturbed, CALM)
}

/**
 * Creates all conditions other than `CALM`, so that they share one object shape. They are read for every frame, and V8
 * would recompile that code for each different order of fields.
 */
export function disturbed(conditions: Conditions, disturbance: Omit<Disturbance, 'between'>): Conditions {
  return {
    isCut: conditions.isCut || disturbance.cut === true,
    refusal: conditions.refusal ?? disturbance.refusal,
    isHeld: conditions.isHeld || disturbance.hold === true,
    loss: either(conditions.loss, disturbance.loss),
    duplicate: either(conditions.duplicate, disturbance.duplicate),
    replay: either(conditions.replay, disturbance.replay),
    reorder: either(conditions.reorder, disturbance.reorder),
    corrupt: either(conditions.corrupt, disturbance.corrupt),
    exponentialMs: conditions.exponentialMs + (disturbance.exponentialMs ?? 0),
    slowerMs: conditions.slowerMs + (disturbance.slowerMs ?? 0),
    dialMs: conditions.dialMs + (disturbance.dialMs ?? 0),
    bytesPerSecond: Math.min(conditions.bytesPerSecond, disturbance.bytesPerSecond ?? Number.POSITIVE_INFINITY),
  }
}

/** The probability that at least one of two independent events happens. */
function either(a: number, b = 0): number {
  return 1 - (1 - a) * (1 - b)
}
