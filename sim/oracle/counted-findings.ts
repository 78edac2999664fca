/** Receives the findings of counted checks, which do not end a run, and the measures of its idle traffic. */

import type { Noticed } from '../history/checks.ts'
import { type Invariant, Violation } from '../history/violation.ts'

export class CountedFindings {
  /** Receives the first finding of each check. It may throw the violation to end the run. */
  listener: ((violation: Violation, check: string) => void) | undefined
  readonly measures: Record<string, number> = {}
  readonly #found = new Set<Noticed>()

  add(checker: Invariant, check: Noticed, finding: string): void {
    if (this.#found.has(check)) return
    this.#found.add(check)
    this.listener?.(new Violation(checker, finding), check)
  }
}
