/**
 * The subscriptions of a client to published messages. They outlive its connections: on the next one they go on, and each
 * reader learns that messages may be missing. A message may reach the next node only after the client has moved there, so
 * each subscription drops the messages that are not newer than those from its former connections.
 */

import { HearsayError } from '../../core/errors.ts'
import type { Reply } from '../../wire/client/messages.ts'
import { SERIALS } from '../../wire/peer/hello-features.ts'
import type { MessageSink } from '../store/byte-store.ts'
import type { RequestBatcher } from './request-batcher.ts'

/** Open subscriptions of one client; a node serves no more. */
const SUBSCRIPTIONS_MAX = 256
/** A subscription remembers the latest messages of this many runs of nodes. Beyond that it forgets the first run. */
const AUTHORS_MAX = 1_024

type MessageReply = Extract<Reply, { kind: 'message' }>

interface RemoteSubscription {
  readonly prefix: string
  readonly sink: MessageSink
  readonly fail: (error: HearsayError) => void
  /** Id on the present connection; 0 without one. */
  id: number
  /** A node has passed messages on. */
  isBegun: boolean
  /** Author → the highest number that the subscription has received. */
  readonly latest: Map<string, number>
  /** The same at the end of the previous connection. */
  former: ReadonlyMap<string, number>
}

export class RemoteMessages {
  readonly #requestBatcher: RequestBatcher
  readonly #notReady: (error: HearsayError) => void
  readonly #all = new Set<RemoteSubscription>()
  readonly #byId = new Map<number, RemoteSubscription>()

  /** `notReady`: the node passes no messages on yet; look for another one. */
  constructor(requestBatcher: RequestBatcher, notReady: (error: HearsayError) => void) {
    this.#requestBatcher = requestBatcher
    this.#notReady = notReady
  }

  open(prefix: string, sink: MessageSink, fail: (error: HearsayError) => void): () => void {
    if (this.#all.size >= SUBSCRIPTIONS_MAX)
      throw new HearsayError('ERR_OVERLOADED', `at most ${SUBSCRIPTIONS_MAX} subscriptions may be open`)
    const subscription: RemoteSubscription = {
      prefix,
      sink,
      fail,
      id: 0,
      isBegun: false,
      latest: new Map(),
      former: new Map(),
    }
    if (this.#requestBatcher.getLink().status === 'open') this.#subscribe(subscription)
    this.#all.add(subscription)
    return () => this.#drop(subscription)
  }

  get size(): number {
    return this.#all.size
  }

  opened(): void {
    for (const subscription of [...this.#all])
      try {
        this.#subscribe(subscription)
      } catch (error) {
        // The node has an older version.
        if (!(error instanceof HearsayError)) throw error
        subscription.fail(error)
      }
  }

  lost(): void {
    this.#byId.clear()
    for (const subscription of this.#all) {
      subscription.id = 0
      subscription.former = new Map(subscription.latest)
    }
  }

  /** Handles a reply. Returns whether it belongs to a subscription. */
  take(reply: Reply): boolean {
    if (reply.kind !== 'message' && reply.kind !== 'error') return false
    const subscription = this.#byId.get(reply.id)
    if (subscription === undefined) return false
    if (reply.kind === 'message') deliver(subscription, reply)
    else if (reply.code === 'ERR_NOT_READY') this.#notReady(new HearsayError(reply.code, reply.message))
    else subscription.fail(new HearsayError(reply.code, reply.message))
    return true
  }

  failAll(error: HearsayError): void {
    for (const subscription of [...this.#all]) subscription.fail(error)
  }

  #subscribe(subscription: RemoteSubscription): void {
    const link = this.#requestBatcher.getLink()
    const isFirst = this.#byId.size === 0
    if (isFirst && link.node?.features.includes(SERIALS))
      this.#requestBatcher.add({ kind: 'serials', id: link.nextId() })
    const id = link.nextId()
    this.#requestBatcher.add({ kind: 'subscribe', id, prefix: subscription.prefix })
    subscription.id = id
    this.#byId.set(id, subscription)
  }

  #drop(subscription: RemoteSubscription): void {
    if (!this.#all.delete(subscription) || subscription.id === 0) return
    this.#byId.delete(subscription.id)
    this.#requestBatcher.addIfOpen({
      kind: 'unwatch',
      id: this.#requestBatcher.getLink().nextId(),
      watch: subscription.id,
    })
  }
}

/** Older nodes send no serials, so their messages cannot be recognized. */
function mayBeRepeated({ former }: RemoteSubscription, { serial }: MessageReply): boolean {
  return serial !== undefined && serial.number <= (former.get(serial.author) ?? 0)
}

function remember({ latest }: RemoteSubscription, { serial }: MessageReply): void {
  if (serial === undefined) return
  latest.set(serial.author, Math.max(serial.number, latest.get(serial.author) ?? 0))
  if (latest.size <= AUTHORS_MAX) return
  const [first = ''] = latest.keys()
  latest.delete(first)
}

function deliver(subscription: RemoteSubscription, reply: MessageReply): void {
  const { message, isGap } = reply
  const { sink, isBegun } = subscription
  if (message !== undefined) {
    if (isGap) sink.gap()
    if (mayBeRepeated(subscription, reply)) return
    remember(subscription, reply)
    sink.push(message)
  } else if (isGap || isBegun) sink.gap()
  else {
    subscription.isBegun = true
    sink.begun()
  }
}
