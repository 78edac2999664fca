/**
 * Delivers published messages to any number of listeners, although a client has at most 256 subscriptions. The first
 * listeners get a subscription each, and so cause no traffic for other channels. All further ones share one subscription,
 * unless the token does not allow it.
 */

import type { MessageSink } from '../client/store/byte-store.ts'
import type { StoreParts } from '../client/store/store-parts.ts'
import { inMicrotask } from '../client/universal-timers.ts'
import type { HearsayError } from '../core/errors.ts'

const OWN_SUBSCRIPTIONS_MAX = 16
/** The pause before a failed subscription is opened again. */
const RETRY_MS = 5_000

type Subscribe = StoreParts['subscribe']

interface ChannelSink extends MessageSink {
  /** Messages are missed until the next `begun`. */
  failed(error: HearsayError): void
}

export class ChannelRouter {
  readonly #subscribe: Subscribe
  readonly #sharedPrefix: string
  /** By prefix. */
  readonly #feeds = new Map<string, Feed>()

  /** All channels must begin with `sharedPrefix`. */
  constructor(subscribe: Subscribe, sharedPrefix: string) {
    this.#subscribe = subscribe
    this.#sharedPrefix = sharedPrefix
  }

  /** Delivers the messages of `channels`, which all begin with `ownPrefix`. Returns a function that unsubscribes. */
  listen(ownPrefix: string, channels: readonly string[], sink: ChannelSink): () => void {
    if (this.#feeds.size < OWN_SUBSCRIPTIONS_MAX) return this.#feedOf(ownPrefix).add(channels, sink)
    const failed = (error: HearsayError): void => {
      if (error.code === 'ERR_NOT_ALLOWED') {
        stop()
        stop = this.#feedOf(ownPrefix).add(channels, sink)
      } else {
        sink.failed(error)
      }
    }
    let stop = this.#feedOf(this.#sharedPrefix).add(channels, { ...sink, failed })
    return () => stop()
  }

  #feedOf(prefix: string): Feed {
    return this.#feeds.getOrInsertComputed(
      prefix,
      () => new Feed(this.#subscribe, prefix, () => this.#feeds.delete(prefix)),
    )
  }
}

/** One subscription, which ends with its last sink. Sinks run in microtasks, so their errors never reach the store. */
class Feed {
  readonly #subscribe: Subscribe
  readonly #prefix: string
  readonly #onEmpty: () => void
  readonly #sinks = new Set<ChannelSink>()
  readonly #sinksByChannel = new Map<string, Set<ChannelSink>>()
  #isBegun = false
  /** Ends the subscription, or the wait for the next attempt. */
  #stop = (): void => {}

  constructor(subscribe: Subscribe, prefix: string, onEmpty: () => void) {
    this.#subscribe = subscribe
    this.#prefix = prefix
    this.#onEmpty = onEmpty
    this.#open()
  }

  add(channels: readonly string[], sink: ChannelSink): () => void {
    this.#sinks.add(sink)
    for (const channel of channels)
      this.#sinksByChannel.set(channel, new Set(this.#sinksByChannel.get(channel)).add(sink))
    if (this.#isBegun) inMicrotask(() => sink.begun())
    return () => this.#remove(channels, sink)
  }

  #remove(channels: readonly string[], sink: ChannelSink): void {
    if (!this.#sinks.has(sink)) return
    this.#sinks.delete(sink)
    for (const channel of channels) {
      const sinks = this.#sinksByChannel.get(channel)
      sinks?.delete(sink)
      if (sinks?.size === 0) this.#sinksByChannel.delete(channel)
    }
    if (this.#sinks.size > 0) return
    this.#stop()
    this.#onEmpty()
  }

  #open(): void {
    const all: MessageSink = {
      begun: () => {
        this.#isBegun = true
        for (const sink of this.#sinks) inMicrotask(() => sink.begun())
      },
      gap: () => {
        for (const sink of this.#sinks) inMicrotask(() => sink.gap())
      },
      push: (message) => {
        for (const sink of this.#sinksByChannel.get(message.channel) ?? []) inMicrotask(() => sink.push(message))
      },
    }
    try {
      this.#stop = this.#subscribe(this.#prefix, all, (error) => this.#retry(error))
    } catch (error) {
      this.#retry(error as HearsayError)
    }
  }

  #retry(error: HearsayError): void {
    this.#isBegun = false
    if (error.code === 'ERR_CLOSED') return
    inMicrotask(() => {
      for (const sink of this.#sinks) sink.failed(error)
    })
    const timer = setTimeout(() => this.#open(), RETRY_MS)
    this.#stop = () => clearTimeout(timer)
  }
}
