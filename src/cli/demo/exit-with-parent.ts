/**
 * Preloaded into each node that the demo starts. It ends the node when the demo has ended, even if the demo was killed:
 * the channel between the two processes closes. So no node outlives its terminal, and the product needs no flag for
 * this. It never keeps a node alive that wants to end. A number from the parent suspends the node for that many ms, or
 * until the parent ends; `stop` asks it to end.
 */

import { hasParentEnded } from '../../platform/parent.ts'

/** A node that has not stopped after this time is killed. */
const STOP_WAIT_MS = 5_000
/** Interval at which a suspended node checks for its parent. */
const POLL_MS = 100

/** Calls the listeners for SIGTERM directly, because on Windows the signal itself kills a process at once. */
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
