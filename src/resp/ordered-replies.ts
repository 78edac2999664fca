/**
 * Sends replies in the order of their requests. A write is acknowledged once it is in the log, so all later replies
 * wait for it, including those of reads. The replies to the writes of one group commit are sent together.
 */

import type { Timers } from '../core/ports.ts'
import { BUFFER_BYTES, ReplyWriter } from './reply-writer.ts'

/** Replies that are ready to send, or a placeholder for a pending reply. */
export interface ReplySlot {
  bytes: readonly Buffer[] | undefined
  /** The client wants no reply to this command. */
  readonly isMuted: boolean
}

export class OrderedReplies {
  readonly writer: ReplyWriter
  readonly #send: (bytes: Buffer) => void
  readonly #flushed: () => void
  readonly #timers: Pick<Timers, 'afterTurn'>
  /** The slots precede the replies in `writer`. */
  #slots: ReplySlot[] = []
  #slotBytes = 0
  /** The number of slots that are not filled yet. */
  #missing = 0
  #isFlushDue = false

  /** `checkGrowth` is passed to the `ReplyWriter`. */
  constructor(
    timers: Pick<Timers, 'afterTurn'>,
    send: (bytes: Buffer) => void,
    flushed: () => void = () => {},
    checkGrowth?: (bytes: number) => void,
  ) {
    this.#flushed = flushed
    this.writer = new ReplyWriter(checkGrowth)
    this.#timers = timers
    this.#send = send
  }

  /** The number of unsent slots, whether filled or not. */
  get waiting(): number {
    return this.#slots.length
  }

  /** Bytes of all replies that are not sent yet. */
  get bytes(): number {
    return this.#slotBytes + this.writer.length
  }

  /** Reserves the next position for a reply that `fill` will supply. */
  place(slot: ReplySlot): void {
    this.#slotBytes += this.writer.length
    if (this.writer.length > 0) this.#slots.push({ bytes: this.writer.take(), isMuted: false })
    this.#slots.push(slot)
    this.#missing++
  }

  fill(slot: ReplySlot, reply: readonly Buffer[]): void {
    slot.bytes = slot.isMuted ? [] : reply
    for (const { length } of slot.bytes) this.#slotBytes += length
    this.#missing--
    // A group commit fills many slots in succession, and the last one sends all the replies.
    if (this.#missing === 0) this.flush()
    else this.flushSoon()
  }

  /** Sends what is ready at the end of this turn. */
  flushSoon(): void {
    if (this.#isFlushDue) return
    this.#isFlushDue = true
    this.#timers.afterTurn(() => this.flush())
  }

  /** Sends all replies before the first one that is not ready. */
  flush(): void {
    this.#isFlushDue = false
    const buffers: Buffer[] = []
    let ready = 0
    for (const { bytes } of this.#slots) {
      if (bytes === undefined) break
      ready++
      for (const buffer of bytes) buffers.push(buffer)
    }
    for (const { length } of buffers) this.#slotBytes -= length
    if (ready > 0) this.#slots = this.#slots.slice(ready)
    if (this.#slots.length === 0 && this.writer.length > 0)
      for (const buffer of this.writer.take()) buffers.push(buffer)
    this.#sendAll(buffers)
    this.#flushed()
  }

  /**
   * Short buffers are concatenated into one socket write. Long ones are not, because that would double their memory.
   */
  #sendAll(buffers: readonly Buffer[]): void {
    let short: Buffer[] = []
    for (const buffer of buffers) {
      if (buffer.length >= BUFFER_BYTES / 2) {
        this.#sendJoined(short)
        short = []
        this.#send(buffer)
      } else if (buffer.length > 0) short.push(buffer)
    }
    this.#sendJoined(short)
  }

  #sendJoined(buffers: readonly Buffer[]): void {
    const [first] = buffers
    if (first !== undefined) this.#send(buffers.length === 1 ? first : Buffer.concat(buffers))
  }
}
