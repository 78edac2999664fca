/** The cases that one thread of the log fuzzer runs: counts their outcomes, and keeps the first failures. */

import { Counts } from '../chaos/counts.ts'
import { stackOf } from '../support/part.ts'

/** Number of failures that are printed; further ones are only counted. */
export const TOLD_MAX = 20

export interface PartOptions {
  readonly part: 'flips' | 'cuts' | 'mutations'
  readonly seed: number
  /** Flips and cuts: approximate size of a folder, half in the checkpoint and half in the segments. */
  readonly bytes: number
  /** Flips and cuts open the whole folder only for every n-th case. */
  readonly every: number
  /** Number of the first case, from 0, and the number of cases from there on. */
  readonly from: number
  readonly count: number
  /** This thread runs share `job` of `jobs`. */
  readonly job: number
  readonly jobs: number
}

export class Tally {
  cases = 0
  readonly counts: Counts = new Counts()
  failures = 0
  /** Each with the command that reproduces it. */
  readonly told: string[] = []
  readonly options: PartOptions
  readonly #onCase: ((number: number) => void) | undefined

  /** `onCase`: called before each case. */
  constructor(options: PartOptions, onCase?: (number: number) => void) {
    this.options = options
    this.#onCase = onCase
  }

  /** Whether the case belongs to this thread, and is one of its `every`-th. */
  has(number: number, every = 1): boolean {
    const { from, count, job, jobs } = this.options
    const isOwn = number >= from && number < from + count && number % jobs === job
    return isOwn && Math.floor((number - from) / jobs) % every === 0
  }

  /** Runs one case, and counts the outcome that it returns. */
  try(number: number, run: () => string, remark = ''): void {
    this.#onCase?.(number)
    this.cases++
    try {
      this.counts.add(run())
    } catch (error) {
      this.fail(number, error, remark)
    }
  }

  fail(number: number, error: unknown, remark = ''): void {
    if (this.failures++ >= TOLD_MAX) return
    const { part, seed, bytes } = this.options
    const flags = `--seed ${seed}${part === 'mutations' ? '' : ` --bytes ${bytes} --every 1`} --from ${number} --count 1`
    this.told.push(`${stackOf(error)}\n  again: npm run fuzz -- log ${part} ${flags}${remark && `\n  (${remark})`}`)
  }
}
