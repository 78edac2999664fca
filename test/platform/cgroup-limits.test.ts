/** The hard memory limit of a process is the smallest one of its control group and all ancestors. */

import { expect, it } from 'vitest'
import { CgroupLimits, type LimitValues } from '../../src/platform/cgroup-limits.ts'

const V1_UNLIMITED = '9223372036854771712'

/** Relative paths of `files` are below /sys/fs/cgroup. */
function limitsOf(membership: string, files: Record<string, string | number>, mounts = ''): LimitValues {
  const all: typeof files = { ...files, '/proc/self/cgroup': membership, '/proc/self/mountinfo': mounts }
  return new CgroupLimits((path) => `${all[path.replace('/sys/fs/cgroup/', '')] ?? ''}\n`).latest
}

it.each([
  ['a container with its own namespace', '0::/', { 'memory.max': 500 }],
  ['a slice above the service', '0::/a/b/c', { 'a/memory.max': 500, 'a/b/memory.max': 'max', 'a/b/c/memory.max': 900 }],
  ['a service below a larger slice', '0::/a/b', { 'a/memory.max': 900, 'a/b/memory.max': 500, 'a/c/memory.max': 1 }],
  ['a parent in version 1', '5:cpu:/x\n4:cpuset,memory:/a/b\n0::/', { 'memory/a/memory.limit_in_bytes': 500 }],
  ['a hidden parent in version 1', '4:memory:/a/b', { 'memory/memory.stat': 'rss 1\nhierarchical_memory_limit 500' }],
])('finds the limit of %s', (_, membership, files) => {
  expect(limitsOf(membership, files).hardBytes).toBe(500)
})

it('follows a mount of a subtree at another place', () => {
  const mounts = '40 36 0:36 /docker/1 /groups rw - cgroup cgroup rw,memory'
  expect(limitsOf('4:memory:/docker/1/a', { '/groups/a/memory.limit_in_bytes': 500 }, mounts).hardBytes).toBe(500)
})

it('ignores the mount of an unrelated group', () => {
  const mounts = '40 36 0:36 /other /groups rw - cgroup2 cgroup2 rw'
  expect(limitsOf('0::/a', { '/groups/memory.max': 1, 'a/memory.max': 500 }, mounts).hardBytes).toBe(500)
})

it('decodes the escapes in the root and the mount point of a mount', () => {
  const mounts = String.raw`40 36 0:36 /a\134x2db\040c /my\040groups\011\134040 rw - cgroup2 cgroup2 rw`
  const files = { '/my groups\t\\040/d/memory.max': 500 }
  expect(limitsOf(String.raw`0::/a\x2db c/d`, files, mounts).hardBytes).toBe(500)
})

it('distinguishes the soft limit of version 1 from a hard one', () => {
  const files = { 'memory/memory.limit_in_bytes': V1_UNLIMITED, 'memory/memory.soft_limit_in_bytes': 100 }
  expect(limitsOf('4:memory:/', files)).toEqual({ hardBytes: Infinity, highBytes: Infinity, softBytes: [100] })
})

it('finds the smallest memory.high of the group and its ancestors', () => {
  const files = { 'a/memory.high': 100, 'a/b/memory.high': 200, 'a/b/c/memory.high': 'max', 'a/b/c/memory.max': 500 }
  expect(limitsOf('0::/a/b/c', files)).toEqual({ hardBytes: 500, highBytes: 100, softBytes: [] })
})

it('follows a changed limit, and keeps it while its file cannot be read', async () => {
  const files = new CgroupLimits((path) => (path === '/proc/self/cgroup' ? '0::/' : ''))
  await files.refresh(async (path) => (path.endsWith('memory.max') ? '500\n' : 'max\n'))
  await files.refresh(() => Promise.reject(new Error('EMFILE')))
  expect(files.latest.hardBytes).toBe(500)
})

it('finds no limit on a system without control groups', () => {
  expect(limitsOf('', {}).hardBytes).toBe(Number.POSITIVE_INFINITY)
})
