/**
 * Detects a process group in which every process has exited, but not every one has been reaped. In a container, orphans
 * become children of process 1. That is often `hearsay elect` itself, and Node.js reaps only processes that it started.
 */

import { readdir, readFile } from 'node:fs/promises'

/** Positions in `/proc/PID/stat`, counted from the field after the name of the program. */
const STATE_FIELD = 0
const GROUP_FIELD = 2
const THREADS_FIELD = 17

/** False if the system does not show the processes of the group in `/proc`. */
export async function hasOnlyZombies(groupId: number): Promise<boolean> {
  const count = await countIfAllZombies(groupId)
  if (count === undefined || count === 0) return false
  // A process may have forked and exited during the first pass.
  return count === (await countIfAllZombies(groupId))
}

/** The number of processes in the group; `undefined` if one of them is alive. */
async function countIfAllZombies(groupId: number): Promise<number | undefined> {
  const names = await readdir('/proc').catch((): string[] => [])
  const pids = names.map(Number).filter(Number.isInteger)
  let count = 0
  // The command's processes are usually among the newest.
  for (const pid of pids.toSorted((one, other) => other - one)) {
    // The process may have disappeared since the listing.
    const stat = await readFile(`/proc/${pid}/stat`, 'latin1').catch(() => '')
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
    if (Number(fields[GROUP_FIELD]) !== groupId) continue
    // The state is that of the main thread, which other threads can outlive.
    const isZombie = fields[STATE_FIELD] === 'Z' && Number(fields[THREADS_FIELD]) <= 1
    if (!isZombie) return undefined
    count++
  }
  return count
}
