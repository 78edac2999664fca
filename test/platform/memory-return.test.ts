/** An idle process collects its garbage after its store has shrunk. */

import { spawnSync } from 'node:child_process'
import { describe, expect, it } from 'vitest'
import { returnFreedMemory } from '../../src/platform/memory-return.ts'
import { VirtualTime } from '../support/virtual-time.ts'

const MIB = 2 ** 20
const MODULE = new URL('../../dist/src/platform/garbage-collector.js', import.meta.url)

/** The checks that request a collection, if the store has these sizes at its start and at each check, MiB. */
function requestingChecks([first = 0, ...sizes]: readonly number[]): number[] {
  const time = new VirtualTime()
  const checks: number[] = []
  let [check, size] = [0, first]
  const end = returnFreedMemory(
    time,
    () => size * MIB,
    () => checks.push(check),
  )
  for ([check, size] of sizes.entries()) time.step()
  end()
  expect(time.armed).toBe(0)
  return checks
}

describe('a garbage collection', () => {
  it('is requested three times after a large drop', () => {
    expect(requestingChecks([0, 200, ...new Array(20).fill(10)])).toEqual([1, 2, 7])
  })

  it('is requested when small drops add up', () => {
    expect(requestingChecks([100, 94, 88, 82])).toEqual([2])
  })

  it.each([[[10, 0, 10, 0]], [[1_000, 900, 1_000, 900]], [[0, 100, 200]]])('is not requested for %j', (sizes) => {
    expect(requestingChecks(sizes)).toEqual([])
  })

  it('frees an old buffer of an otherwise idle process on request', () => {
    const program = `
      import { requestGarbageCollection } from '${MODULE}'
      const registry = new FinalizationRegistry(() => process.exit(0))
      globalThis.old = new ArrayBuffer(2 ** 20)
      registry.register(globalThis.old)
      gc()
      gc()
      globalThis.old = undefined
      setImmediate(requestGarbageCollection)
      setInterval(() => registry, 10)`
    const flags = ['--expose-gc', '--no-memory-reducer', '--input-type=module', '--eval', program]
    expect(spawnSync(process.execPath, flags, { timeout: 60_000 }).status).toBe(0)
  })
})
