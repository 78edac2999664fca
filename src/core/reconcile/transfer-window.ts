/**
 * The number of pieces that a pull or reconciliation keeps in flight. A fixed window would leave a fast link between
 * distant sites mostly idle. As in TCP Vegas, the window grows while round trips stay near their minimum, and shrinks
 * when they get longer, because pieces are then queuing at the link or at the requester's disk.
 */

import type { ReplicaOptions } from '../protocol/options.ts'

export type WindowLimits = Pick<ReplicaOptions, 'pieceBytesMax' | 'pieceWindow' | 'pieceWindowMax'>

/** With a shorter round trip, the initial window is enough. */
const DISTANT_ROUND_TRIP_MS = 10
/** Multiples of the shortest round trip. */
const GROW_BELOW_FACTOR = 1.5
const SHRINK_ABOVE_FACTOR = 2
/** Applied with each piece, so that one long value does not limit the rest of the transfer. */
const LARGEST_PIECE_DECAY = 31 / 32

export class TransferWindow {
  readonly #limits: WindowLimits
  #size: number
  #shortestRoundTripMs = Number.POSITIVE_INFINITY
  #largestPieceBytes = 0

  constructor(limits: WindowLimits) {
    this.#limits = limits
    this.#size = limits.pieceWindow
  }

  /** A piece with a long value exceeds `pieceBytesMax`, so the window grows less once there has been such a piece. */
  get size(): number {
    const { pieceBytesMax, pieceWindow, pieceWindowMax } = this.#limits
    const fitting = Math.floor((pieceWindowMax * pieceBytesMax) / this.#largestPieceBytes)
    return Math.max(pieceWindow, Math.min(Math.floor(this.#size), fitting))
  }

  notePiece(bytes: number): void {
    this.#largestPieceBytes = Math.max(LARGEST_PIECE_DECAY * this.#largestPieceBytes, bytes)
  }

  /** `count` pieces have arrived. The window changes by at most half of its size in each round trip. */
  confirm(count: number, roundTripMs: number): void {
    const { pieceWindow, pieceWindowMax } = this.#limits
    this.#shortestRoundTripMs = Math.min(this.#shortestRoundTripMs, roundTripMs)
    const shortestMs = this.#shortestRoundTripMs
    const isLinkIdle = shortestMs >= DISTANT_ROUND_TRIP_MS && roundTripMs < GROW_BELOW_FACTOR * shortestMs
    if (isLinkIdle) this.#size = Math.min(pieceWindowMax, this.#size + count / 2)
    else if (roundTripMs > SHRINK_ABOVE_FACTOR * shortestMs) this.#size = Math.max(pieceWindow, this.#size - count / 2)
  }
}
