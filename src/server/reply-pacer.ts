/**
 * Sends large frames in pieces, no faster than the client acknowledges them. So the buffers of a slow line stay short, small
 * replies can overtake a large one, and a browser sees that a long frame is arriving.
 *
 * The window follows the delay, as in LEDBAT (RFC 6817): it grows while pieces take little longer than the quickest one.
 */

import type { Clock, Link } from '../core/ports.ts'
import { encodeNodeFrame } from '../wire/client/codec.ts'
import { FRAME_BYTES_MAX } from '../wire/encoding/limits.ts'

/** A frame up to this size leaves whole, and needs no acknowledgement. */
export const WHOLE_BYTES_MAX: number = 16 * 1024
const WINDOW_BYTES_MIN = 2 * WHOLE_BYTES_MAX
const WINDOW_BYTES_MAX: number = 8 * 1024 * 1024
const PIECE_BYTES_MAX: number = 256 * 1024
/** The delay that pieces may add on the line, and that a small reply waits before it overtakes, in ms. */
const DELAY_MS_MAX = 200

interface Queued {
  bytes: Uint8Array
  readonly isSplit: boolean
  /** From when on the frame may overtake, monotonic ms. */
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

  /** A frame stays in memory as a whole until its last piece has left. */
  get heldBytes(): number {
    return this.queuedBytes + this.#sentBytesOfFirst
  }

  get pieceBytes(): number {
    return Math.min(PIECE_BYTES_MAX, Math.floor(this.#windowBytes / 4))
  }

  /** A further frame would not have to wait long. */
  get hasRoom(): boolean {
    return this.queuedBytes < this.#windowBytes
  }

  send(bytes: Uint8Array, mayOvertake: boolean): void {
    const isSplit = this.isOn && !mayOvertake && bytes.length > WHOLE_BYTES_MAX
    if (!isSplit && this.queuedBytes === 0) {
      this.#link.send(bytes)
      return
    }
    const dueMs = mayOvertake ? this.#clock.monoMs() + DELAY_MS_MAX : Number.POSITIVE_INFINITY
    this.#queue.push({ bytes, isSplit, dueMs })
    this.queuedBytes += bytes.length
    this.drain()
  }

  /** The client has received the oldest piece. Its first such message only asks for pieces. */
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

  /** Sends what the window allows. Beyond `keptBytesMax` the link takes the rest, and its own limits apply. */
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
      this.#link.send(next.isSplit ? encodeNodeFrame({ kind: 'piece', id: 0, bytes, more }) : bytes)
      if (!next.isSplit) continue
      this.#flights.push({ bytes: bytes.length, sentMs: this.#clock.monoMs() })
      this.#flightBytes += bytes.length
    }
  }
}
