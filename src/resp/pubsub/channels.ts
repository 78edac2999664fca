/**
 * Indexes the subscriptions of this node's Redis clients by channel and pattern, and counts subscribers across the
 * cluster.
 */

import type { Timers } from '../../core/ports.ts'
import type { Messages } from '../../host/messages/messages.ts'
import type { Signals } from '../../host/messages/signals.ts'
import type { Answer, Question } from '../../wire/peer/signal-content.ts'
import { type Glob, parseGlob } from '../glob.ts'

/** How long `count` waits for other nodes. Later responses are ignored. */
const ANSWER_MS_MAX = 1_000

export type ChannelKind = 'channel' | 'pattern' | 'shard'

export interface Subscriber {
  /** `pattern` is the subscriber's pattern that matched, or `undefined` if it subscribed to the channel by name. */
  message(channel: string, payload: Uint8Array, pattern: string | undefined, isShard: boolean): void
}

interface Subscribed {
  /** Set only for pattern subscriptions. */
  readonly glob: Glob | undefined
  readonly subscribers: Set<Subscriber>
}

interface OpenQuestion {
  readonly counts: number[]
  missing: number
  end(): void
}

export class Channels {
  readonly #messages: Pick<Messages, 'publish'>
  readonly #signals: Pick<Signals, 'members' | 'send'>
  readonly #timers: Pick<Timers, 'after'>
  readonly #prefix: string
  readonly #named: Readonly<Record<ChannelKind, Map<string, Subscribed>>> = {
    channel: new Map(),
    pattern: new Map(),
    shard: new Map(),
  }
  readonly #questions = new Map<number, OpenQuestion>()
  /**
   * The last request id. It starts at random, so that a response meant for another node or an earlier process matches
   * no request.
   */
  #lastRequestId: number = Math.floor(Math.random() * 2 ** 48)

  /** `prefix` is the key prefix of the port. Channel names include it when they are sent to other nodes. */
  constructor(
    messages: Pick<Messages, 'publish' | 'listen'>,
    signals: Pick<Signals, 'members' | 'send' | 'listen'>,
    timers: Pick<Timers, 'after'>,
    prefix: string,
  ) {
    this.#messages = messages
    this.#signals = signals
    this.#timers = timers
    this.#prefix = prefix
    messages.listen(({ channel, payload, isShard }) =>
      channel.startsWith(prefix) ? this.deliver(channel.slice(prefix.length), payload, isShard) : 0,
    )
    signals.listen((from, content) => {
      if (content.kind === 'question') this.#answer(from, content)
      else if (content.kind === 'answer') this.#answered(content)
    })
  }

  /** The names of all channels with a subscriber at this node. */
  names(isShard: boolean): readonly string[] {
    return [...this.#of(isShard).keys()]
  }

  get patternCount(): number {
    return this.#named.pattern.size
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

  /** Counts the subscribers of each channel on all nodes that answer in time. */
  count(channels: readonly string[], isShard: boolean, done: (counts: readonly number[]) => void): void {
    const counts = channels.map((channel) => this.#countOf(channel, isShard))
    const missing = channels.length === 0 ? 0 : this.#signals.members.length
    if (missing === 0) {
      done(counts)
      return
    }
    const number = ++this.#lastRequestId
    const end = (): void => {
      cancel()
      this.#questions.delete(number)
      done(counts)
    }
    const cancel = this.#timers.after(ANSWER_MS_MAX, end)
    this.#questions.set(number, { counts, missing, end })
    const names = channels.map((channel) => this.#prefix + channel)
    this.#signals.send({ kind: 'question', number, isShard, channels: names })
  }

  #of(isShard: boolean): Map<string, Subscribed> {
    return this.#named[isShard ? 'shard' : 'channel']
  }

  #countOf(channel: string, isShard: boolean): number {
    return this.#of(isShard).get(channel)?.subscribers.size ?? 0
  }

  #answer(from: string, { number, channels, isShard }: Question): void {
    const counts = channels.map((channel) =>
      channel.startsWith(this.#prefix) ? this.#countOf(channel.slice(this.#prefix.length), isShard) : 0,
    )
    this.#signals.send({ kind: 'answer', number, counts }, from)
  }

  #answered({ number, counts }: Answer): void {
    const question = this.#questions.get(number)
    if (question === undefined || question.counts.length !== counts.length) return
    for (const [at, count] of counts.entries()) question.counts[at] = (question.counts[at] ?? 0) + count
    question.missing--
    if (question.missing === 0) question.end()
  }
}
