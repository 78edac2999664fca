/**
 * Ends the nodes, programs and folders of a test, the latest first. Vitest cannot tell which of several concurrent tests
 * has started one, so those of `describeTogether` end with their suite.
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

/** For tests that mostly wait: they run at the same time. They use `atEnd`, and never `onTestFinished`. */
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
