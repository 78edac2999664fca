/**
 * Sends large frames in pieces, no faster than the client acknowledges them. As a result, queues on a slow link stay
 * short, small replies can overtake a large one, and a browser sees that a long frame is arriving.
 *
 * The window is delay-based, as in LEDBAT (RFC 6817): it grows while round-trip times stay close to their minimum.
 */

import type { Clock, Link } from '../core/ports.ts'
import { encodeNodeFrame } from '../wire/client/codec.ts'
import type { FrameWriter } from '../wire/encoding/frame-writer.ts'
import { FRAME_BYTES_MAX, PIECE_BYTES_MAX } from '../wire/encoding/limits.ts'

/** A frame up to this size is sent unsplit, and needs no acknowledgement. */
export const WHOLE_BYTES_MAX: number = 16 * 1024
const WINDOW_BYTES_MIN = 2 * WHOLE_BYTES_MAX
const WINDOW_BYTES_MAX: number = 8 * 1024 * 1024
/** The target queueing delay on the link, and also how long a small reply waits before it overtakes a large one. */
const DELAY_MS_MAX = 200

interface Queued {
  bytes: Uint8Array
  readonly isSplit: boolean
  /** The time after which the frame may overtake, monotonic ms. */
  readonly dueMs: number
}

export class ReplyPacer {
  /** The client has asked for pieces. */
  isOn = false
  queuedBytes = 0
  readonly #link: Pick<Link, 'send'>
  readonly #clock: Pick<Clock, 'monoMs'>
  #queue: Queued[] = []
  readonly #flights: { readonly bytes: number; readonly sentMs: number }[] = []
  #flightBytes = 0
  #sentBytesOfFirst = 0
  #windowBytes = 2 * WINDOW_BYTES_MIN
  #quickestMs = Number.POSITIVE_INFINITY

  constructor(link: Pick<Link, 'send'>, clock: Pick<Clock, 'monoMs'>) {
    this.#link = link
    this.#clock = clock
  }

  /** A frame stays in memory as a whole until its last piece has been sent. */
  get heldBytes(): number {
    return this.queuedBytes + this.#sentBytesOfFirst
  }

  get pieceBytes(): number {
    return Math.min(PIECE_BYTES_MAX, Math.floor(this.#windowBytes / 4))
  }

  /** Whether less than one window of data is queued. */
  get hasRoom(): boolean {
    return this.queuedBytes < this.#windowBytes
  }

  /** Sends the frame that the writer holds. On a fast link most frames are a single piece, which needs no other copy. */
  sendFrom(writer: FrameWriter, mayOvertake: boolean): void {
    const isSinglePiece = this.#isSplit(writer.length, mayOvertake) && writer.length <= this.pieceBytes
    const mayLeaveNow = this.queuedBytes === 0 && this.#flightBytes < this.#windowBytes
    if (isSinglePiece && mayLeaveNow) this.#sendPiece(writer.borrow(), false)
    else this.send(writer.take(), mayOvertake)
  }

  send(bytes: Uint8Array, mayOvertake: boolean): void {
    const isSplit = this.#isSplit(bytes.length, mayOvertake)
    if (!isSplit && this.queuedBytes === 0) {
      this.#link.send(bytes)
      return
    }
    const dueMs = mayOvertake ? this.#clock.monoMs() + DELAY_MS_MAX : Number.POSITIVE_INFINITY
    this.#queue.push({ bytes, isSplit, dueMs })
    this.queuedBytes += bytes.length
    this.drain()
  }

  clear(): void {
    this.#queue = []
    this.queuedBytes = 0
    this.#sentBytesOfFirst = 0
  }

  /** Handles the acknowledgement of the oldest piece. A client's first acknowledgement only enables pacing. */
  acknowledged(): void {
    this.isOn = true
    const flight = this.#flights.shift()
    if (flight === undefined) return
    const nowMs = this.#clock.monoMs()
    const tookMs = nowMs - flight.sentMs
    this.#flightBytes -= flight.bytes
    this.#quickestMs = Math.min(this.#quickestMs, tookMs)
    const stepBytes = tookMs < this.#quickestMs + DELAY_MS_MAX ? flight.bytes : -flight.bytes / 2
    this.#windowBytes = Math.min(WINDOW_BYTES_MAX, Math.max(WINDOW_BYTES_MIN, this.#windowBytes + stepBytes))
    const isDue = ({ dueMs }: Queued): boolean => dueMs <= nowMs
    if (this.#queue.some(isDue))
      this.#queue = [...this.#queue.filter(isDue), ...this.#queue.filter((one) => !isDue(one))]
    this.drain()
  }

  /**
   * Sends what the window allows. Queued data beyond `keptBytesMax` is sent regardless, and the link's own limits then
   * apply.
   */
  drain(keptBytesMax: number = FRAME_BYTES_MAX): void {
    this.#sentBytesOfFirst = 0
    for (let next = this.#queue[0]; next !== undefined; next = this.#queue[0]) {
      if (next.isSplit && this.#flightBytes >= this.#windowBytes && this.queuedBytes <= keptBytesMax) {
        this.#sentBytesOfFirst = next.bytes.byteOffset
        return
      }
      const bytes = next.isSplit ? next.bytes.subarray(0, this.pieceBytes) : next.bytes
      next.bytes = next.bytes.subarray(bytes.length)
      const more = next.bytes.length > 0
      if (!more) this.#queue.shift()
      this.queuedBytes -= bytes.length
      if (next.isSplit) this.#sendPiece(bytes, more)
      else this.#link.send(bytes)
    }
  }

  #isSplit(frameBytes: number, mayOvertake: boolean): boolean {
    return this.isOn && !mayOvertake && frameBytes > WHOLE_BYTES_MAX
  }

  #sendPiece(bytes: Uint8Array, more: boolean): void {
    this.#link.send(encodeNodeFrame({ kind: 'piece', id: 0, bytes, more }))
    this.#flights.push({ bytes: bytes.length, sentMs: this.#clock.monoMs() })
    this.#flightBytes += bytes.length
  }
}
