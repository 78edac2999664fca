/** The engine's figures count each chunk of a store once, whatever kind of buffer it is. */

import { expect, it, vi } from 'vitest'
import { type EngineMemory, engineMemory } from '../../src/platform/engine-memory.ts'
import { allocateSystemChunk, livePageBytes } from '../../src/platform/system-pages.ts'

const MIB = 2 ** 20
const engine = engineMemory() as EngineMemory
const collect = () => new Promise<void>((resolve) => engine.collect(resolve))

it.each([
  ['WebAssembly memory', 16],
  ['an ordinary buffer', 32],
])('counts a chunk of %s once, until it is collected', async (_, chunkMiB) => {
  const storeBytes = 2 * chunkMiB * MIB
  await collect()
  const formerBytes = engine.usage(storeBytes).bufferBytes
  const grownMiB = () => (engine.usage(storeBytes).bufferBytes - formerBytes) / MIB
  const chunks = [allocateSystemChunk(chunkMiB * MIB)]
  await collect()
  expect(grownMiB()).toBeCloseTo(chunkMiB, -1)
  chunks.pop()
  await vi.waitFor(async () => {
    await collect()
    expect(livePageBytes()).toBe(0)
    expect(grownMiB()).toBeCloseTo(0, -1)
  })
})

it('offers no figures under Bun', ({ onTestFinished }) => {
  Object.assign(process.versions, { bun: '1.5.0' })
  onTestFinished(() => void Reflect.deleteProperty(process.versions, 'bun'))
  expect(engineMemory()).toBeUndefined()
})
