/** Indexes the subscriptions of this node's Redis clients by channel and pattern, and delivers messages to them. */

import type { Messages } from '../../host/messages/messages.ts'
import type { ChannelKind } from '../../wire/peer/signal-content.ts'
import { type Glob, parseGlob } from '../glob.ts'

export interface Subscriber {
  /** `pattern` is the subscriber's pattern that matched, or `undefined` if it subscribed to the channel by name. */
  message(channel: string, payload: Uint8Array, pattern: string | undefined, isShard: boolean): void
}

interface Subscribed {
  /** Set only for pattern subscriptions. */
  readonly glob: Glob | undefined
  readonly subscribers: Set<Subscriber>
}

export class Channels {
  readonly #messages: Pick<Messages, 'publish'>
  readonly #prefix: string
  readonly #named: Readonly<Record<ChannelKind, Map<string, Subscribed>>> = {
    channel: new Map(),
    pattern: new Map(),
    shard: new Map(),
  }

  /** `prefix` is the key prefix of the port. Channel names include it when they are sent to other nodes. */
  constructor(messages: Pick<Messages, 'publish' | 'listen'>, prefix: string) {
    this.#messages = messages
    this.#prefix = prefix
    messages.listen(({ channel, payload, isShard }) =>
      channel.startsWith(prefix) ? this.deliver(channel.slice(prefix.length), payload, isShard) : 0,
    )
  }

  /** The channels or patterns that have a subscriber at this node. */
  names(kind: ChannelKind): readonly string[] {
    return [...this.#named[kind].keys()]
  }

  /** The number of subscribers of a channel at this node. */
  countOf(channel: string, isShard: boolean): number {
    return this.#of(isShard).get(channel)?.subscribers.size ?? 0
  }

  add(kind: ChannelKind, name: string, subscriber: Subscriber): void {
    const current = this.#named[kind].get(name)
    const glob = kind === 'pattern' ? parseGlob(name) : undefined
    if (current === undefined) this.#named[kind].set(name, { glob, subscribers: new Set([subscriber]) })
    else current.subscribers.add(subscriber)
  }

  remove(kind: ChannelKind, name: string, subscriber: Subscriber): void {
    const current = this.#named[kind].get(name)
    current?.subscribers.delete(subscriber)
    if (current?.subscribers.size === 0) this.#named[kind].delete(name)
  }

  /** Sends to the subscribers of all nodes, and returns how many of them are at this one. */
  publish(channel: string, payload: Uint8Array, isShard: boolean): number {
    return this.#messages.publish({ channel: this.#prefix + channel, payload, isShard })
  }

  /** Sends to the subscribers of this node, and returns their number. */
  deliver(channel: string, payload: Uint8Array, isShard = false): number {
    let count = 0
    const sendTo = (subscribers: Iterable<Subscriber>, pattern?: string): void => {
      for (const subscriber of [...subscribers]) {
        subscriber.message(channel, payload, pattern, isShard)
        count++
      }
    }
    sendTo(this.#of(isShard).get(channel)?.subscribers ?? [])
    if (isShard) return count
    for (const [pattern, { glob, subscribers }] of this.#named.pattern)
      if (glob?.matches(channel)) sendTo(subscribers, pattern)
    return count
  }

  #of(isShard: boolean): Map<string, Subscribed> {
    return this.#named[isShard ? 'shard' : 'channel']
  }
}
