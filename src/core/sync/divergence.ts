/**
 * Tracks the peers whose digests differ although both sides have seen the same writes. A single difference may be
 * transient, so only two in a row start a reconciliation. After the first, the peer gets the next digest, so that the
 * question is settled soon. Writes in flight can cause false alarms for as long as they continue, so reconciliations
 * that find no corruption back off exponentially.
 */

const PAUSE_MIN_MS = 10_000
const PAUSE_MAX_MS = 600_000

interface PeerDivergence {
  /** The latest digest differed. */
  differed: boolean
  /** Digests have asked for a reconciliation that has not ended yet. */
  isSuspected: boolean
  pauseMs: number
  notBeforeMs: number
}

export class Divergence {
  readonly #byPeer = new Map<string, PeerDivergence>()
  /** Peers whose latest digest was the first that differed. */
  readonly #diverged = new Set<string>()

  /**
   * Records the result of a digest; `differs` is `undefined` if it was inconclusive. Returns whether to reconcile now.
   */
  recordDigest(peer: string, differs: boolean | undefined, nowMs: number): boolean {
    if (differs === undefined) return false
    let divergence = this.#byPeer.get(peer)
    if (divergence === undefined) {
      if (!differs) return false
      divergence = { differed: false, isSuspected: false, pauseMs: PAUSE_MIN_MS, notBeforeMs: nowMs }
      this.#byPeer.set(peer, divergence)
    }
    const isTwice = differs && divergence.differed && nowMs >= divergence.notBeforeMs
    if (differs && !isTwice && nowMs >= divergence.notBeforeMs) this.#diverged.add(peer)
    else this.#diverged.delete(peer)
    divergence.differed = differs && !isTwice
    divergence.isSuspected ||= isTwice
    if (isTwice) divergence.notBeforeMs = nowMs + divergence.pauseMs
    return isTwice
  }

  get hasDivergedPeer(): boolean {
    return this.#diverged.size > 0
  }

  /** A peer whose latest digest differed. Its second digest would come late if peers were chosen at random. */
  takeDivergedPeer(): string | undefined {
    const [peer] = this.#diverged
    if (peer !== undefined) this.#diverged.delete(peer)
    return peer
  }

  /** A reconciliation has ended. `isDamaged`: it found differences that the writes of neither side explain. */
  compared(peer: string, isDamaged: boolean, nowMs: number): void {
    const divergence = this.#byPeer.get(peer)
    if (divergence === undefined) return
    // The rounds of a member that catches up are not false alarms, and may themselves leave a difference to repair.
    if (!divergence.isSuspected && !isDamaged) return
    divergence.isSuspected = false
    divergence.pauseMs = isDamaged ? PAUSE_MIN_MS : Math.min(2 * divergence.pauseMs, PAUSE_MAX_MS)
    divergence.notBeforeMs = isDamaged ? nowMs : nowMs + divergence.pauseMs
  }

  forgetPeer(peer: string): void {
    this.#diverged.delete(peer)
    this.#byPeer.delete(peer)
  }
}
