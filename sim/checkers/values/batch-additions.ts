/**
 * I53: an increment in a batch counts exactly once, and only together with its batch. Each sale of the scenario `sales`
 * stores an amount under a new key and subtracts it from the stock, so the values of every read must add up to 0.
 */

import type { Checker } from '../../oracle/checker.ts'
import { SceneChecker } from '../../oracle/scene-checker.ts'

export class BatchAdditions extends SceneChecker implements Checker {
  readonly id = 'I53'
  readonly rule = 'an increment in a batch counts exactly once, and only together with its batch'
  /** An error in a listener would not end the run, so the next sample reports it. */
  #finding: string | undefined

  salesRead(reader: string, values: readonly string[]): void {
    const sum = values.reduce((total, value) => total + Number(value), 0)
    if (sum !== 0) this.#finding ??= `${reader} shows sales and a stock that add up to ${sum} instead of 0`
  }

  sample(): void {
    if (this.#finding !== undefined) throw this.broken(this.#finding)
  }
}
