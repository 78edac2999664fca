/**
 * Reads the memory limits of the Linux control groups of this process. The kernel enforces the hard limit of every
 * ancestor, such as a systemd slice or an ECS task, but Node.js reads only the innermost group, and mistakes its soft
 * limit for a hard one.
 */

import { readFileSync } from 'node:fs'
import { posix } from 'node:path'

export interface CgroupLimits {
  /** The smallest hard limit of the group and its visible ancestors; `Infinity` if there is none. */
  readonly hardBytes: number
  /** Their soft limits, above which the kernel reclaims memory but kills no process. */
  readonly softBytes: readonly number[]
}

/** Returns the text of a file, or an empty string if the process cannot read it. */
export type ReadText = (path: string) => string

interface Hierarchy {
  /** Finds the path of the process's group in /proc/self/cgroup. */
  readonly membership: RegExp
  /** Recognizes a mount of this hierarchy in /proc/self/mountinfo. */
  readonly mountType: RegExp
  readonly usualMountPoint: string
  readonly hardFile: string
  readonly softFile: string
}

const VERSION_1: Hierarchy = {
  membership: /^\d+:(?:[^:\n]*,)?memory(?:,[^:\n]*)?:(.*)$/m,
  mountType: / - cgroup \S+ \S*\bmemory\b/,
  usualMountPoint: '/sys/fs/cgroup/memory',
  hardFile: 'memory.limit_in_bytes',
  softFile: 'memory.soft_limit_in_bytes',
}
const VERSION_2: Hierarchy = {
  membership: /^0::(.*)$/m,
  mountType: / - cgroup2 /,
  usualMountPoint: '/sys/fs/cgroup',
  hardFile: 'memory.max',
  softFile: 'memory.high',
}

/** In version 1, `memory.stat` also reveals the limit of ancestors that a container cannot see. */
const INHERITED_LIMIT = /^hierarchical_memory_limit (\d+)$/m

export function cgroupLimits(read: ReadText = readIfVisible): CgroupLimits {
  const hard: (string | undefined)[] = []
  const soft: string[] = []
  for (const hierarchy of [VERSION_1, VERSION_2]) {
    for (const folder of groupFolders(hierarchy, read)) {
      hard.push(read(`${folder}/${hierarchy.hardFile}`))
      hard.push(INHERITED_LIMIT.exec(read(`${folder}/memory.stat`))?.[1])
      soft.push(read(`${folder}/${hierarchy.softFile}`))
    }
  }
  return { hardBytes: Math.min(...limitsIn(hard)), softBytes: limitsIn(soft) }
}

/** The folders of this process in the hierarchy of version 2, the innermost last. */
export function unifiedGroupFolders(read: ReadText): string[] {
  return groupFolders(VERSION_2, read)
}

/** The folders in which the group of this process and its ancestors may be visible. */
function groupFolders({ membership, mountType, usualMountPoint }: Hierarchy, read: ReadText): string[] {
  const group = membership.exec(read('/proc/self/cgroup'))?.[1]
  if (group === undefined) return []
  // A container often mounts only its own group, which is then the root of that mount.
  const rootsByMountPoint = new Map([[usualMountPoint, '/']])
  for (const line of read('/proc/self/mountinfo').split('\n')) {
    const [, , , root = '/', mountPoint = ''] = line.split(' ')
    if (mountType.test(line)) rootsByMountPoint.set(mountPoint, root)
  }
  return [...rootsByMountPoint].flatMap(([mountPoint, root]) => {
    const names = posix.relative(root, group).split('/').filter(Boolean)
    if (names.includes('..')) return []
    return [mountPoint, ...names.map((_, depth) => posix.join(mountPoint, ...names.slice(0, depth + 1)))]
  })
}

/** Without a limit, a file contains `max` or a number near 2^63. */
function limitsIn(texts: readonly (string | undefined)[]): number[] {
  return texts.map(Number).filter((bytes) => bytes > 0 && Number.isSafeInteger(bytes))
}

export function readIfVisible(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    // Most of these files do not exist on a given system, and a sandbox may forbid the others.
    return ''
  }
}
