/** A process in a small container collects unused buffers before V8 would, and does not grow with each burst of them. */

import { execFileSync } from 'node:child_process'
import { expect, it, vi } from 'vitest'
import { BufferGarbage } from '../../src/platform/buffer-garbage.ts'
import { itNeeds } from '../support/system.ts'

const MIB = 2 ** 20
const BUILD = new URL('../../dist/src/', import.meta.url)

/** Each of 60 checks finds another MiB of garbage, of which 8 are allowed. All sizes are in MiB. */
function run({ heap = 20, isUrgent = false, place = 'buffers' as 'buffers' | 'heap' }) {
  const garbage = { buffers: 0, heap: 0 }
  const result = { peak: 0, pauses: 0 }
  const limiter = new BufferGarbage({
    usage: () => ({ bufferBytes: (100 + garbage.buffers) * MIB, pageBytes: 0, heapBytes: (heap + garbage.heap) * MIB }),
    requestCollection() {
      garbage[place] = 0
    },
    collectNow() {
      garbage[place] = 0
      result.pauses++
    },
  })
  for (let check = 0; check < 60; check++) {
    garbage[place]++
    limiter.limitTo(8 * MIB, isUrgent)
    result.peak = Math.max(result.peak, garbage[place])
  }
  return result
}

/** Runs a program in a process of its own, and returns what it prints. */
function outputOf(program: string, ...flags: string[]): string {
  const imports = `
    import { Chunks } from '${BUILD}core/store/table/chunks.js'
    import { collectGarbageNow } from '${BUILD}platform/garbage-collector.js'
    import { allocateSystemChunk } from '${BUILD}platform/system-pages.js'
    const print = (value) => console.log(String(value))\n`
  const args = [...flags, '--input-type=module', '--eval', imports + program]
  return execFileSync(process.execPath, args, { encoding: 'utf8', stdio: 'pipe' }).trim()
}

it('does not mistake the request of another node in the process for garbage', () => {
  const program = `
    import { requestGarbageCollection } from '${BUILD}platform/garbage-collector.js'
    import { allocatedPageBytes } from '${BUILD}platform/system-pages.js'
    requestGarbageCollection()
    print(allocatedPageBytes())`
  expect(outputOf(program)).toBe('0')
})

it('keeps garbage within its limit', () => {
  expect(run({}).peak).toBe(8)
})

it('collects less often beside a large heap', () => {
  expect(run({ heap: 100 }).peak).toBe(25)
})

it('pauses only a nearly full process with a small heap', () => {
  expect(run({ isUrgent: true }).pauses).toBe(6)
  expect(run({}).pauses).toBe(0)
  expect(run({ isUrgent: true, heap: 200 }).pauses).toBe(0)
})

it.each([
  [20, 1],
  [200, 0],
])('beside a heap of %i MiB, pauses %i times for chunks that were released without any growth', (heap, pauses) => {
  const collectNow = vi.fn()
  const usage = () => ({ bufferBytes: 100 * MIB, pageBytes: 0, heapBytes: heap * MIB })
  new BufferGarbage({ usage, collectNow, requestCollection() {} }).freeReleasedChunks()
  expect(collectNow).toHaveBeenCalledTimes(pauses)
})

it('leaves the heap to V8 unless the process is nearly full', () => {
  expect(run({ place: 'heap' }).peak).toBe(60)
  expect(run({ place: 'heap', isUrgent: true }).peak).toBe(17)
})

it('does not expose the collector to an application', () => {
  expect(outputOf(`collectGarbageNow(); print((await import('node:vm')).runInNewContext('typeof gc'))`)).toBe(
    'undefined',
  )
})

it.runIf(process.platform === 'linux')('a chunk that follows a burst of requests costs only its own size', () => {
  const program = `
    const chunks = new Chunks(allocateSystemChunk)
    const survivors = []
    const burst = () => Array.from({ length: 45 }, () => Buffer.allocUnsafeSlow(900_000).fill(1)).pop()
    const sizes = []
    for (let round = 0; round < 8; round++) {
      survivors.push(burst())
      collectGarbageNow()
      for (let mib = 0; mib < 8; mib++) chunks.append(chunks.withRoomFor(2 ** 18), 2 ** 18)
      for (const bytes of chunks.bytes) bytes.fill(1)
      sizes.push(process.memoryUsage.rss())
    }
    print((sizes[7] - sizes[1]) / 6)`
  expect(Number(outputOf(program))).toBeLessThan(16 * MIB)
})

