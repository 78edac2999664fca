/**
 * Notices that the process was frozen or its machine asleep, and tracks up to when the client has received everything
 * that its node sent. After a pause, the connection may be dead, and a frame proves nothing because it may have waited in
 * the socket. Only the reply to a later `drain` shows that the client has caught up, and only to the time of that request.
 * The same request serves the `LagMeter`, because a node accepts only one at a time.
 */

import type { Clock } from '../../core/ports.ts'
import { LagMeter } from './lag-meter.ts'

/** An open link is checked every 2 s, so a process that shows no sign of running for this long was paused. */
export const PAUSE_MS = 6_000
/** The wall clock must gain this much on the monotonic one to count as a sleep. Less is rounding or drift. */
const SLEEP_MS_MIN = 1_000

/** All times are those of `nowMs`. */
export class PauseDetector {
  readonly lag: LagMeter = new LagMeter()
  readonly #clock: Clock
  #wallOffsetMs: number
  #sleptMs = 0
  #runningMs = 0
  #heardMs = 0
  /** The start of a pause, until a prompt reply has confirmed the connection. */
  #unconfirmedSinceMs: number | undefined
  /** The request for a confirmation that the node has not answered yet. */
  #request: { readonly id: number; readonly sentMs: number } | undefined

  constructor(clock: Clock) {
    this.#clock = clock
    this.#wallOffsetMs = clock.wallMs() - clock.monoMs()
  }

  /** A monotonic time that includes sleeps of the machine, during which only the wall clock may advance. */
  nowMs(): number {
    const monoMs = this.#clock.monoMs()
    const wallOffsetMs = this.#clock.wallMs() - monoMs
    const gainedMs = wallOffsetMs - this.#wallOffsetMs
    if (gainedMs >= SLEEP_MS_MIN) this.#sleptMs += gainedMs
    this.#wallOffsetMs = wallOffsetMs
    return monoMs + this.#sleptMs
  }

  /** How long ago an unconfirmed pause or a lag began, or 0 if there is neither. */
  unconfirmedMs(): number {
    const nowMs = this.noteRunning()
    return nowMs - Math.min(this.#unconfirmedSinceMs ?? nowMs, this.lag.lagSinceMs(nowMs) ?? nowMs)
  }

  /** If the connection has ended, the time from which the client may lack frames. */
  get completeUntilMs(): number {
    const lagSinceMs = this.lag.lagSinceMs(this.#heardMs) ?? this.#heardMs
    return Math.min(lagSinceMs, this.#unconfirmedSinceMs ?? this.#heardMs)
  }

  /** Whether there is an unconfirmed pause or a possible lag, and no request in flight. */
  get needsConfirmation(): boolean {
    if (this.#request !== undefined) return false
    return this.#unconfirmedSinceMs !== undefined || this.lag.needsConfirmation
  }

  /** A new connection has opened. Earlier pauses do not concern it. */
  opened(): void {
    this.#runningMs = this.nowMs()
    this.#heardMs = this.#runningMs
    this.#unconfirmedSinceMs = undefined
    this.#request = undefined
    this.lag.opened(this.#runningMs)
  }

  /** Returns the current time. */
  noteRunning(): number {
    const nowMs = this.nowMs()
    if (nowMs - this.#runningMs > PAUSE_MS) this.#unconfirmedSinceMs ??= this.#runningMs
    this.#runningMs = nowMs
    return nowMs
  }

  heard(bytes: number): void {
    this.#heardMs = this.noteRunning()
    this.lag.heard(this.#heardMs, bytes)
  }

  asked(id: number): void {
    this.#request = { id, sentMs: this.noteRunning() }
    this.lag.asked(this.#request.sentMs)
  }

  /** Called with the id of every reply, after `heard`. `isInOrder`: it cannot have overtaken any change. */
  answered(id: number, isInOrder: boolean): void {
    if (id !== this.#request?.id) return
    const { sentMs } = this.#request
    this.#request = undefined
    if (isInOrder) this.lag.answered()
    else this.lag.answeredOutOfOrder()
    const mayHaveWaitedInSocket = this.#heardMs - sentMs > PAUSE_MS
    this.#unconfirmedSinceMs = mayHaveWaitedInSocket ? sentMs : undefined
  }
}
