/** Ids differ between runs of a program, whichever sources of randomness it has replaced. */

import { afterEach, expect, it, vi } from 'vitest'
import type { Rng } from '../../src/core/model/rng.ts'

const COMPILED = new URL('../../dist/src/client/universal-rng.js', import.meta.url)
const builtinCrypto = process.getBuiltinModule('crypto')
let loadCount = 0

/** Each makes one source repeat in every run. */
const STUBS = {
  'Math.random': () => vi.spyOn(Math, 'random').mockReturnValue(0.5),
  crypto: () => vi.stubGlobal('crypto', { getRandomValues: (array: Uint32Array) => array }),
  'the module crypto': () => vi.spyOn(builtinCrypto, 'randomFillSync').mockImplementation((array) => array),
  'the time': () => {
    vi.spyOn(Date, 'now').mockReturnValue(1_800_000_000_000)
    vi.spyOn(performance, 'now').mockReturnValue(0)
  },
}

function stubAllExcept(spared?: string): void {
  for (const [name, stub] of Object.entries(STUBS)) if (name !== spared) stub()
}

/** Loads the module anew, as another run of the program does. */
async function load(): Promise<Rng> {
  loadCount++
  return (await import(`${COMPILED}?run=${loadCount}`)).universalRng
}

function restore(): void {
  vi.restoreAllMocks()
  vi.unstubAllGlobals()
}

afterEach(restore)

it('repeats in another run only if every source does', async () => {
  stubAllExcept()
  const [first, second] = [await load(), await load()]
  expect(first()).toBe(second())
})

it.each(['Math.random', 'crypto', 'the module crypto'])('differs between runs if only %s works', async (spared) => {
  stubAllExcept(spared)
  const [first, second] = [await load(), await load()]
  expect(first()).not.toBe(second())
})

it('differs between runs that replace every source after their imports', async () => {
  const [first, second] = [await load(), await load()]
  stubAllExcept()
  expect(first()).not.toBe(second())
})

it('never repeats within a run in which no source works', async () => {
  stubAllExcept()
  const numbers = Array.from({ length: 200 }, await load())
  expect(new Set(numbers).size).toBe(numbers.length)
  expect(numbers.filter((number) => !(number >= 0 && number < 1))).toEqual([])
})

it.each([undefined, { getRandomValues: () => expect.unreachable() }])('works if crypto is %o', async (broken) => {
  const rng = await load()
  vi.stubGlobal('crypto', broken)
  expect(rng()).not.toBe(rng())
})

it('gives Yjs providers different authors although crypto is a stub', async () => {
  const { PieceKeys } = await import('../../src/adapters/yjs/piece-keys.ts')
  stubAllExcept()
  expect(new PieceKeys().author).not.toBe(new PieceKeys().author)
})
