/**
 * The writes that a peer has and this node lacks, according to the peer's estimate. An author's share counts until the
 * version vector covers its latest entry, wherever that came from.
 */

import { nameOf, type OriginId } from '../model/origin.ts'
import type { VersionVector } from '../model/version-vector.ts'
import type { Estimate, Share } from '../protocol/message.ts'

/** Pushes that have made no progress for this long are not on their way. */
const PUSH_PATIENCE_MS = 1_000

export class MissingWrites {
  /** When the estimate arrived, in monotonic ms. */
  readonly estimatedMs: number
  readonly #estimate: Estimate
  readonly #seen: Pick<VersionVector, 'get'>
  /** How far the version vector was behind the shares at the latest check, in HLC units. */
  #lag: number
  #advancedMs: number

  /** `seen` is the current version vector, which keeps advancing. */
  constructor(estimate: Estimate, seen: Pick<VersionVector, 'get'>, nowMs: number) {
    this.#estimate = estimate
    this.#seen = seen
    this.estimatedMs = nowMs
    this.#advancedMs = nowMs
    this.#lag = this.#currentLag
  }

  /** The shares that have not arrived completely. */
  get shares(): readonly Share[] {
    return this.#estimate.shares.filter((share) => !this.#hasArrived(share))
  }

  /** The size at the time of the estimate. */
  get estimatedBytes(): number {
    return this.#estimate.bytes
  }

  get bytes(): number {
    const { bytes, shares } = this.#estimate
    return shares.reduce((rest, share) => (this.#hasArrived(share) ? rest - share.bytes : rest), bytes)
  }

  /** About how many bytes both peers would send. Two shares of one author begin with the same write. */
  sharedBytes(other: MissingWrites): number {
    const otherBytes = new Map(other.shares.map(({ origin, bytes }) => [origin, bytes]))
    return this.shares.reduce((sum, { origin, bytes }) => sum + Math.min(bytes, otherBytes.get(origin) ?? 0), 0)
  }

  /** A long message has not arrived completely yet. It may be a push of these authors. */
  noteLongMessage(mayCarry: (author: string) => boolean, nowMs: number): void {
    if (this.shares.some(({ origin }) => mayCarry(nameOf(origin)))) this.#advancedMs = nowMs
  }

  /** Whether pushes are still delivering these writes. `mayPush` selects the authors whose pushes may be under way. */
  areArriving(mayPush: (origin: OriginId) => boolean, nowMs: number): boolean {
    const lag = this.#currentLag
    if (lag < this.#lag) this.#advancedMs = nowMs
    this.#lag = lag
    return nowMs - this.#advancedMs < PUSH_PATIENCE_MS && this.shares.some(({ origin }) => mayPush(origin))
  }

  get #currentLag(): number {
    return this.shares.reduce((sum, { origin, time }) => sum + (time - this.#seen.get(origin)), 0)
  }

  #hasArrived({ origin, time }: Share): boolean {
    return this.#seen.get(origin) >= time
  }
}
