/**
 * Determines whether this process runs in the foreground of its terminal. A background process is suspended as soon as
 * it reads from the terminal or changes its mode.
 */

import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'

/**
 * Returns `undefined` if this is unknown, if there is no controlling terminal, and on Windows, which has no job
 * control.
 */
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
