/**
 * Delays messages from other nodes until this node has the writes that preceded them, so that a subscriber can read the
 * data to which a message refers. If the writes do not arrive in time, the message is delivered without them.
 *
 * The messages of each run stay in order. A message overtakes those of another run of its node only if they still lack
 * their writes, which may have been lost with that run.
 */

import type { HearsayError } from '../../core/errors.ts'
import { nameOf, type OriginId } from '../../core/model/origin.ts'
import type { VectorEntries } from '../../core/model/version-vector.ts'
import type { Clock, Timers } from '../../core/ports.ts'
import type { EarlierWrites, Published } from '../../wire/peer/signal-content.ts'
import type { Serial } from './signals.ts'

/** The longest time that a message is delayed. It allows for writes that arrive with a long pull. */
const WAIT_MS_MAX = 60_000
/** The retry interval while the host cannot wait for writes, because it is still joining or knows only their hash. */
const RETRY_MS = 100
/** The approximate memory overhead of a message, excluding its payload. */
const MESSAGE_BYTES = 500

/** The part of the host that reports whether writes have arrived. */
export interface WritesBefore {
  readonly isReplicating: boolean
  covers(seen: VectorEntries): boolean
  coversRest(writes: EarlierWrites): boolean
  cover(seen: VectorEntries, withinMs: number, done: (error: HearsayError | undefined) => void): void
}

interface Held {
  readonly message: Published
  readonly serial: Serial
  readonly untilMs: number
  /** The wait is over, whether the writes have come or not. */
  isDue: boolean
}

export class HeldMessages {
  readonly #api: WritesBefore
  readonly #clock: Pick<Clock, 'monoMs'>
  readonly #timers: Pick<Timers, 'after'>
  readonly #deliver: (message: Published, serial: Serial) => void
  /** By run. The first message of each list waits for its writes, the others for the first. */
  readonly #waiting = new Map<OriginId, Held[]>()
  /** Above this size, further messages that would have to wait are lost. */
  readonly #bytesMax: () => number
  #bytes = 0

  constructor(
    api: WritesBefore,
    clock: Pick<Clock, 'monoMs'>,
    timers: Pick<Timers, 'after'>,
    bytesMax: () => number,
    deliver: (message: Published, serial: Serial) => void,
  ) {
    this.#api = api
    this.#clock = clock
    this.#timers = timers
    this.#bytesMax = bytesMax
    this.#deliver = deliver
  }

  add(message: Published, serial: Serial): void {
    const { author } = serial
    const { isReplicating } = this.#api
    const waiting = this.#waiting.get(author) ?? []
    if (waiting.length === 0 && (!isReplicating || this.#hasWritesBefore(message))) {
      this.#deliverFormerRuns(author)
      this.#deliver(message, serial)
      return
    }
    if (this.#bytes > this.#bytesMax()) return
    waiting.push({ message, serial, untilMs: this.#clock.monoMs() + WAIT_MS_MAX, isDue: false })
    this.#waiting.set(author, waiting)
    this.#bytes += sizeOf(message)
    if (waiting.length === 1 || !isReplicating) this.#deliverReady(author, waiting)
  }

  #hasWritesBefore(message: Published): boolean {
    return this.#api.covers(message.after) && this.#api.coversRest(message)
  }

  /**
   * The hash of a publisher that was far behind may never be explained. Its node only gains writes, so those before a
   * later message include the omitted ones.
   */
  #isProvenBy({ message, serial }: Held, last: Held): boolean {
    const isLater = last.serial.number > serial.number
    if (message.restHash === undefined || !isLater) return false
    return this.#api.covers(message.after) && this.#hasWritesBefore(last.message)
  }

  #deliverReady(author: OriginId, waiting: Held[]): void {
    this.#deliverFormerRuns(author)
    this.#deliverFirst(waiting)
    const [first] = waiting
    if (first !== undefined) this.#waitFor(author, waiting, first)
    // A former list may end after the next one has begun.
    else if (this.#waiting.get(author) === waiting) this.#waiting.delete(author)
  }

  /** The waits of several runs end in any order, even if their writes arrive together. */
  #deliverFormerRuns(author: OriginId): void {
    for (const [run, waiting] of this.#waiting) {
      if (run === author) return
      if (nameOf(run) === nameOf(author)) this.#deliverFirst(waiting)
    }
  }

  /** Delivers the messages of a list up to the first one that must wait. */
  #deliverFirst(waiting: Held[]): void {
    for (let first = waiting[0]; first !== undefined; first = waiting[0]) {
      const { message, serial } = first
      const mayWait = !first.isDue && this.#api.isReplicating
      if (mayWait && !this.#hasWritesBefore(message) && !this.#isProvenBy(first, waiting.at(-1) ?? first)) return
      waiting.shift()
      this.#bytes -= sizeOf(message)
      this.#deliver(message, serial)
    }
  }

  #waitFor(author: OriginId, waiting: Held[], first: Held): void {
    const leftMs = Math.max(0, first.untilMs - this.#clock.monoMs())
    this.#api.cover(first.message.after, leftMs, (error) => {
      // The node will not receive the writes any more. Its subscribers learn of the gap when their connections end.
      if (error?.code === 'ERR_CLOSED') return
      const hasWrites = error === undefined && this.#api.coversRest(first.message)
      first.isDue = hasWrites || this.#clock.monoMs() >= first.untilMs
      if (first.isDue) this.#deliverReady(author, waiting)
      else this.#timers.after(RETRY_MS, () => this.#deliverReady(author, waiting))
    })
  }
}

function sizeOf({ payload }: Published): number {
  return MESSAGE_BYTES + payload.length
}
