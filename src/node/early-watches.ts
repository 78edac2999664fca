/** Watches that a program opens before its embedded node serves. They wait, as those of a client do without a node. */

import { closedError } from '../client/calls/call-options.ts'
import type { WatchHandle } from '../client/store/byte-store.ts'
import { HearsayError } from '../core/errors.ts'
import type { Timers } from '../core/ports.ts'
import type { HostApi } from '../host/host-api.ts'

type StartingNode = Pick<HostApi, 'afterStart' | 'notReady'>

export class EarlyWatches {
  /** The number of watches that are waiting. */
  count = 0
  readonly #node: StartingNode
  readonly #timers: Pick<Timers, 'afterTurn'>

  constructor(node: StartingNode, timers: Pick<Timers, 'afterTurn'>) {
    this.#node = node
    this.#timers = timers
  }

  add(open: () => WatchHandle, fail: (error: HearsayError) => void): WatchHandle {
    let handle: WatchHandle | undefined
    let isWaiting = true
    const endWait = (): void => {
      if (isWaiting) this.count--
      isWaiting = false
    }
    const begin = (): void => {
      if (!isWaiting) return
      endWait()
      try {
        if (this.#node.notReady !== undefined) throw closedError()
        handle = open()
      } catch (error) {
        if (!(error instanceof HearsayError)) throw error
        fail(error)
      }
    }
    this.count++
    // The start ends inside a step of the replica.
    const cancel = this.#node.afterStart(() => this.#timers.afterTurn(begin))
    return {
      resume: () => handle?.resume(),
      pushCursor: () => handle?.pushCursor?.(),
      isBehindReads: () => handle?.isBehindReads?.() === true,
      pushAhead: (key) => handle?.pushAhead?.(key),
      ageMs: () => handle?.ageMs() ?? Number.POSITIVE_INFINITY,
      stop: () => {
        cancel()
        endWait()
        handle?.stop()
      },
    }
  }
}
