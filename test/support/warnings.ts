/** Collects the process warnings of a call, including those that an earlier test has already caused. */

import { beforeEach, vi } from 'vitest'
import { forgetWarnings } from '../../src/client/calls/warnings.ts'

export async function warningsOf(call: () => unknown): Promise<string[]> {
  forgetWarnings()
  const emit = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  try {
    await call()
    return emit.mock.calls.map(([text]) => String(text))
  } finally {
    emit.mockRestore()
  }
}

/** For a file whose tests cause warnings on purpose, without checking them. */
export function hideWarnings(): void {
  beforeEach(() => {
    const emit = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    return () => emit.mockRestore()
  })
}
