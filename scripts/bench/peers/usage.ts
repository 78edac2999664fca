/** Reads the total CPU time and memory of some processes from Linux. */

import { readdirSync, readFileSync } from 'node:fs'

/** Adds up the running threads, whose times are in nanoseconds. That of a whole process advances in steps of 10 ms. */
export function cpuMsOf(pids: readonly number[]): number {
  let ns = 0
  for (const pid of pids)
    for (const thread of readdirSync(`/proc/${pid}/task`))
      ns += numberIn(`/proc/${pid}/task/${thread}/schedstat`, /^(\d+)/)
  return ns / 1e6
}

/** `VmRSS` is all resident memory. `RssAnon` excludes mapped files, such as the program. */
export function memoryMiBOf(pids: readonly number[], field: 'VmRSS' | 'RssAnon'): number {
  const pattern = new RegExp(`^${field}:\\s+(\\d+)`, 'm')
  return pids.reduce((kiB, pid) => kiB + numberIn(`/proc/${pid}/status`, pattern), 0) / 1_024
}

function numberIn(file: string, pattern: RegExp): number {
  return Number(pattern.exec(readFileSync(file, 'latin1'))?.[1])
}
