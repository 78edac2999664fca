/**
 * The rule `single`. The links of a dial-only node share its line, so it sends a large backlog to one peer at a time.
 * The other peers are refused meanwhile, and get the writes from that one.
 */

import type { ReplicaOptions } from '../protocol/options.ts'

/** Longer than the pauses between requests, and long enough for the peer to pass the writes on. */
const HOLD_MS = 10_000

interface Upload {
  readonly peer: string
  requestedMs: number
  heldUntilMs: number
}

export class SingleUpload {
  readonly #options: Pick<ReplicaOptions, 'snapshotTimeoutMs'>
  #upload: Upload | undefined

  constructor(options: Pick<ReplicaOptions, 'snapshotTimeoutMs'>) {
    this.#options = options
  }

  /** Returns whether this peer may begin a large exchange, and gives it the turn if so. */
  admit(peer: string, nowMs: number): boolean {
    const upload = this.#upload
    if (upload !== undefined && upload.peer !== peer && nowMs < upload.heldUntilMs) return false
    this.#upload = { peer, requestedMs: nowMs, heldUntilMs: nowMs + HOLD_MS }
    return true
  }

  /** The peer has asked for more of an exchange. */
  noteRequest(peer: string, nowMs: number): void {
    if (this.#upload?.peer === peer) this.admit(peer, nowMs)
  }

  /** After an outage the links return in any order, and the interrupted upload must keep its turn. */
  noteLink(nowMs: number): void {
    const upload = this.#upload
    if (upload !== undefined && nowMs - upload.requestedMs < this.#options.snapshotTimeoutMs)
      upload.heldUntilMs = nowMs + HOLD_MS
  }
}
