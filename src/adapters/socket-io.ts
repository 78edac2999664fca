/**
 * The package entry `hearsay/socket.io`: an adapter by which socket.io servers at several nodes work as one. Broadcasts
 * reach the clients of all servers, and `fetchSockets` finds them.
 *
 * The servers of a namespace such as `/chat` publish on the channel `socket.io/chat#`, and answer each other on
 * `socket.io/chat#ID`. Messages arrive at most once, and nobody stores them. A server never waits for its node before it
 * serves its own clients.
 *
 * @module hearsay/socket.io
 */

import {
  Adapter,
  type BroadcastOptions,
  type ClusterAdapter,
  type ClusterAdapterOptions,
  ClusterAdapterWithHeartbeat,
  type ClusterMessage,
  type ClusterResponse,
  MessageType,
} from 'socket.io-adapter'
import { inCallerContext } from '../client/calls/caller-context.ts'
import { wholeMs } from '../client/calls/durations.ts'
import type { Flexible } from '../client/calls/flexible.ts'
import { asInternalRead } from '../client/calls/internal-read.ts'
import { callRules, checkOptions, LENIENT, ruleFor, uses, warns } from '../client/calls/option-rules.ts'
import { bytes } from '../client/codecs/codec.ts'
import type { ByteMessage } from '../client/store/byte-store.ts'
import type { Store } from '../client/store/store.ts'
import { inMicrotask } from '../client/universal-timers.ts'
import { ChannelRouter } from './channel-router.ts'
import { CircuitBreaker, type OutageOptions } from './circuit-breaker.ts'
import { fitKey } from './key-digest.ts'
import { decode, encode } from './socket-io-message.ts'
import { subscriberOf } from './store-settings.ts'

export type { OutageOptions }

/** How long a closing adapter waits for a connection in order to notify the other servers. */
const GOODBYE_MS = 1_000
/** The methods of socket.io's default adapter, which act only on the sockets of this server. */
const local = Adapter.prototype

const OPTIONS = callRules<ClusterAdapterOptions & OutageOptions>('createAdapter', {
  ...LENIENT,
  ...uses('timeout', 'heartbeatInterval', 'heartbeatTimeout'),
  ...ruleFor(['key', 'prefix', 'channelPrefix'], warns('to keep applications apart, pass store.sub(prefix)')),
})

/**
 * Returns the `adapter` option for a socket.io server: `new Server({ adapter: createAdapter(node) })`. Servers
 * communicate if their stores belong to the same cluster and have the same prefix.
 *
 * If messages cannot be sent or may have been missed, the adapter emits `error`: `io.of('/').adapter.on('error', …)`.
 * Without a listener it emits one process warning, and no further one until it has successfully sent a message.
 */
export function createAdapter(
  store: Pick<Store<unknown>, 'sub'>,
  options: Flexible<ClusterAdapterOptions & OutageOptions> = {},
): (namespace: { readonly name: string }) => ClusterAdapter {
  checkOptions(OPTIONS, options)
  const channels = store.sub('socket.io', bytes)
  const breaker = new CircuitBreaker(channels, options.timeout)
  const router = new ChannelRouter(subscriberOf(channels), '/')
  const heartbeats = Object.entries(options).filter(([name]) => name.startsWith('heartbeat'))
  const settings = { ...options, ...Object.fromEntries(heartbeats.map(([name, ms]) => [name, wholeMs(ms)])) }
  // socket.io calls this with `new`, so it cannot be an arrow function.
  return function adapterOf(namespace) {
    return new HearsayAdapter(namespace, channels, router, breaker, settings as ClusterAdapterOptions)
  }
}

class HearsayAdapter extends ClusterAdapterWithHeartbeat {
  readonly #store: Store<Uint8Array>
  readonly #breaker: CircuitBreaker
  readonly #channel: string
  readonly #router: ChannelRouter
  /** The calls that are waiting for answers from other servers. */
  readonly #questions = new Set<Promise<unknown>>()
  #stopListening: (() => void) | undefined
  #isClosed = false
  #hasWarned = false
  #lastPublished: Promise<unknown> = Promise.resolve()

  constructor(
    namespace: { readonly name: string },
    store: Store<Uint8Array>,
    router: ChannelRouter,
    breaker: CircuitBreaker,
    options: ClusterAdapterOptions,
  ) {
    super(namespace, options)
    this.#store = store
    this.#router = router
    this.#breaker = breaker
    this.#channel = fitKey(store, `${namespace.name}#`, '/', this.uid.length)
    this.#listen()
  }

  /** socket.io calls this only since 4.8.2, so the constructor does the work. */
  override init(): void {}

