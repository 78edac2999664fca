/**
 * Saves the reports of the seeds that have passed, one file each, so that an interrupted sweep can resume. A seed that
 * has failed is not saved, and runs again. Each file names its build, since a sweep may also resume after a fix.
 */

import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { SeedReport } from '../../sim/soak/soak.ts'
import type { Target } from './targets.ts'
import { wrongKeys } from './verdict.ts'

/** A hash of the compiled code of the product and the simulator. */
export function currentBuild(): string {
  const hash = createHash('sha256')
  for (const part of ['src', 'sim']) {
    const folder = join(import.meta.dirname, `../../${part}`)
    const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('.js'))
    for (const file of files.sort()) hash.update(readFileSync(join(folder, file)))
  }
  return hash.digest('hex')
}

export class SavedResults {
  /** The number of reports that `find` has returned, and how many of them come from another build. */
  found = 0
  foundOfOtherBuilds = 0
  readonly #build: string
  readonly #folder: string

  constructor(root: string, { scenario = 'random', shortMemory }: Target, build: string) {
    this.#build = build
    this.#folder = join(root, shortMemory ? `${scenario}-short-memory` : scenario)
    mkdirSync(this.#folder, { recursive: true })
  }

  find(seed: number): SeedReport | undefined {
    const path = this.#pathOf(seed)
    if (!existsSync(path)) return undefined
    const { build, ...report }: SeedReport & { readonly build: string } = JSON.parse(readFileSync(path, 'utf8'))
    this.found++
    if (build !== this.#build) this.foundOfOtherBuilds++
    return report
  }

  save(report: SeedReport): void {
    const path = this.#pathOf(report.seed)
    const hasPassed = report.violation === undefined && wrongKeys(report).length === 0
    if (!hasPassed || existsSync(path)) return
    // An interruption must not leave a partial report behind.
    writeFileSync(`${path}.new`, JSON.stringify({ ...report, build: this.#build }))
    renameSync(`${path}.new`, path)
  }

  #pathOf(seed: number): string {
    return join(this.#folder, `${seed}.json`)
  }
}
