/**
 * Shares the event loop between the compressed links of a process and everything else. Jobs run in order, and in the
 * current turn until its budget is spent. Without the budget, a hub would stand still while it compresses one long value
 * for each of a hundred shops.
 */

import { nextTick, setImmediate } from '../platform/real-timers.ts'

/** Deflating this much takes 10 to 30 ms. */
export const TURN_BYTES: number = 512 * 1024

/** Returns the number of uncompressed bytes that it has processed. */
type Job = () => number

/** A link has at most one job for each direction. */
const waiting: Job[] = []
/** `undefined` before the first job of a turn. */
let spentBytes: number | undefined

/** The job never runs before this function has returned. */
export function queueZlibJob(job: Job): void {
  waiting.push(job)
  nextTick(runJobs)
}

function runJobs(): void {
  if (waiting.length === 0) return
  if (spentBytes === undefined) setImmediate(beginTurn)
  spentBytes ??= 0
  while (spentBytes < TURN_BYTES) {
    const job = waiting.shift()
    if (job === undefined) return
    spentBytes += job()
  }
}

function beginTurn(): void {
  spentBytes = undefined
  runJobs()
}
