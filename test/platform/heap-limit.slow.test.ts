/** The heap limit is that of the old generation, however the process or its thread has been given its limits. */

import { spawnSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { defaultSemiSpaceMiB } from '../../src/platform/heap-limit.ts'

const MIB = 2 ** 20
const builtModule = (name: string): string =>
  JSON.stringify(new URL(`../../dist/src/platform/${name}`, import.meta.url))
const PRINT_LIMIT = `import(${builtModule('heap-limit.js')}).then(({ heapLimitBytes }) => console.log(heapLimitBytes() / ${MIB}))`

function numberFrom(program: string, flags: string, nodeOptions = ''): number {
  const env = { ...process.env, NODE_OPTIONS: nodeOptions }
  const args = [...flags.split(' ').filter(Boolean), '--eval', program]
  return Number.parseFloat(spawnSync(process.execPath, args, { env, encoding: 'utf8', timeout: 60_000 }).stdout)
}

it.each([
  ['--max-old-space-size=200', '', 200],
  ['', '--max_old_space_size=200', 200],
  ['--max-old-space-size=200 --max-semi-space-size=5', '', 200],
  ['--max-old-space-size=200', '--max_semi_space_size="64"', 200],
  ['--max-old-space-size=200 --max-semi-space-size=1', '--max-semi-space-size=64', 200],
  ['--max-heap-size=200', '', 176],
  ['--max-heap-size=200 --max-semi-space-size=2', '', 194],
  ['--max-heap-size=300 --max-old-space-size=200', '', 200],
])('with the flags "%s" and NODE_OPTIONS "%s" it is %i MiB', (flags, nodeOptions, limitMiB) => {
  expect(numberFrom(PRINT_LIMIT, flags, nodeOptions)).toBe(limitMiB)
})

it('follows a percentage of the memory', () => {
  const memoryMiB = numberFrom(
    `console.log(Math.min(os.totalmem(), process.constrainedMemory() || Infinity) / ${MIB})`,
    '',
  )
  expect(numberFrom(PRINT_LIMIT, '--max-old-space-size-percentage=10')).toBe(Math.floor(memoryMiB / 10))
})

it.each([
  [{ maxOldGenerationSizeMb: 100 }, '', 100],
  [{ maxOldGenerationSizeMb: 100, maxYoungGenerationSizeMb: 10 }, '', 100],
  [{ maxOldGenerationSizeMb: 100, maxYoungGenerationSizeMb: 10 }, '--max-semi-space-size=16', 100],
  [{ maxOldGenerationSizeMb: 100 }, '--max-old-space-size=200', 200],
])('in a worker with %j and the flags "%s" it is %i MiB', (resourceLimits, flags, limitMiB) => {
  const options = JSON.stringify({ eval: true, resourceLimits })
  expect(numberFrom(`new worker_threads.Worker(${JSON.stringify(PRINT_LIMIT)}, ${options})`, flags)).toBe(limitMiB)
})

// Measured with Node.js 26 in control groups of these sizes.
it.each([
  [192, 2],
  [256, 2],
  [384, 4],
  [512, 4],
  [513, 8],
  [1_024, 8],
  [2_048, 16],
  [2_049, 32],
  [16_384, 32],
])('a container of %i MiB has semi-spaces of %i MiB', (memoryMiB, semiSpaceMiB) => {
  expect(defaultSemiSpaceMiB(memoryMiB * MIB)).toBe(semiSpaceMiB)
})

/** The greatest share that a process reports while it keeps `keptMiB`, and churns through short-lived objects. */
function peakShare(keptMiB: number, rounds: number): number {
  const program = `import(${builtModule('engine-memory.js')}).then(({ heapShare }) => {
    globalThis.kept = Array.from({ length: ${keptMiB} * 128 }, () => new Array(1_024).fill(0))
    let peak = heapShare()
    for (let round = 0; round < ${rounds}; round++) {
      globalThis.latest = Array.from({ length: 128 }, () => new Array(1_024).fill(0))
      peak = Math.max(peak, heapShare())
    }
    console.log(peak)
  })`
  return numberFrom(program, '--max-old-space-size=100 --min-semi-space-size=32 --max-semi-space-size=32')
}

it('the share reaches the warning before a small heap is full', () => {
  expect(peakShare(84, 0)).toBeGreaterThan(0.85)
})

it('young garbage does not make a small heap look full', () => {
  expect(peakShare(55, 100)).toBeLessThan(0.85)
})
