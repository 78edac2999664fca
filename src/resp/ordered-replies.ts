/**
 * Sends replies in the order of their requests. A write is answered when the log holds it, so the replies behind it
 * wait, also those of reads. Writes that the log takes together are answered together.
 */

import type { Timers } from '../core/ports.ts'
import { BUFFER_BYTES, ReplyWriter } from './reply-writer.ts'

/** Replies that are ready, or the place of one that is not. */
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
  /** Before the replies in the writer. */
  #slots: ReplySlot[] = []
  #slotBytes = 0
  /** Slots without a reply. */
  #missing = 0
  #isFlushDue = false

  /** `checkGrowth`: as for a `ReplyWriter`. */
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

  /** Replies that wait for a write, and those between them. */
  get waiting(): number {
    return this.#slots.length
  }

  /** Bytes of all replies that are not sent yet. */
  get bytes(): number {
    return this.#slotBytes + this.writer.length
  }

  /** Keeps the next place for a reply, which `fill` puts there. */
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
    // One commit of the log answers many writes, one after the other. The last of them sends all replies.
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

  /** Short buffers share one write to the socket. To join long ones would need their memory twice. */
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
