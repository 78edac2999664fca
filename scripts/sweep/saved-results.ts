/**
 * Saves the reports of the seeds that have passed, one file each, so that an interrupted sweep can resume. A seed that
 * has failed is not saved, and runs again.
 */

import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { SeedReport } from '../../sim/soak/soak.ts'
import type { Target } from './targets.ts'
import { wrongKeys } from './verdict.ts'

export class SavedResults {
  /** The number of reports that `find` has returned. */
  found = 0
  readonly #folder: string

  constructor(root: string, { scenario = 'random', shortMemory }: Target) {
    this.#folder = join(root, shortMemory ? `${scenario}-short-memory` : scenario)
    mkdirSync(this.#folder, { recursive: true })
  }

  find(seed: number): SeedReport | undefined {
    const path = this.#pathOf(seed)
    if (!existsSync(path)) return undefined
    this.found++
    return JSON.parse(readFileSync(path, 'utf8'))
  }

  save(report: SeedReport): void {
    const path = this.#pathOf(report.seed)
    const hasPassed = report.violation === undefined && wrongKeys(report).length === 0
    if (!hasPassed || existsSync(path)) return
    // An interruption must not leave a partial report behind.
    writeFileSync(`${path}.new`, JSON.stringify(report))
    renameSync(`${path}.new`, path)
  }

  #pathOf(seed: number): string {
    return join(this.#folder, `${seed}.json`)
  }
}
