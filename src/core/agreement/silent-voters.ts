/**
 * Tells a hanging voter from a slow one. An attempt that one voter has denied still blocks its keys at the others while it
 * waits. So only a voter that does answer, however late, is worth a longer wait.
 */

export class SilentVoters {
  /** By voter, when its latest answer arrived, monotonic ms. A new name displaces those that have lost their seats. */
  readonly #answeredMs = new Map<string, number>()
  readonly #isVoter: (name: string) => boolean

  constructor(isVoter: (name: string) => boolean) {
    this.#isVoter = isVoter
  }

  answered(voter: string, nowMs: number): void {
    if (!this.#answeredMs.has(voter)) this.#dropFormerVoters()
    this.#answeredMs.set(voter, nowMs)
  }

  /** `sinceMs` is the start of the previous attempt, because a late answer may arrive during an attempt as well as after it. */
  areSilent(voters: readonly string[], sinceMs: number): boolean {
    return voters.every((voter) => (this.#answeredMs.get(voter) ?? Number.NEGATIVE_INFINITY) < sinceMs)
  }

  #dropFormerVoters(): void {
    for (const name of this.#answeredMs.keys()) if (!this.#isVoter(name)) this.#answeredMs.delete(name)
  }
}
