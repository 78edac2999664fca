/**
 * Detects whether the client of a session is still there. A client that lost power does not close its connection, and
 * TCP notices late. So the node pings silent clients with the ping of the transport, which even a hidden browser page
 * answers.
 *
 * The node also pings when data arrives after a pause, and delays writes until the client answers. Such a write may
 * have been stuck in the network while the client retried it on another node, and would now overwrite the client's
 * later writes.
 */

import type { Clock, Link, Timers } from '../core/ports.ts'

/** Interval of the check whether a long frame is arriving, in ms. */
const PROGRESS_CHECK_MS = 1_000
/**
 * After this much silence, a client may have moved to another node. Clients abandon a silent link after 6 s or more.
 */
const PAUSE_MS = 2_000
/**
 * The node pings a client that has been silent for this long, and disconnects it if it does not answer within the same
 * time. The ping is sent after at most two such periods, before nginx closes a silent connection after a minute.
 */
export const SILENCE_MS = 25_000

interface LivenessEvents {
  /** The client has answered: the session may serve the waiting write. */
  readonly confirmed: () => void
  readonly silent: () => void
  /** Whether the node itself keeps the client waiting for memory, and may not read its answers. */
  readonly isDelayed: () => boolean
  /** Bytes have arrived since the latest check, or the client is delayed. */
  readonly receiving: () => void
}

export class ClientLiveness {
  readonly #link: Link
  readonly #timers: Timers
  readonly #clock: Clock
  readonly #events: LivenessEvents
  /** Whether any bytes or pongs have arrived since the latest check for silence. */
  #isHeard = false
  /** A whole frame has arrived since the latest check for progress. */
  #hasFrame = false
  /** Time of the latest sign of life, in ms. */
  #wallMs: number
  #monoMs: number
  /** The node waits for the answer to its ping after a pause. */
  #isPinged = false
  /** The start of the pause that preceded the frames which are not served yet, in monotonic ms. */
  #pausedSinceMs: number | undefined
  /** Changes with each ping after a pause, and while a long frame delays the client's answer. */
  #pingNumber = 0
  #receivedBytes = 0
  #cancelTimer: () => void = () => {}
  #cancelProgressCheck: () => void = () => {}

  constructor(link: Link, timers: Timers, clock: Clock, events: LivenessEvents) {
    this.#link = link
    this.#timers = timers
    this.#clock = clock
    this.#events = events
    this.#wallMs = clock.wallMs()
    this.#monoMs = clock.monoMs()
  }

  /** Call this after the client's hello. */
  begin(): void {
    this.#watchSilence(false)
    this.#checkProgress()
  }

  /** Call this for each frame. */
  frameReceived(): void {
    this.#hasFrame = true
    this.#bytesReceived()
  }

  /** Also called for a part of a frame. */
  #bytesReceived(): void {
    // Compares clocks instead of using a timer: after a pause of this process, waiting frames arrive before timers
    // fire. Either clock may have stood still while the machine slept, so the longer difference counts.
    const quietMs = Math.max(this.#clock.wallMs() - this.#wallMs, this.#clock.monoMs() - this.#monoMs)
    if (quietMs > PAUSE_MS) {
      this.#pausedSinceMs ??= this.#monoMs
      if (!this.#isPinged) {
        this.#isPinged = true
        this.#pingNumber++
        this.#ping()
      }
    }
    this.#noteLife()
  }

  /**
   * Whether the client is known to be connected after its latest pause. If not, `confirmed` is called when it answers
   * the ping.
   */
  get isConfirmed(): boolean {
    return !this.#isPinged
  }

  /** How long the waiting requests may have been in flight. */
  get delayMs(): number {
    return this.#pausedSinceMs === undefined ? 0 : this.#clock.monoMs() - this.#pausedSinceMs
  }

  /** Call this when the request queue is empty. Until the client answers the ping, more delayed requests may arrive. */
  caughtUp(): void {
    if (!this.#isPinged) this.#pausedSinceMs = undefined
  }

  end(): void {
    this.#cancelTimer()
    this.#cancelProgressCheck()
  }

  #noteLife(): void {
    this.#isHeard = true
    this.#wallMs = this.#clock.wallMs()
    this.#monoMs = this.#clock.monoMs()
  }

  #checkProgress(): void {
    const { receivedBytes } = this.#link
    if (receivedBytes !== this.#receivedBytes) {
      // The client's answer waits behind the frame that it is sending.
      if (!this.#hasFrame) this.#pingNumber++
      this.#bytesReceived()
      this.#events.receiving()
    } else if (this.#events.isDelayed()) {
      this.#isHeard = true
      this.#pingNumber++
      this.#events.receiving()
    }
    this.#receivedBytes = receivedBytes
    this.#hasFrame = false
    this.#cancelProgressCheck = this.#timers.after(PROGRESS_CHECK_MS, () => this.#checkProgress())
  }

  #watchSilence(wasPinged: boolean): void {
    this.#isHeard = false
    if (wasPinged) this.#ping()
    const pingBefore = this.#isPinged ? this.#pingNumber : 0
    this.#cancelTimer = this.#timers.after(SILENCE_MS, () => {
      // The client keeps sending requests but never answers the ping, so its write would wait forever.
      if (this.#isHeard && this.#isPinged && this.#pingNumber === pingBefore) this.#events.silent()
      else if (this.#isHeard) this.#watchSilence(false)
      else if (wasPinged) this.#events.silent()
      else this.#watchSilence(true)
    })
  }

  #ping(): void {
    this.#link.ping(() => {
      this.#noteLife()
      if (!this.#isPinged) return
      this.#isPinged = false
      this.#events.confirmed()
    })
  }
}
