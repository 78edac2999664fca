/** The hard memory limit of a process is the smallest one of its control group and all ancestors. */

import { expect, it } from 'vitest'
import { type CgroupLimits, cgroupLimits } from '../../src/platform/cgroup-limits.ts'

const V1_UNLIMITED = '9223372036854771712'

/** Relative paths of `files` are below /sys/fs/cgroup. */
function limitsOf(membership: string, files: Record<string, string | number>, mounts = ''): CgroupLimits {
  const all: typeof files = { ...files, '/proc/self/cgroup': membership, '/proc/self/mountinfo': mounts }
  return cgroupLimits((path) => `${all[path.replace('/sys/fs/cgroup/', '')] ?? ''}\n`)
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

it.each([
  ['0::/', { 'memory.max': 'max', 'memory.high': 100 }],
  ['4:memory:/', { 'memory/memory.limit_in_bytes': V1_UNLIMITED, 'memory/memory.soft_limit_in_bytes': 100 }],
])('distinguishes the soft limit of %s from a hard one', (membership, files) => {
  expect(limitsOf(membership, files)).toEqual({ hardBytes: Number.POSITIVE_INFINITY, softBytes: [100] })
})

it('finds no limit on a system without control groups', () => {
  expect(limitsOf('', {}).hardBytes).toBe(Number.POSITIVE_INFINITY)
})
