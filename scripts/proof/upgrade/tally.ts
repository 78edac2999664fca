/** The range in which a counter must lie, given the outcomes of its increments. */

import { isTransient } from './call-loops.ts'

export class Tally {
  #acknowledged = 0
  /** Increments that failed, but may have been applied. */
  #uncertain = 0

  /** Records the outcome of a call that adds 1. */
  async record<T>(increment: Promise<T>): Promise<T> {
    try {
      const result = await increment
      this.#acknowledged++
      return result
    } catch (error) {
      if (isTransient(error) && error.maybeApplied) this.#uncertain++
      throw error
    }
  }

  /** Throws if `found` lacks an acknowledged increment, or includes one twice. No call may be in flight. */
  check(what: string, found: number): void {
    const most = this.#acknowledged + this.#uncertain
    const isPossible = this.#acknowledged <= found && found <= most
    if (!isPossible) throw new Error(`${what} is ${found}, but must be from ${this.#acknowledged} to ${most}`)
  }
}
