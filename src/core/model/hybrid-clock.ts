/**
 * The hybrid logical clock (Kulkarni et al., 2014) in one safe integer: milliseconds since 2020-01-01 × 4096 + counter.
 * It never runs backwards, and advances to every timestamp that the node receives. It ignores timestamps more than
 * `maxSkewMs` ahead of the machine's clock, so one broken clock cannot move the clocks of other nodes. The counter
 * overflows into the next millisecond. Times fit in 53 bits until 2089.
 */

/** Milliseconds between the Unix epoch and 2020-01-01T00:00:00Z. */
export const HLC_EPOCH_MS = 1_577_836_800_000
export const HLC_PER_MS = 4096
/** The greatest valid time. */
export const HLC_MAX: number = Number.MAX_SAFE_INTEGER
/** Clocks that differ by no more than this agree. It covers the age of the heartbeat in a hello. */
export const CLOCK_TOLERANCE_MS = 2_000

/** The first HLC of a Unix millisecond. Times before 2020 count as 2020. */
export function hlcFromUnixMs(unixMs: number): number {
  return Math.max(0, Math.floor(unixMs) - HLC_EPOCH_MS) * HLC_PER_MS
}

/** Whether a time is too early for an HLC to represent, which means that the machine's clock is wrong. */
export function isBeforeEpoch(unixMs: number): boolean {
  return unixMs < HLC_EPOCH_MS
}

/** The Unix millisecond of an HLC. */
export function unixMsFromHlc(time: number): number {
  return Math.floor(time / HLC_PER_MS) + HLC_EPOCH_MS
}

export class HybridClock {
  readonly #maxSkew: number
  #last = 0

  /** `maxSkewMs`: how far a peer's timestamp may pull this clock ahead of the machine's. */
  constructor(maxSkewMs: number) {
    this.#maxSkew = maxSkewMs * HLC_PER_MS
  }

  /** The greatest time issued or observed. */
  get last(): number {
    return this.#last
  }

  /** Issues a timestamp that is greater than all previous ones. */
  stamp(wallMs: number): number {
    this.#last = Math.max(this.#last + 1, hlcFromUnixMs(wallMs))
    return this.#last
  }

  /** The current time. All later timestamps are greater. */
  now(wallMs: number): number {
    this.#last = Math.max(this.#last, hlcFromUnixMs(wallMs))
    return this.#last
  }

  /** Advances to a timestamp from another node, unless it exceeds the skew limit. */
  observe(time: number, wallMs: number, limit: number = this.limit(wallMs)): void {
    if (time > this.#last && time <= limit) this.#last = time
  }

  /** Sets the clock when it is known to be wrong, even if it has already issued or observed later times. */
  reset(to: number): void {
    this.#last = to
  }

  /** The greatest time that any clock within the skew limit may show, if the machine's clock is right. */
  limit(wallMs: number): number {
    return hlcFromUnixMs(wallMs) + this.#maxSkew
  }

  /** The greatest time accepted from a client, which may advance this clock at most `aheadMsMax` past the machine's. */
  limitFor(aheadMsMax: number | undefined, wallMs: number): number {
    const limit = this.limit(wallMs)
    return aheadMsMax === undefined ? limit : Math.min(limit, Math.max(this.#last, hlcFromUnixMs(wallMs + aheadMsMax)))
  }
}
