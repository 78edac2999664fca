/**
 * The identity of this node's cluster: the runs that founded it. A node that begins alone founds a cluster. Members
 * share the founders over their links and keep them in the log, so a node can tell its own cluster from another one of
 * the same name. `README.md` in this folder explains when two nodes link.
 */

import { birthOf, type OriginId } from '../model/origin.ts'
import type { LogRecord } from '../protocol/log-record.ts'
import type { Coverage } from '../state/coverage.ts'
import type { Effects } from '../state/effects.ts'

/** The oldest founders are kept. Later ones stand for parts that began alone, and members of these parts learn the rest. */
const FOUNDERS_MAX = 16

export class ClusterIdentity {
  /** Oldest first. Empty while the node knows no founder. Other classes only read it. */
  founders: readonly OriginId[] = []
  readonly #effects: Effects

  constructor(effects: Effects) {
    this.#effects = effects
  }

  /** Takes in a record of the log. Returns whether it told something new. */
  recover(record: LogRecord): boolean {
    return record.kind === 'founders' && this.#add(record.runs)
  }

  /** This run begins a cluster. */
  found(origin: OriginId): void {
    this.#learn([origin])
  }

  /**
   * The log comes from a version without founders. The first authors of its entries take their place: every member that
   * has received these writes names the same ones.
   */
  derive({ latestWrites }: Coverage): void {
    this.#learn(latestWrites.toEntries().map(([author]) => author))
  }

  /** A linked peer knows these founders. Two clusters that meet here are one from now on. */
  receive(founders: readonly OriginId[], peer: string): void {
    const former = this.founders
    if (!this.#learn(founders) || former.length === 0 || hasCommon(former, founders)) return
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
