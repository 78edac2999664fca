/** The size of the blocks in which `statfs` counts. */

import { expect, it } from 'vitest'
import { usageOf } from '../../src/platform/disk.ts'

it.each([
  ['virtiofs', { bsize: 2 ** 20, frsize: 4_096 }, 4_096],
  ['virtiofs under a runtime without frsize', { bsize: 2 ** 20 }, 4_096],
  ['a file system with large blocks', { bsize: 2 ** 17, frsize: 2 ** 17 }, 2 ** 17],
  ['a file system with small blocks', { bsize: 1_024 }, 1_024],
])('measures %s', (_, sizes, blockBytes) => {
  const usage = usageOf({ blocks: 10, bfree: 3, bavail: 2, ...sizes })
  expect(usage).toEqual({ usedBytes: 7 * blockBytes, freeBytes: 2 * blockBytes })
})
