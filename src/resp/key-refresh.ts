/**
 * A command such as `SET NX` is rejected without a quorum if its key exists on this node. But a node that is behind, as
 * after a partition, may still have a lock that was released long ago. It first fetches the key from the voters, and
 * then runs the command again. If they do not answer in time, the local value decides.
 */

import { HEARTBEAT_INTERVAL_MS } from '../core/protocol/message.ts'
import type { RespShared } from './resp-shared.ts'

/** A node that hears from all running members stays below this lag. */
const LAG_MS_MAX = 2 * HEARTBEAT_INTERVAL_MS
/** Long enough to reconnect, and shorter than the usual timeouts of libraries. */
const WAIT_MS = 500

/** One for each session. */
export class KeyRefresh {
  readonly #shared: RespShared
  /**
   * `fetched` lasts for one command. `failed` lasts until the session is idle, so that the waits of a pipeline do not
   * add up during a partition.
   */
  #state: 'none' | 'fetched' | 'failed' = 'none'

  constructor(shared: RespShared) {
    this.#shared = shared
  }

  get isNeeded(): boolean {
    const { api, options } = this.#shared
    if (this.#state !== 'none' || options.allowsLocal || !api.hasVoters) return false
    return api.estimatedLagMs() > LAG_MS_MAX || api.quorumTrouble() !== undefined
  }

  fetch(key: string, done: () => void): void {
    this.#shared.api.refreshKey(key, WAIT_MS, (error) => {
      this.#state = error?.code === 'ERR_NO_MAJORITY' ? 'failed' : 'fetched'
      done()
    })
  }

  commandEnded(): void {
    if (this.#state === 'fetched') this.#state = 'none'
  }

  sessionIdle(): void {
    this.#state = 'none'
  }
}
