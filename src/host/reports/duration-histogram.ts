/**
 * A histogram of durations with fixed buckets, for metrics. `observe` is on the write path, so it only updates typed
 * arrays and allocates nothing. Rates and quantiles are computed from the difference between two readings.
 */

/** The upper bounds of the buckets. A final bucket counts all longer durations. */
const BOUNDS_MS: readonly number[] = [0.1, 0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000, 10_000]

/** A reading. Durations are in seconds. */
export interface DurationCounts {
  /** Each bucket includes the ones before it. The last bound is infinite. */
  readonly buckets: readonly { readonly upTo: number; readonly count: number }[]
  readonly count: number
  readonly sum: number
}

export class DurationHistogram {
  readonly #counts = new Float64Array(BOUNDS_MS.length + 1)
  readonly #sumMs = new Float64Array(1)

  observe(ms: number): void {
    let bucket = 0
    while (ms > (BOUNDS_MS[bucket] ?? Number.POSITIVE_INFINITY)) bucket++
    this.#counts[bucket] = (this.#counts[bucket] ?? 0) + 1
    this.#sumMs[0] = (this.#sumMs[0] ?? 0) + ms
  }

  read(): DurationCounts {
    let count = 0
    const buckets = Array.from(this.#counts, (own, bucket) => {
      count += own
      return { upTo: (BOUNDS_MS[bucket] ?? Number.POSITIVE_INFINITY) / 1_000, count }
    })
    return { buckets, count, sum: (this.#sumMs[0] ?? 0) / 1_000 }
  }
}
