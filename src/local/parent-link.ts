/**
 * Runs in each node of a local cluster. It ends the node when the IPC channel to its parent closes, which happens
 * even if the parent is killed. The channel never keeps a node alive, and also carries the orders to stop and to pause.
 */

import { existsSync, rmSync } from 'node:fs'
import { hasParentEnded } from '../platform/parent.ts'
import type { NodeOrder } from './launch-settings.ts'

/** An orphan that has not stopped after this time is killed. */
const STOP_WAIT_MS = 5_000
/** Interval at which a paused node checks whether to continue. */
const POLL_MS = 10

/** Calls the listeners for SIGTERM directly, because on Windows the signal itself kills a process immediately. */
function stop(): void {
  const isHeard = process.emit('SIGTERM', 'SIGTERM')
  if (!isHeard) process.kill(process.pid, 'SIGTERM')
}

function kill(): void {
  process.kill(process.pid, 'SIGKILL')
}

function endAsOrphan(temporaryFolder: string | undefined): void {
  if (temporaryFolder === undefined) {
    stop()
    setTimeout(kill, STOP_WAIT_MS).unref()
    return
  }
  try {
    // This can fail while other nodes still write. They are orphans too, and the last one succeeds.
    rmSync(temporaryFolder, { recursive: true, force: true, maxRetries: 2 })
  } finally {
    kill()
  }
}

/** Blocks the thread, so that no timer and no link runs. After SIGSTOP, the node could not notice its parent's end. */
function pauseWhileExists(file: string): void {
  const cell = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT))
  while (!hasParentEnded() && existsSync(file)) Atomics.wait(cell, 0, 0, POLL_MS)
}

/** An orphan removes `temporaryFolder`. Without one, it shuts down cleanly. */
export function followParent(temporaryFolder: string | undefined): void {
  process.once('disconnect', () => endAsOrphan(temporaryFolder))
  process.on('message', (order: NodeOrder) => {
    if (order.kind === 'stop') stop()
    else process.send?.('paused', () => pauseWhileExists(order.file))
  })
  process.channel?.unref()
  // The parent may have ended while this process was starting.
  if (process.connected === false) endAsOrphan(temporaryFolder)
}
