/** Collects the process warnings of a call, including those that an earlier test has already caused. */

import { vi } from 'vitest'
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
