/**
 * A memory limit for the process of one node: a child of this process's control group, which the kernel enforces. Where
 * none can be created, the node is only told that it has this much memory.
 */

import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { MALLOC_ENV } from '../../../src/platform/malloc-threshold.ts'
import { imitatedContainer } from '../../support/container-heap.ts'
import { messageOf, type Say } from '../../support/part.ts'
import type { Scope } from '../../support/scope.ts'
import type { ServeOptions } from '../../support/served-node.ts'

const V1_FILES = { limit: 'memory.limit_in_bytes', swap: 'memory.swappiness', events: 'memory.oom_control' }
const V2_FILES = { limit: 'memory.max', swap: 'memory.swap.max', events: 'memory.events' }
/**
 * Joins the group `$0`, and runs Node.js from a copy in the folder `$1`. The kernel charges a file to the group that first
 * caches it, so shared code would cost the node nothing, unlike that of a container image. The libraries are copied
 * too, because some builds keep all of Node.js in one.
 */
const ENTER_SCRIPT = `set -e
echo $$ > "$0/cgroup.procs"
image=$1
if [ ! -e "$image/node" ]; then
  ldd "$2" | sed -n 's/.* => \\(.*\\) (0x.*/\\1/p' | while read -r library; do cp "$library" "$image"; done
  cp "$2" "$image/node"
fi
shift 2
export LD_LIBRARY_PATH="$image"
exec "$image/node" "$@"`
const REMOVE_ATTEMPTS = 100
const REMOVE_PAUSE_MS = 50

export interface Container {
  readonly isEnforced: boolean
  /** Starts a node inside. It gets `MALLOC_ENV`, since a node with a channel to its parent does not set that itself. */
  readonly options: ServeOptions
  /** The processes that the kernel has killed for lack of memory. */
  kills(): number
}

/** The scope removes the container, after the processes that were started later. */
export function createContainer(say: Say, scope: Scope, name: string, bytes: number): Container {
  try {
    return createCgroup(scope, name, bytes)
  } catch (error) {
    say(`WARNING: no cgroup for ${name}, so the kernel does not enforce its container (${messageOf(error)})`)
    return {
      isEnforced: false,
      options: { env: { ...MALLOC_ENV, NODE_OPTIONS: imitatedContainer(bytes) } },
      kills: () => 0,
    }
  }
}

function createCgroup(scope: Scope, name: string, bytes: number): Container {
  const membership = readFileSync('/proc/self/cgroup', 'utf8')
  const v1Group = /^\d+:memory:(.*)$/m.exec(membership)?.[1]
  const v2Group = /^0::(.*)$/m.exec(membership)?.[1] ?? ''
  const [parent, files] = v1Group === undefined ? [v2Group, V2_FILES] : [join('memory', v1Group), V1_FILES]
  const folder = join('/sys/fs/cgroup', parent, `hearsay-soak-${process.pid}-${name}`)
  mkdirSync(folder)
  scope.defer(() => removeCgroup(folder))
  writeFileSync(join(folder, files.limit), `${bytes}`, { flag: 'r+' })
  if (existsSync(join(folder, files.swap))) writeFileSync(join(folder, files.swap), '0')
  return {
    isEnforced: true,
    options: { env: MALLOC_ENV, inside: ['sh', '-c', ENTER_SCRIPT, folder, scope.folder('container')] },
    kills: () => Number(/^oom_kill (\d+)$/m.exec(readFileSync(join(folder, files.events), 'utf8'))?.[1] ?? 0),
  }
}

/** A killed process needs a moment to leave its group. The pauses block, because an exiting process awaits nothing. */
function removeCgroup(folder: string): void {
  for (let attempt = 1; existsSync(folder); attempt++) {
    try {
      rmdirSync(folder)
    } catch (error) {
      if (attempt === REMOVE_ATTEMPTS) throw error
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, REMOVE_PAUSE_MS)
    }
  }
}
