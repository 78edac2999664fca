/** The subscriptions of one client. */

import type { ChannelKind } from '../../wire/peer/signal-content.ts'
import type { Channels, Subscriber } from './channels.ts'

/** The memory overhead of a subscription, excluding its name. */
const SUBSCRIPTION_BYTES = 300

export class Subscriptions {
  /** The approximate memory used by these subscriptions. */
  bytes = 0
  readonly #channels: Channels
  readonly #subscriber: Subscriber
  readonly #names: Readonly<Record<ChannelKind, Set<string>>> = {
    channel: new Set(),
    pattern: new Set(),
    shard: new Set(),
  }

  constructor(channels: Channels, subscriber: Subscriber) {
    this.#channels = channels
    this.#subscriber = subscriber
  }

  get size(): number {
    return this.#names.channel.size + this.#names.pattern.size + this.#names.shard.size
  }

  /** The subscription count that Redis reports when a client subscribes or unsubscribes with this kind. */
  countOf(kind: ChannelKind): number {
    return kind === 'shard' ? this.#names.shard.size : this.#names.channel.size + this.#names.pattern.size
  }

  names(kind: ChannelKind): readonly string[] {
    return [...this.#names[kind]]
  }

  add(kind: ChannelKind, name: string): void {
    this.#channels.add(kind, name, this.#subscriber)
    if (!this.#names[kind].has(name)) this.bytes += sizeOf(kind, name)
    this.#names[kind].add(name)
  }

  remove(kind: ChannelKind, name: string): void {
    if (!this.#names[kind].delete(name)) return
    this.bytes -= sizeOf(kind, name)
    this.#channels.remove(kind, name, this.#subscriber)
  }

  /** Ends the subscriptions for which the function returns false. */
  keep(isKept: (kind: ChannelKind, name: string) => boolean): void {
    for (const kind of ['channel', 'pattern', 'shard'] as const)
      for (const name of this.names(kind)) if (!isKept(kind, name)) this.remove(kind, name)
  }
}

export function sizeOf(kind: ChannelKind, name: string): number {
  const bytes = SUBSCRIPTION_BYTES + 2 * name.length
  // A pattern also has a matcher, with a copy of its prefix.
  return kind === 'pattern' ? 2 * bytes : bytes
}
