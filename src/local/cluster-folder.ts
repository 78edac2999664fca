/** The folder of a local cluster, with a data folder and a log file for each node. A lock allows one cluster in it. */

import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { HearsayError } from '../core/errors.ts'
import { makeFolder } from '../platform/disk.ts'
import { lockFolder } from '../platform/folder-lock.ts'
import { until } from '../platform/poll.ts'

/** The nodes of a killed owner stop by themselves within this time. */
const LEFTOVERS_WAIT_MS = 8_000

/**
 * Creates and locks the folder, and waits until the nodes of an earlier cluster have stopped. `onWait` receives the data
 * folder of each such node. Resolves with a function that unlocks the folder. Rejects with `ERR_FOLDER_IN_USE`.
 */
export async function takeFolder(dir: string, onWait: (dataDir: string) => void = () => {}): Promise<() => void> {
  makeFolder(dir)
  const unlock = await lockFolder(dir).catch((error: HearsayError) => {
    // For a holder in this process, the lock's own message has advice for embedded nodes.
    const isOwn = error.code === 'ERR_FOLDER_IN_USE' && error.message.includes('createNode')
    throw isOwn ? new HearsayError(error.code, `this process already uses ${dir}: close that cluster first`) : error
  })
  try {
    for (const name of nodesIn(dir)) await untilUnused(join(dir, name), onWait)
    return unlock
  } catch (error) {
    unlock()
    throw error
  }
}

/** The names of the nodes that have a data folder there. */
export function nodesIn(dir: string): readonly string[] {
  return readdirSync(dir, { withFileTypes: true })
    .filter((file) => file.isDirectory() && /^n[1-9]\d?$/.test(file.name))
    .map(({ name }) => name)
}

async function untilUnused(dataDir: string, onWait: (dataDir: string) => void): Promise<void> {
  let inUse: HearsayError | undefined
  const isFree = async (): Promise<boolean> => {
    try {
      const unlock = await lockFolder(dataDir)
      unlock()
      return true
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error
      if (inUse === undefined) onWait(dataDir)
      inUse = error
      return false
    }
  }
  if ((await until(LEFTOVERS_WAIT_MS, isFree)) === undefined) throw inUse
}
