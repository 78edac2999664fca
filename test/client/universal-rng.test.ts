/** Ids are unique whatever a program has done to its random numbers, or else no client is created. */

import { afterEach, expect, it, vi } from 'vitest'
import { partsOf } from '../../src/client/client-parts.ts'
import { connect as connectInBrowser } from '../../src/client/index.browser.ts'
import { connect } from '../../src/client/index.ts'
import { universalRng } from '../../src/client/universal-rng.ts'
import { createNode } from '../../src/index.ts'

const STUB = { getRandomValues: (array: Uint32Array) => array }

afterEach(() => {
  vi.restoreAllMocks()
  vi.unstubAllGlobals()
})

it('draws different numbers although Math.random is constant', () => {
  vi.spyOn(Math, 'random').mockReturnValue(0.5)
  expect(new Set(Array.from({ length: 200 }, universalRng)).size).toBe(200)
})

it('stays below 1', () => {
  vi.stubGlobal('crypto', { getRandomValues: (array: Uint32Array) => array.fill(0xffff_ffff) })
  expect(universalRng()).toBe(1 - 2 ** -53)
})

it('refuses to create a client in a browser whose crypto fills nothing', async () => {
  await using node = await createNode({ listen: '127.0.0.1:0', logLevel: 'silent' })
  vi.stubGlobal('crypto', STUB)
  expect(() => connectInBrowser(node.url)).toThrow('crypto.getRandomValues returns only zeros')
})

it.each([{}, { secret: 's'.repeat(32) }])('needs no global crypto in Node.js, with the options %o', async (options) => {
  await using node = await createNode({ listen: '127.0.0.1:0', logLevel: 'silent', ...options })
  vi.stubGlobal('crypto', STUB)
  await using client = connect(node.url, options)
  expect(partsOf(client).rng()).not.toBe(partsOf(client).rng())
})
