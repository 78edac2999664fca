/**
 * Tells whether this process runs in the foreground of its terminal. A shell stops a process in the background as soon as
 * it reads from the terminal or changes its mode.
 */

import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'

/** `undefined`: the system does not tell, or there is no such terminal. Windows has no job control. */
export function isInForeground(): boolean | undefined {
  if (process.platform === 'win32') return undefined
  try {
    const [group, foreground] = process.platform === 'linux' ? groupsByProc() : groupsByPs()
    // Without a terminal, Linux reports -1 and macOS 0.
    return Number(foreground) > 0 ? group === foreground : undefined
  } catch {
    return undefined
  }
}

/** The process group of this process, and the one in the foreground of its terminal. */
type Groups = readonly [own: string | undefined, foreground: string | undefined]

function groupsByProc(): Groups {
  // The name of the program, in parentheses, may contain spaces.
  const [, , group, , , foreground] = readFileSync('/proc/self/stat', 'utf8')
    .replace(/^.*\) /s, '')
    .split(' ')
  return [group, foreground]
}

function groupsByPs(): Groups {
  const line = execFileSync('ps', ['-o', 'pgid=', '-o', 'tpgid=', '-p', String(process.pid)], { encoding: 'utf8' })
  const [group, foreground] = line.trim().split(/\s+/)
  return [group, foreground]
}
