/**
 * Cleans up a test's nodes, processes and folders in reverse order. Vitest cannot tell which of several concurrent
 * tests created a resource, so within `describeTogether` the cleanup runs at the end of the suite.
 */

import { mkdtempSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeAll, describe, onTestFinished } from 'vitest'

let ofSuite: (() => unknown)[] | undefined

export function atEnd(cleanup: () => unknown): void {
  if (ofSuite === undefined) onTestFinished(async () => void (await cleanup()))
  else ofSuite.unshift(cleanup)
}

/** Runs tests concurrently, which suits those that mostly wait. They must use `atEnd` instead of `onTestFinished`. */
export function describeTogether(name: string, tests: () => void): void {
  describe(name, () => {
    beforeAll(() => {
      const cleanups: (() => unknown)[] = []
      ofSuite = cleanups
      return async () => {
        ofSuite = undefined
        for (const cleanup of cleanups) await cleanup()
      }
    })
    describe.concurrent('at the same time', tests)
  })
}

export function scratchFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-test-'))
  atEnd(() => rm(folder, { recursive: true, force: true, maxRetries: 5 }))
  return folder
}
