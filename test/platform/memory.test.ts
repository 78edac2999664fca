/** The default memory limit leaves room for the process, in a container and on a machine. */

import { totalmem } from 'node:os'
import * as fc from 'fast-check'
import { afterEach, describe, expect, it, vi } from 'vitest'
import type { LimitValues } from '../../src/platform/cgroup-limits.ts'
import { containerSize, memoryBounds } from '../../src/platform/memory.ts'

const MIB = 2 ** 20
const NO_CGROUP = { hardBytes: Number.POSITIVE_INFINITY, highBytes: Number.POSITIVE_INFINITY, softBytes: [] }
const availableMemoryBytes = (limits: Partial<LimitValues>) => containerSize({ ...NO_CGROUP, ...limits }).availableBytes
const someAvailable = fc.integer({ min: 64 * MIB, max: 2 ** 44 })

afterEach(() => {
  vi.restoreAllMocks()
})

describe('the available memory', () => {
  it('is the limit of the container', () => {
    vi.spyOn(process, 'constrainedMemory').mockReturnValue(100 * MIB)
    expect(availableMemoryBytes(NO_CGROUP)).toBe(100 * MIB)
  })

  it.each([0, undefined, 2 ** 64])('is that of the machine if Node.js reports a container limit of %s', (reported) => {
    vi.spyOn(process, 'constrainedMemory').mockReturnValue(reported as number)
    expect(availableMemoryBytes(NO_CGROUP)).toBe(totalmem())
  })

  it('is the limit of a parent group that Node.js overlooks', () => {
    vi.spyOn(process, 'constrainedMemory').mockReturnValue(200 * MIB)
    expect(availableMemoryBytes({ hardBytes: 100 * MIB, softBytes: [] })).toBe(100 * MIB)
  })

  it('is memory.high, although the process is killed only at the hard limit', () => {
    vi.spyOn(process, 'constrainedMemory').mockReturnValue(100 * MIB)
    const limits = { hardBytes: 200 * MIB, highBytes: 100 * MIB, softBytes: [] }
    expect(containerSize(limits)).toEqual({ availableBytes: 100 * MIB, hardBytes: 200 * MIB })
  })

  it('is never a soft limit of version 1', () => {
    vi.spyOn(process, 'constrainedMemory').mockReturnValue(100 * MIB)
    expect(availableMemoryBytes({ hardBytes: 200 * MIB, softBytes: [100 * MIB] })).toBe(200 * MIB)
  })
})

describe('the memory bounds', () => {
  it('are whole bytes, with the limit below the ceiling and the ceiling below the available memory', async () => {
    await fc.assert(
      fc.property(someAvailable, (availableBytes) => {
        const { memoryBytesMax, memoryCeilingBytes } = memoryBounds(undefined, availableBytes)
        expect([memoryBytesMax, memoryCeilingBytes].every(Number.isInteger)).toBe(true)
        expect(memoryBytesMax).toBeGreaterThan(16 * MIB)
        expect(memoryCeilingBytes).toBeGreaterThan(memoryBytesMax)
        expect(memoryCeilingBytes).toBeLessThan(availableBytes)
      }),
    )
  })

  it('give the entries 70 % of what the process leaves', () => {
    expect(memoryBounds(undefined, (1_000 + 128) * MIB).memoryBytesMax).toBeCloseTo(700 * MIB, -1)
  })

  it('keep a given limit, which does not move the ceiling', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 2 ** 50 }), someAvailable, (memoryBytesMax, availableBytes) => {
        const byDefault = memoryBounds(undefined, availableBytes)
        expect(memoryBounds(memoryBytesMax, availableBytes)).toEqual({ ...byDefault, memoryBytesMax })
      }),
    )
  })

  it('stay within the 16 GiB that a store addresses, with transfers and dead space', () => {
    const { memoryBytesMax } = memoryBounds(undefined, 2 ** 40)
    expect((1.25 * memoryBytesMax) / (7 / 8)).toBeLessThan(16 * 2 ** 30)
  })

  it('are both off with a limit of 0', () => {
    expect(memoryBounds(0, 512 * MIB)).toEqual({ memoryBytesMax: 0, memoryCeilingBytes: 0 })
  })
})
