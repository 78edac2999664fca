/**
 * Lets a program start the nodes of a new cluster one by one. The first cannot serve before the others run, so
 * `createNode` resolves while it still waits for its seeds.
 */

import type { HearsayError } from '../core/errors.ts'
import type { Host } from '../host/host.ts'
import { afterRealTime, sleep } from '../platform/real-timers.ts'

const POLL_MS = 50
/** A node that has met another normally serves within this time. */
const FOLLOW_MS = 2_000

/** The nodes of this process that the program already has, although they do not serve yet. */
const earlyHosts = new Set<Host>()

/**
 * Starts the host. Resolves when it serves, or after `joinTimeoutMs` if only missing seeds keep it from that. If its
 * start fails later, `onFatal` gets the error.
 */
export function startEarly(host: Host, joinTimeoutMs: number, onFatal: (error: HearsayError) => void): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  let isEarly = false
  const look = (): void => {
    isEarly = host.replica.startup.missingMajority !== undefined
    if (isEarly) {
      earlyHosts.add(host)
      resolve()
    } else cancel = afterRealTime(POLL_MS, look)
  }
  let cancel = afterRealTime(joinTimeoutMs, look)
  host.afterStart(() => {
    cancel()
    earlyHosts.delete(host)
  })
  host.start((error) => {
    if (error === undefined) resolve(earlyMembersServe(host))
    else if (isEarly) onFatal(error)
    else reject(error)
  })
  return promise
}

/** After its last `createNode`, a program expects all its nodes to serve. */
async function earlyMembersServe({ replica }: Host): Promise<void> {
  const isMember = (early: Host): boolean => replica.members.get(early.name)?.heartbeat.origin === early.replica.origin
  for (let waitedMs = 0; waitedMs < FOLLOW_MS && earlyHosts.values().some(isMember); waitedMs += POLL_MS)
    await sleep(POLL_MS)
}
