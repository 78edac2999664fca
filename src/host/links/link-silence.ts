/**
 * Finds half-open links. Peers send a heartbeat every second, so a link that brings nothing for a while has no living
 * peer at its other end.
 */

import type { Clock, Link, Logger } from '../../core/ports.ts'

export interface SilenceLimits {
  /** A link closes as half-open when no byte has arrived for this time, ms. */
  readonly linkSilenceMs: number
  /** The same limit while a link of another process of the peer's name waits, ms. */
  readonly contestedSilenceMs: number
}

/** After so many links in a row that opened and soon fell silent, the log names the probable reason. */
const SILENT_LINKS_REPORTED = 3
/** A link that lived for fewer times `linkSilenceMs` counts as brief. */
const BRIEF_LINK_SILENCES = 4

/** The signs of life on one link. */
export class LinkSilence {
  readonly #link: Link
  /** The latest sign of life, monotonic ms. */
  heardMs: number
  /** Received bytes at the latest look. */
  #receivedBytes = 0
  /** When another process of the peer's name last connected. */
  #contestedMs: number = Number.NEGATIVE_INFINITY

  constructor(link: Link, nowMs: number) {
    this.#link = link
    this.heardMs = nowMs
  }

  /** The bytes of a complete frame must not be mistaken for a long frame that is still arriving. */
  frameArrived(nowMs: number): void {
    this.heardMs = nowMs
    this.#receivedBytes = this.#link.receivedBytes
  }

  /** Whether bytes have arrived since the latest call or frame. */
  hasNewBytes(): boolean {
    const before = this.#receivedBytes
    this.#receivedBytes = this.#link.receivedBytes
    return this.#receivedBytes !== before
  }

  /** From now on the link must show sooner that its peer lives. Only a living process answers the ping. */
  contest(clock: Clock): void {
    if (this.heardMs <= this.#contestedMs) return
    this.#contestedMs = clock.monoMs()
    this.#link.ping(() => {
      this.heardMs = clock.monoMs()
    })
  }

  /** Returns the reason to close the link if it is half-open. */
  judge({ linkSilenceMs, contestedSilenceMs }: SilenceLimits, nowMs: number): string | undefined {
    const isContested = this.heardMs <= this.#contestedMs && nowMs - this.#contestedMs >= contestedSilenceMs
    if (!isContested && nowMs - this.heardMs < linkSilenceMs) return undefined
    return `nothing came for ${isContested ? contestedSilenceMs : linkSilenceMs} ms`
  }
}

/**
 * Counts links in a row that opened and then fell silent, by peer. A hello is small. If it arrives each time and soon
 * nothing more does, the path probably drops large packets, and all messages behind a large one wait.
 */
export class SilentLinks {
  readonly #counts = new Map<string, number>()

  note(peer: string, livedMs: number, { linkSilenceMs }: SilenceLimits, logger: Logger): void {
    const count = livedMs < BRIEF_LINK_SILENCES * linkSilenceMs ? (this.#counts.get(peer) ?? 0) + 1 : 0
    if (count === 0) this.#counts.delete(peer)
    else this.#counts.set(peer, count)
    if (count !== SILENT_LINKS_REPORTED) return
    const text =
      'Connections to a peer open and then stall: the network may be dropping large packets. Compare the MTU of both machines and of each tunnel between them'
    logger.warn({ peer }, text)
  }
}
