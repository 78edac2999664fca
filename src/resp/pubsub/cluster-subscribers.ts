/**
 * Counts subscribers and lists their channels across the cluster, for `PUBSUB`, and answers the same questions of other
 * nodes. A result covers this node and all others that answer in time.
 */

import { utf8Length } from '../../core/model/key.ts'
import type { Timers } from '../../core/ports.ts'
import type { Signals } from '../../host/messages/signals.ts'
import {
  type Answer,
  type ChannelKind,
  LISTED_NAMES_MAX,
  type Listing,
  type ListRequest,
  type Question,
} from '../../wire/peer/signal-content.ts'
import type { Channels } from './channels.ts'

/** How long a question waits for other nodes. Later responses are ignored. */
const ANSWER_MS_MAX = 1_000
/** The memory overhead of a name in a list. */
const NAME_BYTES = 64
/** The maximum size of one node's listing, and of all names that this node has collected for its open questions. */
const LISTED_BYTES_MAX = NAME_BYTES * LISTED_NAMES_MAX

type Response = Answer | Listing

interface OpenQuestion {
  missing: number
  receive(response: Response): void
  end(): void
}

export class ClusterSubscribers {
  readonly #channels: Channels
  readonly #signals: Pick<Signals, 'members' | 'send'>
  readonly #timers: Pick<Timers, 'after'>
  readonly #prefix: string
  readonly #questions = new Map<number, OpenQuestion>()
  /**
   * The last request id. It starts at random, so that a response meant for another node or an earlier process matches
   * no request.
   */
  #lastRequestId: number = Math.floor(Math.random() * 2 ** 48)
  /** The size of the names that all open questions have collected. */
  #listedBytes = 0

  /** `prefix` is the key prefix of the port. Names include it when they are sent to other nodes. */
  constructor(
    channels: Channels,
    signals: Pick<Signals, 'members' | 'send' | 'listen'>,
    timers: Pick<Timers, 'after'>,
    prefix: string,
  ) {
    this.#channels = channels
    this.#signals = signals
    this.#timers = timers
    this.#prefix = prefix
    signals.listen((from, content) => {
      if (content.kind === 'question') signals.send(this.#answerTo(content), from)
      else if (content.kind === 'listRequest') signals.send(this.#listingFor(content), from)
      else if (content.kind !== 'message') this.#receive(content)
    })
  }

  /** Counts the subscribers of each channel. */
  count(channels: readonly string[], isShard: boolean, done: (counts: readonly number[]) => void): void {
    const counts = channels.map((channel) => this.#channels.countOf(channel, isShard))
    if (channels.length === 0) {
      done(counts)
      return
    }
    const receive = (response: Response): void => {
      if (response.kind !== 'answer' || response.counts.length !== counts.length) return
      for (const [at, count] of response.counts.entries()) counts[at] = (counts[at] ?? 0) + count
    }
    const number = ++this.#lastRequestId
    const names = channels.map((channel) => this.#prefix + channel)
    this.#ask({ kind: 'question', number, isShard, channels: names }, receive, () => done(counts))
  }

  /**
   * Lists the channels or patterns that have a subscriber and begin with `start`, each once. The result is `undefined`
   * if the other nodes have too many.
   */
  list(channelKind: ChannelKind, start: string, done: (names: readonly string[] | undefined) => void): void {
    const prefix = this.#prefix + start
    const found = new Set<string>()
    let foundBytes = 0
    let isTooLong = false
    const receive = (response: Response): void => {
      if (response.kind !== 'listing') return
      const added = response.names?.filter((name) => !found.has(name))
      const bytes = sizeOfNames(added ?? [])
      if (added === undefined || this.#listedBytes + bytes > LISTED_BYTES_MAX) {
        isTooLong = true
        return
      }
      for (const name of added) found.add(name)
      foundBytes += bytes
      this.#listedBytes += bytes
    }
    const finish = (): void => {
      this.#listedBytes -= foundBytes
      for (const name of this.#ownNames(channelKind, prefix)) found.add(name)
      done(isTooLong ? undefined : Array.from(found, (name) => name.slice(this.#prefix.length)))
    }
    const number = ++this.#lastRequestId
    this.#ask({ kind: 'listRequest', number, channelKind, prefix }, receive, finish)
  }

  /** Calls `finish` when all other nodes have responded, or after `ANSWER_MS_MAX`. */
  #ask(question: Question | ListRequest, receive: OpenQuestion['receive'], finish: () => void): void {
    const missing = this.#signals.members.length
    if (missing === 0) {
      finish()
      return
    }
    const end = (): void => {
      cancel()
      this.#questions.delete(question.number)
      finish()
    }
    const cancel = this.#timers.after(ANSWER_MS_MAX, end)
    this.#questions.set(question.number, { missing, receive, end })
    this.#signals.send(question)
  }

  #receive(response: Response): void {
    const question = this.#questions.get(response.number)
    if (question === undefined) return
    question.receive(response)
    question.missing--
    if (question.missing === 0) question.end()
  }

  #answerTo({ number, channels, isShard }: Question): Answer {
    const counts = channels.map((channel) =>
      channel.startsWith(this.#prefix) ? this.#channels.countOf(channel.slice(this.#prefix.length), isShard) : 0,
    )
    return { kind: 'answer', number, counts }
  }

  #listingFor({ number, channelKind, prefix }: ListRequest): Listing {
    const names = this.#ownNames(channelKind, prefix)
    return { kind: 'listing', number, names: sizeOfNames(names) > LISTED_BYTES_MAX ? undefined : names }
  }

  /** Both `prefix` and the result include the prefix of the port. */
  #ownNames(kind: ChannelKind, prefix: string): readonly string[] {
    const names = this.#channels.names(kind).map((name) => this.#prefix + name)
    return names.filter((name) => name.startsWith(prefix))
  }
}

export function sizeOfNames(names: readonly string[]): number {
  return names.reduce((sum, name) => sum + NAME_BYTES + utf8Length(name), 0)
}
