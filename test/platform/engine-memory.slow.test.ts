/** The engine's figures count each chunk of a store once, whatever kind of buffer it is. */

import { execFileSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { engineMemory } from '../../src/platform/engine-memory.ts'

const BUILD = new URL('../../dist/src/', import.meta.url)

/**
 * How many MiB the buffers have grown while a chunk is in use, and after its collection. The figures cover the whole
 * process, so they are measured in a new one, where no other test releases memory meanwhile.
 */
function growthByChunk(chunkMiB: number): { inUse: number; collected: number } {
  const program = `
    import { setImmediate } from 'node:timers/promises'
    import { engineMemory } from '${BUILD}platform/engine-memory.js'
    import { allocateSystemChunk, livePageBytes } from '${BUILD}platform/system-pages.js'
    const chunkBytes = ${chunkMiB} * 2 ** 20
    const engine = engineMemory()
    async function buffersMiB() {
      await setImmediate()
      await new Promise((resolve) => engine.collect(resolve))
      return engine.usage(2 * chunkBytes).bufferBytes / 2 ** 20
    }
    const formerMiB = await buffersMiB()
    const chunks = [allocateSystemChunk(chunkBytes)]
    const inUse = (await buffersMiB()) - formerMiB
    chunks.pop()
    while (livePageBytes() > 0) await buffersMiB()
    console.log(JSON.stringify({ inUse, collected: (await buffersMiB()) - formerMiB }))`
  const args = ['--input-type=module', '--eval', program]
  return JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8', timeout: 60_000 }))
}

it.each([
  ['WebAssembly memory', 16],
  ['an ordinary buffer', 32],
])('counts a chunk of %s once, until it is collected', (_, chunkMiB) => {
  const { inUse, collected } = growthByChunk(chunkMiB)
  expect(inUse).toBeCloseTo(chunkMiB, -1)
  expect(collected).toBeCloseTo(0, -1)
})

it('waits for a full collection of a large heap, however many minor ones come first', () => {
  const program = `
    import { setTimeout } from 'node:timers/promises'
    import { engineMemory } from '${BUILD}platform/engine-memory.js'
    globalThis.kept = Array.from({ length: 140 }, () => new Array(2 ** 17).fill(0))
    gc()
    // Without its ballast, the request starts no collection.
    WebAssembly.Memory = class { buffer = {} }
    engineMemory().collect(() => console.log('done'))
    for (const type of ['minor', 'minor', 'minor', 'major']) {
      await setTimeout(10)
      console.log(type)
      gc({ type })
    }
    await setTimeout(10)`
  const args = ['--expose-gc', '--no-incremental-marking', '--input-type=module', '--eval', program]
  const output = execFileSync(process.execPath, args, { encoding: 'utf8', timeout: 60_000 })
  expect(output).toBe('minor\nminor\nminor\nmajor\ndone\n')
})

it('offers no figures under Bun', ({ onTestFinished }) => {
  Object.assign(process.versions, { bun: '1.5.0' })
  onTestFinished(() => void Reflect.deleteProperty(process.versions, 'bun'))
  expect(engineMemory()).toBeUndefined()
})
