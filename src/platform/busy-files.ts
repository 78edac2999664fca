/**
 * Retries file operations that Windows refuses while another program has the file open. Virus scanners, search indexers
 * and backup tools open every new file for a moment. Windows reports this like a missing permission, so a real lack of
 * permission fails only after the last retry. Other systems never retry.
 */

import { unlinkSync } from 'node:fs'
import type { SystemError } from '../core/ports.ts'
import { sleep } from './real-timers.ts'

/** The pauses between attempts: about two seconds in all. */
const PAUSES_MS: readonly number[] = [1, 5, 20, 50, 100, 200, 300, 500, 800]
const BUSY_CODES: ReadonlySet<string | undefined> = new Set(['EBUSY', 'EPERM', 'EACCES'])

/** Whether the error may mean that another program has the file open. */
export function isBusy(error: unknown): boolean {
  return process.platform === 'win32' && BUSY_CODES.has((error as SystemError | null)?.code)
}

type Callback<T> = (error: SystemError | null, result: T) => void

/** For the functions of `node:fs` with a callback. `done` gets the outcome of the last attempt. */
export function retryWhileBusy<T = void>(operation: (done: Callback<T>) => void, done: Callback<T>): void {
  const attempt = (retries: number): void =>
    operation((error, result) => {
      const pauseMs = PAUSES_MS[retries]
      if (pauseMs === undefined || !isBusy(error)) done(error, result)
      else void sleep(pauseMs).then(() => attempt(retries + 1))
    })
  attempt(0)
}

/** Blocks the thread during the pauses. Throws the error of the last attempt. */
export function retryWhileBusySync<T>(operation: () => T): T {
  for (const pauseMs of PAUSES_MS) {
    try {
      return operation()
    } catch (error) {
      if (!isBusy(error)) throw error
      Atomics.wait(new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT)), 0, 0, pauseMs)
    }
  }
  return operation()
}

/** Deletes a file if it exists. */
export function removeFile(path: string): void {
  try {
    retryWhileBusySync(() => unlinkSync(path))
  } catch (error) {
    if ((error as SystemError).code !== 'ENOENT') throw error
  }
}
