/**
 * Detects half-open links. Peers send a heartbeat every second, so a link that stays silent for much longer has lost
 * its peer.
 */

import type { Clock, Link, Logger } from '../../core/ports.ts'

export interface SilenceLimits {
  /** A link is closed as half-open when no byte has arrived for this long. */
  readonly linkSilenceMs: number
  /** The timeout that applies instead while another process with the peer's name is waiting to take over. */
  readonly contestedSilenceMs: number
}

/** After this many consecutive links have opened and soon fallen silent, the node logs the probable cause. */
const SILENT_LINKS_REPORTED = 3
/** A link is considered brief if it lasted less than this multiple of `linkSilenceMs`. */
const BRIEF_LINK_SILENCES = 4

/** The signs of life on one link. */
export class LinkSilence {
  readonly #link: Link
  /** The monotonic time of the latest sign of life. */
  heardMs: number
  /** The link's count of received bytes at the last check. */
  #receivedBytes = 0
  /** When another process with the peer's name last connected. */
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
  pollReceivedBytes(): boolean {
    const before = this.#receivedBytes
    this.#receivedBytes = this.#link.receivedBytes
    return this.#receivedBytes !== before
  }

  /** Pings the peer to find out whether its process is alive, and applies the shorter timeout until it responds. */
  contest(clock: Clock): void {
    if (this.heardMs <= this.#contestedMs) return
    this.#contestedMs = clock.monoMs()
    this.#link.ping(() => {
      this.heardMs = clock.monoMs()
    })
  }

  /** Returns the reason to close the link if it is half-open. */
  timeoutReason({ linkSilenceMs, contestedSilenceMs }: SilenceLimits, nowMs: number): string | undefined {
    const isContested = this.heardMs <= this.#contestedMs && nowMs - this.#contestedMs >= contestedSilenceMs
    if (!isContested && nowMs - this.heardMs < linkSilenceMs) return undefined
    return `nothing came for ${isContested ? contestedSilenceMs : linkSilenceMs} ms`
  }
}

/**
 * Counts, for each peer, the consecutive links that opened and then fell silent. If the small hello always arrives but
 * little else does, the network path probably drops large packets, and the first large message blocks all later ones.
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
