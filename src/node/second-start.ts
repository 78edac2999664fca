/**
 * Handles an embedded node whose folder or address is in use, usually because its program runs twice.
 *
 * A process manager that reloads a worker starts the new process before it stops the old one. Workers with nodes of
 * their own have seeds, so a node with seeds waits for its folder. Any other node fails immediately, with advice.
 */

import { HearsayError } from '../core/errors.ts'
import type { Logger } from '../core/ports.ts'
import { folderHolder } from '../platform/folder-lock.ts'
import { sleep } from '../platform/real-timers.ts'
import type { NodeSettings } from './node-options.ts'

/** PM2 stops the old worker after 3 s, and a clean shutdown may take another 3 s. */
const WAIT_MS_MAX = 10_000
const RETRY_INTERVAL_MS = 200
const ADVICE =
  'If several processes load your program, as the workers of a build, PM2 or node:cluster do, run one node for all of ' +
  'them with `hearsay serve`, and connect() to it in each.'

/** Calls `start`, which must leave nothing open when it fails, until a predecessor has stopped or the wait is over. */
export async function startAfterPredecessor<T>(
  start: () => Promise<T>,
  { dataDir, seeds }: Pick<NodeSettings, 'dataDir' | 'seeds'>,
  logger: Logger,
): Promise<T> {
  for (let waitedMs = 0; ; waitedMs += RETRY_INTERVAL_MS) {
    try {
      return await start()
    } catch (error) {
      if (!isInUse(error)) throw error
      if (await isOwnFolder(dataDir)) throw error
      const mayBeReload = error.code === 'ERR_FOLDER_IN_USE' && seeds.length > 0
      // The predecessor releases its folder before its ports, so a retry may fail for either.
      const shouldRetry = waitedMs === 0 ? mayBeReload : waitedMs < WAIT_MS_MAX
      if (!shouldRetry) throw withAdvice(error)
      if (waitedMs === 0) logger.warn({}, `${error.message} Waiting up to ${WAIT_MS_MAX / 1_000} s for it to stop`)
    }
    await sleep(RETRY_INTERVAL_MS)
  }
}

function isInUse(error: unknown): error is HearsayError {
  return error instanceof HearsayError && ['ERR_FOLDER_IN_USE', 'ERR_ADDRESS_IN_USE'].includes(error.code)
}

/** In that case the error of the lock already has advice, about hot reloads. */
async function isOwnFolder(dataDir: string | undefined): Promise<boolean> {
  return dataDir !== undefined && (await folderHolder(dataDir)) === `pid ${process.pid}`
}

function withAdvice({ code, message, cause }: HearsayError): HearsayError {
  const alternative =
    code === 'ERR_FOLDER_IN_USE'
      ? 'Otherwise stop that process, or set dataDir to another folder.'
      : 'After a hot reload, keep the node: globalThis.node ??= createNode(…). Otherwise choose another port.'
  return new HearsayError(code, `${message} ${ADVICE} ${alternative}`, { cause })
}
