/**
 * Detects bursts of writes, during which the store does not update its sketch. If the sketch lacks too many updates, the
 * burst counts as over.
 */

/** A burst has more changes than this between two ticks. */
const BURST_CHANGES = 1_000
/** The number of updates that the sketch may lack. Applying this many delays a reconciliation by about 1 s. */
const WAITING_UPDATES_MAX = 1_048_576

export class WriteBurst {
  isOn = false
  #changesBefore = 0

  /** Call it once a tick. `changes`: all changes of the store so far. `waiting`: updates that the sketch lacks. */
  tick(changes: number, waiting: number): void {
    this.isOn = changes - this.#changesBefore > BURST_CHANGES && waiting < WAITING_UPDATES_MAX
    this.#changesBefore = changes
  }
}
