/**
 * Lets the disk set the pace of pulls and reconciliations. While the queue of the log is long, requests for further
 * entries wait for its next write. Otherwise a fast link would fill the queue, and each dropped reply would cost a timeout.
 */

import type { Message } from '../../core/protocol/message.ts'
import { REQUEST_MESSAGES } from './disk-health.ts'

/** The rest of the queue is for the replies that are already under way. */
const PACED_SHARE = 1 / 4
/** Only retries pile up, behind a disk that hangs. The oldest ones are dropped. */
const WAITING_MAX = 256

interface PacerPorts {
  /** The memory of the log's queue, divided by its limit. */
  queueShare(): number
  send(to: readonly string[], message: Message): void
}

export class RequestPacer {
  readonly #ports: PacerPorts
  readonly #waiting: { readonly to: readonly string[]; readonly message: Message }[] = []

  constructor(ports: PacerPorts) {
    this.#ports = ports
  }

  /** Messages other than requests for entries leave at once. */
  send(to: readonly string[], message: Message): void {
    const mustWait = REQUEST_MESSAGES.has(message.body.kind) && this.#isPacing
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
