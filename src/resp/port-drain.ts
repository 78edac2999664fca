/**
 * Disconnects the Redis clients of a node that is about to stop or leave, while it still accepts their writes.
 * Libraries pass an error reply on to the application, but resend unanswered commands once they have reconnected. So
 * each command must either be answered or have no effect. `README.md` lists the steps.
 */

import type { Timers } from '../core/ports.ts'
import type { RespSession } from './resp-session.ts'

/** How long sessions may start the commands that they have received. */
const RECEIVED_MS = 2_000
/** How long the node then waits for the commands that are still running. */
const RUNNING_MS = 1_000

/** Resolves when all sessions have sent their last reply, or when the time is up. */
export async function drainSessions(sessions: readonly RespSession[], timers: Timers): Promise<void> {
  // Subscribers come last, so that they receive what the other clients publish.
  const others = sessions.filter(({ subscriptions }) => subscriptions.size === 0)
  const drained = drainAll(others).then(() => drainAll(sessions))
  await waitAtMost(drained, RECEIVED_MS, timers)
  for (const session of sessions) session.stopCommands()
  await waitAtMost(drained, RUNNING_MS, timers)
}

function drainAll(sessions: readonly RespSession[]): Promise<unknown> {
  return Promise.all(sessions.map((session) => session.drain()))
}

function waitAtMost(work: Promise<unknown>, ms: number, timers: Timers): Promise<void> {
  return new Promise((resolve) => {
    const cancel = timers.after(ms, resolve)
    void work.then(cancel).then(resolve)
  })
}
