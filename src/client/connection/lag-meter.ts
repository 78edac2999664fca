/**
 * Notices that changes wait on a slow link, in the node or in the network. The frames themselves do not show how long they
 * have waited. So while changes of a mirror arrive, the client sends `drain` from time to time, whose reply follows all
 * earlier changes. As long as that reply is late, the mirrors may lack everything since the last prompt one.
 */

/** A reply within this time shows that the mirrors are in sync. */
export const PROMPT_MS = 750
/**
 * A link can only be congested if it carries data, so the client asks often only after this many bytes. That spares a node
 * with many clients and small changes.
 */
const BUSY_BYTES = 1_024
const BUSY_INTERVAL_MS = 250
const QUIET_INTERVAL_MS = 1_500
/** A shaped link may stall after a burst of this size, and then no further frame would trigger the request. */
const BURST_BYTES: number = 16 * 1024

/** All times are those of the `PauseDetector`. */
export class LagMeter {
  /** The open mirrors of the client. Without one, nobody reads an age. */
  mirrorCount = 0
  /** The arrival of the frame before the latest one. What the latest one carries may have been under way since. */
  #formerFrameMs = 0
  #latestFrameMs = 0
  #askedMs = Number.NEGATIVE_INFINITY
  /** What has arrived since the latest request. */
  #bytes = 0
  #hasChanges = false
  /** The arrival of the frame before the first changes since the latest reply. */
  #changesSinceMs: number | undefined
  /** `sinceMs` is the time from which changes may be missing. */
  #state: { readonly kind: 'inSync' } | { readonly kind: 'asking' | 'lagging'; readonly sinceMs: number } = {
    kind: 'inSync',
  }

  /** A new connection has opened. */
  opened(nowMs: number): void {
    this.#latestFrameMs = nowMs
    this.#askedMs = Number.NEGATIVE_INFINITY
    this.#bytes = 0
    this.#hasChanges = false
    this.#changesSinceMs = undefined
    this.#state = { kind: 'inSync' }
  }

  heard(nowMs: number, bytes: number): void {
    this.#formerFrameMs = this.#latestFrameMs
    this.#latestFrameMs = nowMs
    this.#bytes += bytes
  }

  /** The latest frame has changes for a mirror. */
  noteChanges(): void {
    this.#hasChanges = true
    this.#changesSinceMs ??= this.#formerFrameMs
  }

  /** Whether the latest frame calls for a request. */
  get needsConfirmation(): boolean {
    if (this.#state.kind === 'lagging') return true
    if (this.mirrorCount === 0) return false
    const waitedMs = this.#latestFrameMs - this.#askedMs
    if (this.#bytes >= BURST_BYTES) return true
    if (this.#bytes >= BUSY_BYTES) return waitedMs >= BUSY_INTERVAL_MS
    return this.#changesSinceMs !== undefined && waitedMs >= QUIET_INTERVAL_MS
  }

  /** The time from which changes may be missing, or `undefined` if the mirrors count as in sync. */
  lagSinceMs(nowMs: number): number | undefined {
    const state = this.#state
    if (state.kind === 'inSync') return undefined
    return state.kind === 'lagging' || nowMs - this.#askedMs > PROMPT_MS ? state.sinceMs : undefined
  }

  asked(nowMs: number): void {
    this.#askedMs = nowMs
    this.#bytes = 0
    this.#hasChanges = false
    const sinceMs = this.#changesSinceMs ?? this.#formerFrameMs
    if (this.#state.kind === 'inSync') this.#state = { kind: 'asking', sinceMs }
  }

  /** The reply has arrived with the latest frame, after all changes up to the time of the request. */
  answered(): void {
    this.#changesSinceMs = undefined
    const isPrompt = this.#latestFrameMs - this.#askedMs <= PROMPT_MS
    // A late reply that has waited behind nothing only shows a long round trip.
    const wasCongested = this.#hasChanges || this.#bytes >= BUSY_BYTES
    this.#state = isPrompt || !wasCongested ? { kind: 'inSync' } : { kind: 'lagging', sinceMs: this.#askedMs }
  }

  /** The reply has arrived, but may have overtaken earlier changes. */
  answeredOutOfOrder(): void {
    if (this.#state.kind === 'asking') this.#state = { ...this.#state, kind: 'lagging' }
  }
}
