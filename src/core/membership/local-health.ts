/**
 * Estimates whether this node is itself unhealthy. A node that was paused, gets no replies at all, or is suspected is
 * probably the cause of the problem, so it waits longer before it suspects other members. (Dadgar et al., *Lifeguard:
 * Local Health Awareness for More Accurate Failure Detection*, DSN-W 2018.)
 */

const SCORE_MAX = 8

export class LocalHealth {
  /** 0 is healthy. */
  score = 0

  worse(by: number): void {
    this.score = Math.min(SCORE_MAX, this.score + Math.max(0, by))
  }

  better(): void {
    this.score = Math.max(0, this.score - 1)
  }

  /** The timeouts of this node's probes are multiplied by this. */
  get timeoutFactor(): number {
    return 1 + this.score
  }
}
