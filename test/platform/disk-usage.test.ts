/** What the answer of `statfs` says about a file system. */

import { expect, it } from 'vitest'
import { usageOf } from '../../src/platform/file-system.ts'

const COUNTS = { blocks: 10, bfree: 3, bavail: 2 }
const FUSE = 0x65735546

it.each([
  ['virtiofs', { type: FUSE, bsize: 2 ** 20, frsize: 4_096 }, 4_096],
  ['an unknown file system with large blocks', { type: 1, bsize: 2 ** 17, frsize: 2 ** 17 }, 2 ** 17],
  ['virtiofs without frsize', { type: FUSE, bsize: 2 ** 20 }, 4_096],
  ['overlayfs above virtiofs without frsize', { type: 0x794c7630, bsize: 2 ** 20 }, 4_096],
  ['a shared folder of Docker Desktop without frsize', { type: 0x6a656a63, bsize: 2 ** 20 }, 4_096],
  ['an unknown file system with small blocks', { type: 1, bsize: 1_024 }, 1_024],
  ['ZFS without frsize', { type: 0x2fc12fc1, bsize: 2 ** 17 }, 2 ** 17],
  ['NFS without frsize', { type: 0x6969, bsize: 2 ** 20 }, 2 ** 20],
  ['CephFS without frsize', { type: 0xc36400, bsize: 2 ** 22 }, 2 ** 22],
  ['XFS with large pages, without frsize', { type: 0x58465342, bsize: 2 ** 16 }, 2 ** 16],
])('measures %s', (_, stats, blockBytes) => {
  const usage = usageOf({ ...COUNTS, ...stats }, 'linux')
  expect(usage).toEqual({ usedBytes: 7 * blockBytes, freeBytes: 2 * blockBytes, isMemory: false })
})

it('measures a disk with large clusters on Windows', () => {
  expect(usageOf({ ...COUNTS, type: 0, bsize: 2 ** 16 }, 'win32').freeBytes).toBe(2 * 2 ** 16)
})

it('recognizes tmpfs as memory', () => {
  expect(usageOf({ ...COUNTS, type: 0x01021994, bsize: 4_096 }, 'linux').isMemory).toBe(true)
})
