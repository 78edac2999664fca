/** Runs disk operations sequentially, and stops at the first error. */

import type { Disk, DiskFile, Done } from '../core/ports.ts'

export function forEachSequentially<T>(items: readonly T[], step: (item: T, next: Done) => void, done: Done): void {
  const from = (at: number): void => {
    const item = items[at]
    if (item === undefined) done(undefined)
    else step(item, (error) => (error === undefined ? from(at + 1) : done(error)))
  }
  from(0)
}

/** Opens a file for `use`, and closes it when `use` calls `leave`. `done` gets the first error of these three steps. */
export function withFile(disk: Disk, name: string, create: boolean, done: Done, use: FileUse): void {
  disk.open(name, create, (error, file) => {
    if (error !== undefined || file === undefined) return done(error)
    use(file, (failed) => file.close((closeError) => done(failed ?? closeError)))
  })
}

type FileUse = (file: DiskFile, leave: Done) => void
