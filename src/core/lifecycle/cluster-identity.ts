/**
 * The identity of this node's cluster: the runs that founded it. A node that starts alone founds a cluster. Members
 * exchange the founders and log them, so that a node can distinguish its own cluster from another one of the same name.
 * `README.md` in this folder explains when two nodes link.
 */

import { birthOf, type OriginId } from '../model/origin.ts'
import type { LogRecord } from '../protocol/log-record.ts'
import type { Coverage } from '../state/coverage.ts'
import type { Effects } from '../state/effects.ts'

/**
 * Only the oldest founders are kept. Later ones belong to parts that started alone, whose members learn the older ones
 * when they merge.
 */
const FOUNDERS_MAX = 16

export class ClusterIdentity {
  /** Oldest first. Empty while the node knows no founder. Other classes only read it. */
  founders: readonly OriginId[] = []
  /** Whether this process has merged its cluster with another. */
  hasMerged = false
  readonly #effects: Effects

  constructor(effects: Effects) {
    this.#effects = effects
  }

  /** Replays a log record. Returns whether it added a founder. */
  recover(record: LogRecord): boolean {
    return record.kind === 'founders' && this.#add(record.runs)
  }

  /** Founds a new cluster with this run. */
  found(origin: OriginId): void {
    this.#learn([origin])
  }

  /**
   * Derives the founders for a log from a version that did not record them. The earliest authors of its entries are
   * used instead, because every member that has these writes arrives at the same ones.
   */
  derive({ latestWrites }: Coverage): void {
    this.#learn(latestWrites.toEntries().map(([author]) => author))
  }

  /** Adds the founders that a linked peer knows. If the peer belongs to another cluster, this merges the two. */
  receive(founders: readonly OriginId[], peer: string): void {
    const former = this.founders
    if (!this.#learn(founders) || former.length === 0 || hasCommon(former, founders)) return
    this.hasMerged = true
    const text = 'Two clusters have merged permanently, because a seed address of one leads to the other'
    this.#effects.log('warn', { peer, mine: former, theirs: founders }, text)
  }

  #learn(founders: readonly OriginId[]): boolean {
    if (!this.#add(founders)) return false
    this.#effects.append({ kind: 'founders', runs: this.founders })
    return true
  }

  #add(founders: readonly OriginId[]): boolean {
    const all = [...new Set([...this.founders, ...founders])].sort(byBirth).slice(0, FOUNDERS_MAX)
    if (all.every((founder) => this.founders.includes(founder))) return false
    this.founders = all
    return true
  }
}

/** Whether two nodes with these founders belong to one cluster. */
export function hasCommon(mine: readonly OriginId[], theirs: readonly OriginId[]): boolean {
  return mine.some((founder) => theirs.includes(founder))
}

function byBirth(a: OriginId, b: OriginId): number {
  return birthOf(a) - birthOf(b) || (a < b ? -1 : Number(a > b))
}