it.runIf(process.platform === 'linux')('chunks that are replaced within one turn do not fill the container', () => {
  const program = `
    import { largeChunkListeners } from '${BUILD}platform/system-pages.js'
    import { MemoryPressure } from '${BUILD}node/memory-pressure.js'
    import { BufferGarbage } from '${BUILD}platform/buffer-garbage.js'
    const residentBytes = process.memoryUsage.rss
    const availableBytes = residentBytes() + 56 * 2 ** 20
    const pressure = new MemoryPressure({ availableBytes: () => availableBytes, residentBytes, garbage: new BufferGarbage() })
    largeChunkListeners.add(pressure.makeRoomForChunk)
    let peakBytes = 0
    for (let round = 0; round < 10; round++) {
      const chunks = new Chunks(allocateSystemChunk)
      chunks.bytes[chunks.withRoomFor(2 ** 21)].fill(1)
      peakBytes = Math.max(peakBytes, residentBytes())
    }
    print(availableBytes - peakBytes)`
  expect(Number(outputOf(program))).toBeGreaterThan(0)
})

itNeeds('noWine')('notices new chunks, whether or not the engine counts them as buffers', () => {
  const program = `
    import { BufferGarbage } from '${BUILD}platform/buffer-garbage.js'
    const garbage = new BufferGarbage()
    const startBytes = process.memoryUsage.rss()
    const fillChunk = (chunks) => void chunks.bytes[chunks.withRoomFor(2 ** 21)].fill(1)
    for (let round = 0; round < 3; round++) fillChunk(new Chunks(allocateSystemChunk))
    garbage.limitTo(8 * 2 ** 20, true)
    print(process.memoryUsage.rss() - startBytes)`
  expect(Number(outputOf(program))).toBeLessThan(24 * MIB)
})

/** Prints `collected` if a request frees an old object beside 1 GiB of live buffers. */
const REQUEST = `
  import timers from 'node:timers'
  import { syncBuiltinESMExports } from 'node:module'
  import { requestGarbageCollection } from '${BUILD}platform/garbage-collector.js'
  globalThis.live = Array.from({ length: 32 }, () => new ArrayBuffer(2 ** 25))
  const registry = new FinalizationRegistry(() => { print('collected'); process.exit() })
  registry.register(globalThis.old = {})
  collectGarbageNow()
  collectGarbageNow()
  globalThis.old = undefined
  setImmediate(requestGarbageCollection)
  setTimeout(() => registry, 20_000)`

it('the ballast alone still makes this version of V8 collect', () => {
  const withoutPause = 'timers.setTimeout = () => ({ unref() {} }); syncBuiltinESMExports()'
  expect(outputOf(`${REQUEST}; ${withoutPause}`, '--no-memory-reducer')).toBe('collected')
})

it('a requested collection happens although minor ones come first, and the ballast has no effect', () => {
  const withMinorCollections = `
    WebAssembly.Memory = class { buffer = {} }
    setInterval(() => gc({ type: 'minor' }), 1).unref()`
  expect(outputOf(`${REQUEST}; ${withMinorCollections}`, '--no-memory-reducer', '--expose-gc')).toBe('collected')
})

it('a requested collection happens although the ballast has no effect', () => {
  const withoutBallast = 'WebAssembly.Memory = class { buffer = {} }'
  expect(outputOf(`${REQUEST}; ${withoutBallast}`, '--no-memory-reducer')).toBe('collected')
})

it.runIf(process.platform === 'linux').each([39, 40])(
  'chunks leave addresses to the application with %i bits',
  (bits) => {
    const program = `
    const { execFileSync } = await import('node:child_process')
    execFileSync('prlimit', ['--pid', String(process.pid), '--as=' + 2 ** ${bits}])
    const stores = Array.from({ length: 150 }, () => new Chunks(allocateSystemChunk))
    for (const chunks of stores) chunks.withRoomFor(2 ** 21)
    const memories = Array.from({ length: 24 }, () => new WebAssembly.Memory({ initial: 1 }))
    print(stores.length + memories.length)`
    expect(outputOf(program)).toBe('174')
  },
)

it('a large store works without WebAssembly', () => {
  const program =
    'const chunks = new Chunks(allocateSystemChunk); print(chunks.bytes[chunks.withRoomFor(2 ** 21)].length)'
  expect(Number(outputOf(program, '--jitless'))).toBe(16 * MIB)
})
