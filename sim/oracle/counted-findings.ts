/** Receives the findings of counted checks, which do not end a run, and the measures of its idle traffic. */

import type { CountedFinding, Noticed } from '../history/checks.ts'
import { type Invariant, Violation } from '../history/violation.ts'

export class CountedFindings {
  /** Receives the first finding of each check. It may throw the violation to end the run. */
  listener: ((violation: Violation, check: string) => void) | undefined
  readonly measures: Record<string, number> = {}
  /** The first finding of each check. */
  readonly findings: CountedFinding[] = []

  add(checker: Invariant, check: Noticed, finding: string): void {
    if (this.findings.some((one) => one.check === check)) return
    this.findings.push({ check, finding })
    this.listener?.(new Violation(checker, finding), check)
  }
}
