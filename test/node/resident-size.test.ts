/** The resident size is measured rarely, but never too late to notice a shortage. */

import { expect, it, vi } from 'vitest'
import { lazyResidentBytes } from '../../src/node/resident-size.ts'

const MIB = 2 ** 20

/** Reads the size every 10 ms for ten seconds, while the process grows from 100 MiB. */
function run(availableMiB: number, growthMiBPerMs: number, isStore = false) {
  let nowMs = 0
  let measurements = 0
  const actualBytes = (): number => (100 + growthMiBPerMs * nowMs) * MIB
  const residentBytes = (): number => {
    measurements++
    return actualBytes()
  }
  const memory = {
    availableBytes: () => availableMiB * MIB,
    residentBytes,
    storeBytes: () => (isStore ? actualBytes() : 0),
  }
  const read = lazyResidentBytes(memory, { monoMs: () => nowMs })
  const readings = []
  for (; nowMs < 10_000; nowMs += 10) readings.push({ actual: actualBytes(), read: read() })
  return { measurements, readings }
}

it('is measured every few seconds with gigabytes free', () => {
  expect(run(16_384, 0).measurements).toBe(2)
})

it('is measured each time in a small container', () => {
  expect(run(512, 0).measurements).toBe(1_000)
})

it('is measured once for the parts of one check', () => {
  const residentBytes = vi.fn(() => 100 * MIB)
  const memory = { availableBytes: () => 512 * MIB, residentBytes, storeBytes: () => 0 }
  let nowMs = 0
  const read = lazyResidentBytes(memory, { monoMs: () => nowMs })
  for (; nowMs < 0.5; nowMs += 0.1) expect(read()).toBe(100 * MIB)
  expect(residentBytes).toHaveBeenCalledOnce()
})

it('is exact once a fast growth has left less than 512 MiB', () => {
  const late = run(8_192, 2).readings.filter(({ actual }) => actual > (8_192 - 512) * MIB)
  expect(late.map(({ read }) => read)).toEqual(late.map(({ actual }) => actual))
})

it('follows the growth of the store between measurements', () => {
  const { readings } = run(16_384, 0.25, true)
  expect(readings.map(({ read }) => read)).toEqual(readings.map(({ actual }) => actual))
})
