/**
 * The listeners of `onStatus`. They run in microtasks, so each hears the changes in order, even if another listener
 * closes the client.
 */

import { invalidArgument } from '../core/errors.ts'
import { inCallerContext } from './calls/caller-context.ts'
import { toUnsubscribe, type Unsubscribe } from './calls/unsubscribe.ts'
import type { StatusChange } from './connection/connection.ts'

type Listener = (change: StatusChange) => void

export class StatusListeners {
  /** One object for each call of `add`, because two parts of a program may add the same function. */
  readonly #entries = new Set<{ readonly listener: Listener }>()

  add(listener: Listener): Unsubscribe {
    if (typeof listener !== 'function') throw invalidArgument('onStatus needs a function')
    const entry = { listener: inCallerContext(listener) }
    this.#entries.add(entry)
    return toUnsubscribe(() => {
      this.#entries.delete(entry)
    })
  }

  /** Errors of a listener are ignored, like those of the option `onStatus`: a lost connection never throws. */
  notify(change: StatusChange): void {
    for (const entry of this.#entries) {
      const notified = Promise.resolve().then(() => this.#entries.has(entry) && entry.listener(change))
      notified.catch(() => {})
    }
  }
}
