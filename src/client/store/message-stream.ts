/**
 * The reader's end of a subscription. Messages are not stored anywhere, so a slow reader loses the oldest ones and
 * receives a `gap` in their place.
 */

import type { HearsayError } from '../../core/errors.ts'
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

type MessageStreamOwner = Pick<StreamOwner, 'onEnd' | 'onReady'>

export class MessageStream<V> extends EventStream<ChannelEvent<V>> implements Subscription<V>, MessageSink {
  readonly ready: Promise<void>
  readonly #decode: LenientDecode<V>
  readonly #keys: KeyPrefix
  readonly #owner: MessageStreamOwner
  readonly #isWanted: (channel: string) => boolean
  #messages: ByteMessage[] = []
  #bytes = 0
  /** Whether the reader must receive a `gap` before the next message. */
  #hasGap = false
  #setReady = (): void => {}
  #refuse = (_: HearsayError): void => {}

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
    this.ready = new Promise((resolve, reject) => {
      this.#setReady = resolve
      this.#refuse = reject
    })
    // An application that never awaits `ready` receives the error from its next read.
    this.ready.catch(() => {})
  }

  begun(): void {
    this.#owner.onReady()
    this.#setReady()
  }

  push(message: ByteMessage): void {
    if (this.isOver || !this.#isWanted(message.channel)) return
    this.#messages.push(message)
    this.#bytes += sizeOf(message)
    while (this.#messages.length > MESSAGES_WAITING_MAX || this.#bytes > MESSAGE_BYTES_WAITING_MAX) {
      if (this.#messages.length === 1) break
      this.#takeMessage()
      this.#hasGap = true
    }
    this.wake()
  }

  /** Signals that messages may have been lost. The `gap` is delivered ahead of any queued messages. */
  gap(): void {
    if (this.isOver) return
    this.#hasGap = true
    this.wake()
  }

  override fail(error: HearsayError, isClose?: boolean): void {
    this.#refuse(error)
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

  #takeMessage(): ByteMessage {
    const message = this.#messages.shift() ?? { channel: '', payload: new Uint8Array(0) }
    this.#bytes -= sizeOf(message)
    return message
  }
}

function sizeOf({ channel, payload }: ByteMessage): number {
  return channel.length + payload.length
}
