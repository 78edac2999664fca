/**
 * The callers that wait for the log, by the id of their write. The log completes writes in order, so they fit in a ring
 * buffer. Each caller occupies a few array elements, because an object would survive until the reply and burden the
 * garbage collector.
 */

import type { WriteDone } from './host-api.ts'

/** A power of two. */
const SLOTS_MIN = 64
/** A ring with more slots than this shrinks when it becomes empty. */
const SLOTS_KEPT = 16_384
/** The number of elements per slot in `#figures`. */
const FIGURES = 3

/** A caller and its write. A class, because V8 pretenures object literals (see `core/model/entry.ts`). */
export class WaitingWrite {
  readonly done: WriteDone<unknown>
  readonly ticket: unknown
  readonly keys: number
  /** The monotonic time of the call. */
  readonly sinceMs: number

  constructor(done: WriteDone<unknown>, ticket: unknown, keys: number, sinceMs: number) {
    this.done = done
    this.ticket = ticket
    this.keys = keys
    this.sinceMs = sinceMs
  }
}

export class WaitingWrites {
  count = 0
  /** The size of the keys and values of all waiting writes. */
  bytes = 0
  /** `undefined` marks a free slot. */
  #dones: (WriteDone<unknown> | undefined)[] = new Array(SLOTS_MIN).fill(undefined)
  #tickets: unknown[] = new Array(SLOTS_MIN).fill(undefined)
  /** For each slot: the number of keys, the time of the call, and the size in bytes. */
  #figures = new Float64Array(FIGURES * SLOTS_MIN)
  /** The ids of the oldest waiting write and of the next write. */
  #first = 1
  #next = 1

  /** Returns the id of the write. Ids start at 1. */
  add(done: WriteDone<unknown>, ticket: unknown, keys: number, sinceMs: number, bytes: number): number {
    if (this.#next - this.#first === this.#dones.length) this.#resize(2 * this.#dones.length)
    const at = this.#next & (this.#dones.length - 1)
    this.#dones[at] = done
    this.#tickets[at] = ticket
    this.#figures[FIGURES * at] = keys
    this.#figures[FIGURES * at + 1] = sinceMs
    this.#figures[FIGURES * at + 2] = bytes
    this.count++
    this.bytes += bytes
    return this.#next++
  }

  /** Removes and returns a caller; `undefined` if its write has been answered. */
  take(number: number): WaitingWrite | undefined {
    if (number < this.#first || number >= this.#next) return undefined
    const at = number & (this.#dones.length - 1)
    const done = this.#dones[at]
    if (done === undefined) return undefined
    const ticket = this.#tickets[at]
    this.#dones[at] = undefined
    this.#tickets[at] = undefined
    this.count--
    this.bytes -= this.#figures[FIGURES * at + 2] ?? 0
    const waiting = new WaitingWrite(
      done,
      ticket,
      this.#figures[FIGURES * at] ?? 0,
      this.#figures[FIGURES * at + 1] ?? 0,
    )
    if (this.count === 0 && this.#dones.length > SLOTS_KEPT) {
      this.#first = this.#next
      this.#resize(SLOTS_MIN)
    }
    while (this.#first < this.#next && this.#dones[this.#first & (this.#dones.length - 1)] === undefined) this.#first++
    return waiting
  }

  /** Removes and returns all callers, in order. */
  takeAll(): WaitingWrite[] {
    const all: WaitingWrite[] = []
    for (let number = this.#first; number < this.#next; number++) {
      const waiting = this.take(number)
      if (waiting !== undefined) all.push(waiting)
    }
    return all
  }

  /** `slots` must be a power of two, and at least the number in use. */
  #resize(slots: number): void {
    const [dones, tickets, figures] = [this.#dones, this.#tickets, this.#figures]
    this.#dones = new Array(slots).fill(undefined)
    this.#tickets = new Array(slots).fill(undefined)
    this.#figures = new Float64Array(FIGURES * slots)
    for (let number = this.#first; number < this.#next; number++) {
      const from = number & (dones.length - 1)
      const to = number & (slots - 1)
      this.#dones[to] = dones[from]
      this.#tickets[to] = tickets[from]
      this.#figures.set(figures.subarray(FIGURES * from, FIGURES * (from + 1)), FIGURES * to)
    }
  }
}
