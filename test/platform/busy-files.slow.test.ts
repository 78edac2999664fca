/** On Windows a file operation outlasts another program that has the file open for a moment. Other errors pass at once. */

import { describe, expect, it, onTestFinished } from 'vitest'
import type { SystemError } from '../../src/core/ports.ts'
import { retryWhileBusy, retryWhileBusySync } from '../../src/platform/busy-files.ts'

function pretend(platform: NodeJS.Platform): void {
  const real = process.platform
  Object.defineProperty(process, 'platform', { value: platform })
  onTestFinished(() => void Object.defineProperty(process, 'platform', { value: real }))
}

type Attempt = () => SystemError | undefined

/** Each resolves with the error that the caller gets. */
const FORMS: Readonly<Record<string, (attempt: Attempt) => Promise<unknown>>> = {
  callback: (attempt) =>
    new Promise((resolve) =>
      retryWhileBusy(
        (done) => done(attempt() ?? null),
        (error) => resolve(error ?? undefined),
      ),
    ),
  sync: async (attempt) => {
    try {
      return retryWhileBusySync(() => {
        const error = attempt()
        if (error !== undefined) throw error
      })
    } catch (error) {
      return error
    }
  },
}

describe.each(Object.entries(FORMS))('the %s form', (_, retry) => {
  it.each([
    ['succeeds once the file is free', 'win32', ['EPERM', 'EBUSY', 'EACCES'], undefined],
    ['does not retry another error', 'win32', ['ENOSPC'], 'ENOSPC'],
    ['does not retry on other systems', 'linux', ['EPERM'], 'EPERM'],
    ['gives up on a file that stays busy', 'win32', Array<string>(100).fill('EBUSY'), 'EBUSY'],
  ] as const)('%s', async (_, platform, codes, expected) => {
    pretend(platform)
    const errors = codes.map((code) => Object.assign(new Error(code), { code }))
    const error = await retry(() => errors.shift())
    expect((error as SystemError | undefined)?.code).toBe(expected)
  })
})
