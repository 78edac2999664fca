/** Shifts the clock of a child process, which reads its offset from the file in `FAKETIME_TIMESTAMP_FILE`. */

import { execFileSync } from 'node:child_process'
import { renameSync, writeFileSync } from 'node:fs'
import { messageOf } from './part.ts'

/** libfaketime shifts the time of day of one process, as NTP would shift that of its machine. */
export function faketimeVariables(): Record<string, string> {
  try {
    const library = execFileSync('faketime', ['-m', '-f', '+0', 'printenv', 'LD_PRELOAD'], { encoding: 'utf8' })
    return { LD_PRELOAD: library.trim(), FAKETIME_DONT_FAKE_MONOTONIC: '1', FAKETIME_CACHE_DURATION: '1' }
  } catch (error) {
    throw new Error(`a shifted clock needs the program faketime: ${messageOf(error)}`, { cause: error })
  }
}

/** Replaces the file in one step, since a node may read it at any moment. */
export function writeClockOffset(file: string, seconds: number): void {
  writeFileSync(`${file}.next`, `${seconds < 0 ? '' : '+'}${seconds}\n`)
  renameSync(`${file}.next`, file)
}