  /**
   * Resolves when the other servers have been notified, so that the store can be closed. The adapter stays usable,
   * because listeners of `disconnect` may run later: with `cleanupEmptyChildNamespaces`, the last one always does.
   */
  override async close(): Promise<void> {
    this.#isClosed = true
    super.close()
    this.#stopListeningIfDone()
    await Promise.allSettled(this.#questions)
    await this.#lastPublished
  }

  // The base class serves local sockets only after an `await`. By then the caller may have changed the payload or the
  // members of a room, so the next four methods publish their message themselves, and act immediately. They are not
  // `async`: socket.io ignores their promises, so a payload that cannot be encoded would terminate the process.

  override broadcast(packet: unknown, options: BroadcastOptions): Promise<void> {
    this.#forward(MessageType.BROADCAST, options, { packet })
    local.broadcast.call(this, packet, options)
    return Promise.resolve()
  }

  override addSockets(options: BroadcastOptions, rooms: string[]): Promise<void> {
    this.#forward(MessageType.SOCKETS_JOIN, options, { rooms })
    local.addSockets.call(this, options, rooms)
    return Promise.resolve()
  }

  override delSockets(options: BroadcastOptions, rooms: string[]): Promise<void> {
    this.#forward(MessageType.SOCKETS_LEAVE, options, { rooms })
    local.delSockets.call(this, options, rooms)
    return Promise.resolve()
  }

  override disconnectSockets(options: BroadcastOptions, close: boolean): Promise<void> {
    this.#forward(MessageType.DISCONNECT_SOCKETS, options, { close })
    local.disconnectSockets.call(this, options, close)
    return Promise.resolve()
  }

  override broadcastWithAck(
    packet: unknown,
    options: BroadcastOptions,
    onClientCount: (count: number) => void,
    ack: (...answer: unknown[]) => void,
  ): void {
    super.broadcastWithAck(packet, options, inCallerContext(onClientCount), inCallerContext(ack))
  }

  override fetchSockets(options: BroadcastOptions): Promise<unknown[]> {
    return options.flags?.local ? super.fetchSockets(options) : this.#ask(() => super.fetchSockets(options))
  }

  override async serverSideEmit(packet: unknown[]): Promise<void> {
    const ack = packet.at(-1)
    if (typeof ack !== 'function') return super.serverSideEmit(packet)
    const emit = (): Promise<unknown[]> =>
      new Promise((resolve) =>
        super.serverSideEmit([...packet.slice(0, -1), (...answer: unknown[]) => resolve(answer)]),
      )
    ack(...(await this.#ask(emit).catch((error: unknown) => [error, []])))
  }

  protected override async doPublish(message: ClusterMessage): Promise<string> {
    void this.#send(this.#channel, message)
    // An offset would let clients request missed messages, but messages are not stored.
    return ''
  }

  protected override doPublishResponse(requester: string, response: ClusterResponse): Promise<void> {
    return this.#send(this.#channel + requester, response)
  }

  #listen(): void {
    this.#stopListening ??= this.#router.listen(this.#channel, [this.#channel, this.#channel + this.uid], {
      begun: inCallerContext(() => this.#greet()),
      gap: inCallerContext(() => this.#recoverFromGap()),
      failed: inCallerContext((error) => this.#report(`this server receives no messages: ${error}`, error)),
      push: inCallerContext((message) => this.#receive(message)),
    })
  }

  /** A closed adapter listens only while it expects answers. */
  #stopListeningIfDone(): void {
    if (!this.#isClosed || this.#questions.size > 0) return
    this.#stopListening?.()
    this.#stopListening = undefined
  }

  /** Sends an operation on the selected sockets to the other servers, unless it is local. */
  #forward(type: MessageType, { rooms, except, flags }: BroadcastOptions, fields: object): void {
    if (flags?.local) return
    const opts = { rooms: [...rooms], except: [...(except ?? [])], flags }
    this.publish({ type, data: { ...fields, opts } } as ClusterMessage)
  }

  /**
   * During an outage, socket.io forgets the other servers and returns only local results. An additional read from the
   * store makes the call fail instead.
   */
  async #ask<T>(question: () => Promise<T>): Promise<T> {
    const { deadline } = this.#breaker
    this.#listen()
    const asked = this.#breaker.run(() =>
      Promise.all([question(), this.#store.has(this.#channel, asInternalRead(deadline))]),
    )
    this.#questions.add(asked)
    try {
      const [answer] = await asked
      return answer
    } finally {
      this.#questions.delete(asked)
      this.#stopListeningIfDone()
    }
  }

  /** During an outage a message still waits in the client, because the node may return before its deadline. */
  async #send(channel: string, message: ClusterMessage | ClusterResponse): Promise<void> {
    try {
      const deadline = this.#isClosed ? { timeout: GOODBYE_MS } : this.#breaker.deadline
      const published = this.#store.publish(channel, encode(message), deadline)
      this.#lastPublished = published.catch(() => {})
      // Any message makes the other servers count this one again, and wait for its answers.
      if (this.#isClosed && message.type !== MessageType.ADAPTER_CLOSE) super.close()
      await this.#breaker.run(() => published)
      this.#hasWarned = false
    } catch (error) {
      this.#report(`the other servers may miss a message: ${error}`, error)
    }
  }

  #report(why: string, cause?: unknown): void {
    if (this.#isClosed) return
    const error = new Error(`hearsay/socket.io: ${why}`, { cause })
    if (this.listenerCount('error') > 0) this.emit('error', error)
    else if (!this.#hasWarned) process.emitWarning(error)
    this.#hasWarned = true
  }

  #recoverFromGap(): void {
    this.#report('this server may have missed messages')
    this.#greet()
  }

  /** Asks the other servers to announce themselves. */
  #greet(): void {
    if (!this.#isClosed) super.init()
  }

  #receive({ channel, payload }: ByteMessage): void {
    try {
      const message = decode(payload)
      // An exception in the application's listeners must not be mistaken for a malformed message.
      inMicrotask(() => this.onMessage(message))
    } catch (error) {
      process.emitWarning(`socket.io: dropped a message on ${channel}, which no server has sent: ${error}`)
    }
  }
}
