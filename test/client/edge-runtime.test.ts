/** The client does not use `process` in the Edge runtime of Next.js, where its functions throw. */

import { beforeEach, expect, it, vi } from 'vitest'
import { fitKey } from '../../src/adapters/key-digest.ts'
import { inCallerContext } from '../../src/client/calls/caller-context.ts'
import { warn } from '../../src/client/calls/warnings.ts'
import { atEnd } from '../support/cleanup.ts'

beforeEach(() => {
  vi.stubGlobal('EdgeRuntime', 'edge-runtime')
  for (const name of ['emitWarning', 'getBuiltinModule'] as const) {
    const refusing = vi.spyOn(process, name).mockImplementation(() => expect.unreachable(`${name} is not supported`))
    atEnd(() => refusing.mockRestore())
  }
  atEnd(() => vi.unstubAllGlobals())
})

it('warns on the console', () => {
  const printed = vi.spyOn(console, 'warn').mockImplementation(() => {})
  atEnd(() => printed.mockRestore())
  warn('a slip')
  expect(printed.mock.calls).toEqual([['hearsay: a slip']])
})

it('runs a callback without a context if there is no AsyncLocalStorage', () => {
  expect(inCallerContext(() => 'done')()).toBe('done')
})

it('leaves an invalid key of an adapter to the store, as in a browser', () => {
  expect(fitKey({ counter: () => expect.unreachable() }, '')).toBe('')
})
