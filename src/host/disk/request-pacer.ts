/**
 * Applies backpressure from the disk to pulls and reconciliations. While the log's queue is long, requests for further
 * entries wait until its next write completes. Otherwise a fast link would fill the queue, and each dropped reply would
 * cost a timeout.
 */

import { contentOf, type Message } from '../../core/protocol/message.ts'
import { REQUEST_MESSAGES } from './disk-health.ts'

/** Pacing starts at this share of the queue, which leaves the rest for replies that are already in flight. */
const PACED_SHARE = 1 / 4
/** Requests accumulate only as retries while the disk hangs. Above this number, the oldest are dropped. */
const WAITING_MAX = 256

interface PacerPorts {
  /** The backlog of the log, divided by the limit at which the host drops entries. */
  queueShare(): number
  send(to: readonly string[], message: Message): void
}

export class RequestPacer {
  readonly #ports: PacerPorts
  readonly #waiting: { readonly to: readonly string[]; readonly message: Message }[] = []

  constructor(ports: PacerPorts) {
    this.#ports = ports
  }

  /** Only requests for entries are delayed. All other messages are sent immediately. */
  send(to: readonly string[], message: Message): void {
    const mustWait = REQUEST_MESSAGES.has(contentOf(message.body).kind) && this.#isPacing
    if (mustWait) this.#waiting.push({ to, message })
    else this.#ports.send(to, message)
    if (this.#waiting.length > WAITING_MAX) this.#waiting.shift()
  }

  /** The log has finished a write. The requests leave even if its queue is long again, so that clients cannot starve them. */
  logAdvanced(): void {
    for (const { to, message } of this.#waiting.splice(0)) this.#ports.send(to, message)
  }

  get #isPacing(): boolean {
    return this.#waiting.length > 0 || this.#ports.queueShare() > PACED_SHARE
  }
}
