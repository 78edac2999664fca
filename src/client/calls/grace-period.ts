/** The time for which a closing store still serves calls, so that running work can finish. */

export interface GracePeriod {
  readonly ended: Promise<void>
  /** Whether calls must fail already, although `ended` may not have resolved yet. */
  isOver(): boolean
}
