/**
 * Packs the frames of a compressed link into bundles, in order. Each message has a fixed cost, and a receiver may
 * need several turns of its event loop to inflate one. Bundles therefore grow while either side is behind. Otherwise the
 * link of a busy node would lag without bound.
 */

import { Buffer } from 'node:buffer'
import { afterRealTime, realMonoMs } from '../platform/real-timers.ts'

/** MessagePack never uses this byte, so no frame between nodes begins with it. */
const BUNDLE_MARK = 0xc1
const LENGTH_BYTES = 2
/** Like a piece, a bundle is lost as a whole if its link breaks. A longer frame travels alone. */
const BUNDLE_BYTES_MAX = 32_768
/** The frames of this much time share a packet, whose headers are longer than most compressed frames. */
const GATHER_MS = 3
/** Even a busy receiver keeps up with one message in this time. */
const SLOW_GATHER_MS = 200
/** A faster stream asks for a confirmation after this many messages, and slows down after twice as many. */
const MESSAGES_PER_PING = 8

interface Outlet {
  /** Sends one message, and calls `written` later, even if the link has closed. */
  write(message: Uint8Array, written: () => void): void
  /** The other side answers once it has inflated all earlier messages. */
  ping(answered: () => void): void
}

export class BundleSender {
  /** The size of the frames that have not been passed to `write`. Other classes only read it. */
  waitingBytes = 0
  readonly #outlet: Outlet
  #waiting: Uint8Array[] = []
  #unwrittenCount = 0
  #unconfirmedCount = 0
  #isPinging = false
  #flushedMs = Number.NEGATIVE_INFINITY
  #cancelTimer: (() => void) | undefined

  constructor(outlet: Outlet) {
    this.#outlet = outlet
  }

  send(frame: Uint8Array): void {
    if (this.waitingBytes + LENGTH_BYTES + frame.length > BUNDLE_BYTES_MAX) this.flush()
    this.#waiting.push(frame)
    this.waitingBytes += LENGTH_BYTES + frame.length
    if (this.waitingBytes >= BUNDLE_BYTES_MAX) this.flush()
    else this.#scheduleFlush()
  }

  /** Passes the waiting frames on immediately. */
  flush(): void {
    this.#cancelTimer?.()
    this.#cancelTimer = undefined
    const [first, second] = this.#waiting
    if (first === undefined) return
    const message = second === undefined ? first : bundleOf(this.#waiting, this.waitingBytes)
    this.#waiting = []
    this.waitingBytes = 0
    this.#unwrittenCount++
    this.#outlet.write(message, () => {
      this.#unwrittenCount--
      this.#scheduleFlush()
    })
    this.#countUnconfirmed()
  }

  #countUnconfirmed(): void {
    const nowMs = realMonoMs()
    // An idle link needs no pings.
    if (nowMs - this.#flushedMs < SLOW_GATHER_MS) this.#unconfirmedCount++
    else if (!this.#isPinging) this.#unconfirmedCount = 0
    this.#flushedMs = nowMs
    const count = this.#unconfirmedCount
    if (this.#isPinging || count < MESSAGES_PER_PING) return
    this.#isPinging = true
    this.#outlet.ping(() => {
      this.#isPinging = false
      this.#unconfirmedCount -= count
      this.flush()
    })
  }

  /** A bundle keeps growing while it would have to wait for earlier messages anyway. */
  #scheduleFlush(): void {
    if (this.#unwrittenCount > 0 || this.#waiting.length === 0) return
    const isReceiverBehind = this.#isPinging && this.#unconfirmedCount >= 2 * MESSAGES_PER_PING
    this.#cancelTimer ??= afterRealTime(isReceiverBehind ? SLOW_GATHER_MS : GATHER_MS, () => this.flush())
  }
}

function bundleOf(frames: readonly Uint8Array[], bytes: number): Uint8Array {
  const bundle = Buffer.allocUnsafe(1 + bytes)
  let at = bundle.writeUInt8(BUNDLE_MARK)
  for (const frame of frames) {
    at = bundle.writeUInt16BE(frame.length, at)
    bundle.set(frame, at)
    at += frame.length
  }
  return bundle
}

/** The frames of a message. A malformed bundle is returned whole, and the decoder then rejects its first byte. */
export function framesOf(message: Buffer): readonly Buffer[] {
  if (message[0] !== BUNDLE_MARK || message.length > 1 + BUNDLE_BYTES_MAX) return [message]
  const frames: Buffer[] = []
  let at = 1
  while (at + LENGTH_BYTES <= message.length) {
    const start = at + LENGTH_BYTES
    at = start + message.readUInt16BE(at)
    frames.push(message.subarray(start, at))
  }
  return at === message.length && frames.length > 0 ? frames : [message]
}
