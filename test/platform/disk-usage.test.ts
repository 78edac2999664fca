/** What the answer of `statfs` says about a file system. */

import { statfsSync } from 'node:fs'
import { expect, it } from 'vitest'
import { usageOf } from '../../src/platform/file-system.ts'

const COUNTS = { blocks: 10, bfree: 3, bavail: 2 }
const FUSE = 0x65735546

it('counts blocks in their own size, and not in that of a transfer', () => {
  const virtiofs = { ...COUNTS, type: FUSE, bsize: 2 ** 20, frsize: 4_096 }
  expect(usageOf(virtiofs)).toEqual({ usedBytes: 7 * 4_096, freeBytes: 2 * 4_096, isMemory: false })
})

it('measures a real file system', () => {
  expect(usageOf(statfsSync(import.meta.dirname)).usedBytes).toBeGreaterThan(0)
})

it('recognizes tmpfs as memory', () => {
  expect(usageOf({ ...COUNTS, type: 0x01021994, frsize: 4_096 }).isMemory).toBe(true)
})
