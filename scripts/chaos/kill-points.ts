/**
 * Finds the points at which a kill leaves a different data folder: before each system call that changes or syncs it. A
 * first run under strace records the calls. Each point is described as strace needs it for the next run: by call name,
 * thread, paths and number.
 *
 * Two threads of a node touch its folder. The main thread takes and releases the lock; one other thread does the rest.
 */

import { Counts } from './counts.ts'

const WRITES: readonly string[] = ['write', 'pwrite64', 'writev', 'pwritev', 'pwritev2']
const SYNCS = ['fsync', 'fdatasync', 'sync_file_range']
const NAMES = ['openat', 'rename', 'renameat', 'renameat2', 'unlink', 'unlinkat', 'link', 'linkat', 'mkdir']
/** System calls that strace records. */
export const CALLS: readonly string[] = [...WRITES, ...SYNCS, ...NAMES, 'ftruncate', 'truncate']

/** Highest number of a segment or checkpoint in a run. */
const NUMBERS_MAX = 200

export interface KillPoint {
  readonly call: string
  /** Position of the call among the calls of this name, from 1. */
  readonly when: number
  /** The paths whose calls `when` counts; an empty list means all paths. */
  readonly paths: (folder: string) => readonly string[]
  /** Name of the file in the folder. */
  readonly file: string
}

/**
 * Returns the folder and every file that the log may create in it, because strace accepts only whole paths. `seen` has
 * the names of an earlier run.
 */
function logPaths(folder: string, seen: ReadonlySet<string>): readonly string[] {
  const numbers = Array.from({ length: NUMBERS_MAX }, (_, i) => String(i + 1).padStart(8, '0'))
  const names = new Set([...numbers.flatMap((number) => [`${number}.log`, `${number}.checkpoint`]), ...seen])
  return [folder, ...[...names].map((name) => `${folder}/${name}`)]
}

/** Returns the points in the order of the run. `trace` must cover all paths. */
export function killPointsOf(trace: string, folder: string): readonly KillPoint[] {
  const calls = [...trace.matchAll(/^(\d+) +(\w+)\((.*)/gm)]
  const main = calls[0]?.[1]
  const seen = new Set<string>()
  const paths = (place: string): readonly string[] => logPaths(place, seen)
  const points: KillPoint[] = []
  const counts = new Counts()
  /**
   * Calls of other threads so far. strace kills the first thread that reaches the number, so these numbers are not
   * unique.
   */
  const others = new Set<string>()
  for (const [, thread, call = '', rest = ''] of calls) {
    const file = fileIn(folder, rest)
    const all = counts.add(`${thread} ${call}`)
    if (thread !== main) others.add(`${call} ${all}`)
    const locked = file === 'LOCK' || rest.includes(`"${folder}/LOCK"`) ? counts.add(`LOCK ${call}`) : 0
    if (file === '') continue
    if (thread === main) {
      // The main thread also writes to pipes, so the number of a write does not identify one to the lock.
      if (!NAMES.includes(call) || call === 'openat') continue
      if (!others.has(`${call} ${all}`)) points.push({ call, when: all, paths: () => [], file })
      else if (locked > 0) points.push({ call, when: locked, paths: (place) => [`${place}/LOCK`], file })
    } else {
      if (file !== '.') seen.add(file)
      const when = counts.add(`log ${call}`)
      if (call !== 'openat' || rest.includes('O_CREAT')) points.push({ call, when, paths, file })
    }
  }
  return points
}

/**
 * Returns the file in the folder that a call names by path or descriptor: `.` for the folder itself, empty for none.
 */
function fileIn(folder: string, rest: string): string {
  const at = rest.indexOf(folder)
  if (at < 0) return ''
  const [, file, end] = /^(?:\/([^">/]*))?([">])/.exec(rest.slice(at + folder.length)) ?? []
  return end === undefined ? '' : (file ?? '.')
}

/** Whether the trace ends in an unfinished call of this name, so the process was killed there. */
export function wasKilledAt(trace: string, call: string): boolean {
  return new RegExp(`^\\d+ +(?:${call}\\(.*\\) += \\?|<\\.\\.\\. ${call} resumed>.*= \\?)`, 'm').test(trace)
}

/** Returns `count` evenly spaced items, or all if there are fewer. */
export function spread<T>(all: readonly T[], count: number): readonly T[] {
  if (all.length <= count) return all
  return Array.from({ length: count }, (_, i) => all[Math.floor(((i + 0.5) * all.length) / count)] as T)
}
