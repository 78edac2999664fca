/**
 * A stable time is *confirmed* once a later stable time has reached the moment at which this node learned of it. By
 * then, this node has also received every write whose author had not yet seen all writes up to the first stable time.
 */
export class ConfirmedStableTime {
  /** HLC; 0 before the first one. */
  #confirmed = 0
  /** The candidate, which is confirmed when the stable time reaches `#knownAt`. */
  #next = 0
  #knownAt = 0

  /**
   * Returns the latest confirmed time. `stable` is the new candidate, at most `stableTime`. `clock` is the current HLC.
   */
  confirm(stable: number, stableTime: number, clock: number): number {
    // If the clock was reset, `#knownAt` may be far in the future, so the wait for the candidate begins again.
    this.#knownAt = Math.min(this.#knownAt, clock)
    if (stableTime >= this.#knownAt) {
      this.#confirmed = this.#next
      this.#next = stable
      this.#knownAt = clock
    }
    return this.#confirmed
  }
}
