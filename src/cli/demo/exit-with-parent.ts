/**
 * Preloaded into each node that the demo starts. It stops the node when the IPC channel to the demo closes, which
 * happens even if the demo is killed. No node therefore outlives its terminal, and `serve` needs no flag for this. The
 * channel never keeps a node alive. A number sent by the parent suspends the node for that many ms, or until the parent
 * ends, and `stop` requests a clean shutdown.
 */

import { hasParentEnded } from '../../platform/parent.ts'

/** A node that has not stopped after this time is killed. */
const STOP_WAIT_MS = 5_000
/** Interval at which a suspended node checks for its parent. */
const POLL_MS = 100

/** Calls the listeners for SIGTERM directly, because on Windows the signal itself kills a process immediately. */
function stop(): void {
  const isHeard = process.emit('SIGTERM', 'SIGTERM')
  if (!isHeard) process.kill(process.pid, 'SIGTERM')
  setTimeout(() => process.kill(process.pid, 'SIGKILL'), STOP_WAIT_MS).unref()
}

/** Blocks the thread, so that no timer and no link of the node runs. */
function suspend(pauseMs: number): void {
  const endMs = performance.now() + pauseMs
  const cell = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT))
  while (!hasParentEnded() && performance.now() < endMs) Atomics.wait(cell, 0, 0, POLL_MS)
}

process.once('disconnect', stop)
process.on('message', (order: number | 'stop') => (order === 'stop' ? stop() : suspend(order)))
process.channel?.unref()
