/**
 * A result of `hearsay doctor` and of the dashboard: its verdict, the fact and the advice. A check that finds no problem
 * also returns a finding, so that the user knows that it ran.
 */

export type Verdict = 'ok' | 'warn' | 'fail'

export interface Finding {
  readonly check:
    | 'version'
    | 'reach'
    | 'members'
    | 'seeds'
    | 'voters'
    | 'access'
    | 'tls'
    | 'clock'
    | 'staleness'
    | 'disk'
    | 'memory'
    | 'history'
    | 'port'
    | 'folder'
    | 'files'
  readonly verdict: Verdict
  readonly what: string
  /** Missing if there is nothing to do. */
  readonly advice?: string | undefined
}

type Find = (verdict: Verdict, what: string, advice?: string) => Finding

/** Returns a function that makes the findings of one check. */
export function findingsOf(check: Finding['check']): Find {
  return (verdict, what, advice) => ({ check, verdict, what, advice })
}

/** Returns the worst verdict. */
export function verdictOf(findings: readonly Finding[]): Verdict {
  const has = (verdict: Verdict): boolean => findings.some((finding) => finding.verdict === verdict)
  return has('fail') ? 'fail' : has('warn') ? 'warn' : 'ok'
}
