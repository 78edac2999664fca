/** The forms in which a program may pass options. The types of the options stay narrow, for the code that reads them. */

import type { TemporalDuration } from './durations.ts'

/**
 * The options `O` as calls accept them: each duration may also be a `Temporal.Duration`, and each bound of a range may be
 * `null`, which means no bound. Where whole milliseconds are needed, a fraction is rounded up.
 */
export type Flexible<O> = {
  [K in keyof O]: K extends 'timeout' | 'ttl' | 'maxStaleness' | 'touchAfter' | `heartbeat${string}` | `${string}Ms`
    ? O[K] | TemporalDuration
    : K extends 'gt' | 'gte' | 'lt' | 'lte'
      ? O[K] | null
      : O[K]
}
