/**
 * The reader's end of a subscription. Messages are not stored anywhere, so a slow reader loses the oldest ones and
 * receives a `gap` in their place.
 *
 * One turn of the event loop can deliver more messages than the limits allow before even the fastest reader runs. A
 * reader that has been waiting for messages therefore gets higher limits until the end of that turn.
 */

import type { HearsayError } from '../../core/errors.ts'
import type { Timers } from '../../core/ports.ts'
import type { KeyPrefix } from '../calls/key-prefix.ts'
import { LEFT_OUT, type LenientDecode } from '../codecs/value-decoder.ts'
import type { ByteMessage, MessageSink } from './byte-store.ts'
import { EventStream } from './event-stream.ts'
import type { ChannelEvent, Subscription } from './store.ts'
import type { StreamOwner } from './watch-stream.ts'

/** The maximum number of messages queued for one reader. */
export const MESSAGES_WAITING_MAX = 1_000
/** The maximum total size of their channels and values. A single message may exceed it. */
export const MESSAGE_BYTES_WAITING_MAX: number = 8 * 1024 * 1024
/** Both limits are this many times higher during a burst. */
export const BURST_FACTOR = 10

interface MessageStreamOwner extends Pick<StreamOwner, 'onEnd' | 'onReady'> {
  readonly timers: Pick<Timers, 'afterTurn'>
}

export class MessageStream<V> extends EventStream<ChannelEvent<V>> implements Subscription<V>, MessageSink {
  readonly ready: Promise<void>
  readonly #decode: LenientDecode<V>
  readonly #keys: KeyPrefix
  readonly #owner: MessageStreamOwner
  readonly #isWanted: (channel: string) => boolean
  #messages: ByteMessage[] = []
  #bytes = 0
  /** A reader earns one burst by waiting for a message, so a stalled reader gets no further ones. */
  #burst: 'unearned' | 'earned' | 'running' = 'unearned'
  /** Whether the reader must receive a `gap` before the next message. */
  #hasGap = false
  readonly #whenReady = Promise.withResolvers<void>()

  constructor(
    decode: LenientDecode<V>,
    keys: KeyPrefix,
    owner: MessageStreamOwner,
    isWanted: (channel: string) => boolean,
  ) {
    super()
    this.#isWanted = isWanted
    this.#decode = decode
    this.#keys = keys
    this.#owner = owner
    this.ready = this.#whenReady.promise
    // An application that never awaits `ready` receives the error from its next read.
    this.ready.catch(() => {})
  }

  begun(): void {
    this.#owner.onReady()
    this.#whenReady.resolve()
  }

  push(message: ByteMessage): void {
    if (this.isOver || !this.#isWanted(message.channel)) return
    this.#messages.push(message)
    this.#bytes += sizeOf(message)
    if (this.#burst === 'unearned' && this.hasWaitingReader) this.#burst = 'earned'
    if (this.#burst === 'earned' && this.#exceedsLimits(1)) this.#beginBurst()
    this.#dropOldest()
    this.wake()
  }

  /** Signals that messages may have been lost. The `gap` is delivered ahead of any queued messages. */
  gap(): void {
    if (this.isOver) return
    this.#hasGap = true
    this.wake()
  }

  override fail(error: HearsayError, isClose?: boolean): void {
    this.#whenReady.reject(error)
    super.fail(error, isClose)
  }

  protected take(): ChannelEvent<V> | undefined {
    if (this.#hasGap) {
      this.#hasGap = false
      return { type: 'gap' }
    }
    while (this.#messages.length > 0) {
      const { channel, payload } = this.#takeMessage()
      const value = this.#decode(payload, channel, LEFT_OUT)
      if (value !== LEFT_OUT) return { type: 'message', channel: this.#keys.shorten(channel), value }
    }
    return undefined
  }

  protected clear(): void {
    this.#messages = []
    this.#bytes = 0
    this.#hasGap = false
  }

  protected left(): void {
    this.#owner.onEnd()
  }

  #beginBurst(): void {
    this.#burst = 'running'
    this.#owner.timers.afterTurn(() => {
      this.#burst = this.hasWaitingReader ? 'earned' : 'unearned'
      this.#dropOldest()
    })
  }

  #dropOldest(): void {
    const factor = this.#burst === 'running' ? BURST_FACTOR : 1
    while (this.#exceedsLimits(factor)) {
      this.#takeMessage()
      this.#hasGap = true
    }
  }

  #exceedsLimits(factor: number): boolean {
    const count = this.#messages.length
    return count > factor * MESSAGES_WAITING_MAX || (count > 1 && this.#bytes > factor * MESSAGE_BYTES_WAITING_MAX)
  }

  #takeMessage(): ByteMessage {
    const message = this.#messages.shift() ?? { channel: '', payload: new Uint8Array(0) }
    this.#bytes -= sizeOf(message)
    return message
  }
}

function sizeOf({ channel, payload }: ByteMessage): number {
  return channel.length + payload.length
}
