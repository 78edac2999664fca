/**
 * Delivers published messages to one client. Messages are not stored: those that arrive while the client's queue is
 * full are dropped, and the client is notified of the gap.
 */

import type { ConnectionAccount } from '../budget/connection-account.ts'
import { MessageQueue } from '../budget/message-queue.ts'
import { HearsayError } from '../core/errors.ts'
import type { HostApi } from '../host/host-api.ts'
import type { ChannelMessage } from '../host/messages/messages.ts'
import type { Serial } from '../host/messages/signals.ts'
import type { Reply, Request } from '../wire/client/messages.ts'

/** The maximum number of subscriptions per session. Further ones fail with `ERR_OVERLOADED`. */
const SUBSCRIPTIONS_MAX = 256

interface SessionMessagesOptions {
  readonly messages: HostApi['messages']
  readonly account: ConnectionAccount
  reply(reply: Reply): void
}

interface Subscription {
  hasGap: boolean
  readonly prefixBytes: number
  readonly stop: () => void
}

export class SessionMessages {
  /** Whether the client has asked for the serial numbers of messages. Other clients may not be able to read them. */
  sendsSerials = false
  /** The memory of the prefixes of all subscriptions. */
  prefixBytes = 0
  readonly #options: SessionMessagesOptions
  readonly #subscriptions = new Map<number, Subscription>()
  readonly #queue: MessageQueue

  constructor(options: SessionMessagesOptions) {
    this.#options = options
    this.#queue = new MessageQueue(options.account)
  }

  get size(): number {
    return this.#subscriptions.size
  }

  open({ id, prefix }: Extract<Request, { kind: 'subscribe' }>): void {
    if (this.#subscriptions.size >= SUBSCRIPTIONS_MAX)
      throw new HearsayError('ERR_OVERLOADED', `at most ${SUBSCRIPTIONS_MAX} subscriptions of one client are open`)
    const { messages } = this.#options
    const subscription: Subscription = {
      hasGap: false,
      prefixBytes: 2 * prefix.length,
      stop: messages.subscribe(prefix, (message, serial) => {
        if (this.#queue.isFull) subscription.hasGap = true
        else this.#send(id, subscription, message, this.sendsSerials ? serial : undefined)
      }),
    }
    this.end(id)
    this.#subscriptions.set(id, subscription)
    this.prefixBytes += subscription.prefixBytes
    this.#send(id, subscription)
  }

  /** The client can receive again. */
  resume(): void {
    this.#queue.resume()
    if (!this.#queue.isEmpty) return
    for (const [id, subscription] of this.#subscriptions) if (subscription.hasGap) this.#send(id, subscription)
  }

  end(id: number): void {
    const subscription = this.#subscriptions.get(id)
    if (subscription === undefined) return
    subscription.stop()
    this.prefixBytes -= subscription.prefixBytes
    this.#subscriptions.delete(id)
  }

  close(): void {
    for (const id of [...this.#subscriptions.keys()]) this.end(id)
  }

  #send(id: number, subscription: Subscription, message?: ChannelMessage, serial?: Serial): void {
    const isGap = subscription.hasGap
    subscription.hasGap = false
    const send = (): void => {
      if (this.#subscriptions.get(id) === subscription)
        this.#options.reply({ kind: 'message', id, message, isGap, serial })
    }
    if (message === undefined) send()
    else this.#queue.offer(message.channel, message.payload, send)
  }
}
