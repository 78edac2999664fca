/**
 * Judges what a node owes to a run that has ended before the node had all its writes. It relies on the logs of all
 * nodes, and not on the cuts that the node keeps or on the views that it has compared.
 */

import type { Version } from '../../src/core/model/entry.ts'
import type { OriginId } from '../../src/core/model/origin.ts'
import { VersionVector } from '../../src/core/model/version-vector.ts'
import type { LogRecord } from '../../src/core/protocol/log-record.ts'
import { getOrInsert } from '../get-or-insert.ts'

/** The end of a run, as one node has logged it. */
export interface RunEnd {
  readonly run: OriginId
  /** The node had the writes of the run up to this time. */
  readonly cut: number
  /** The runs that were still members. */
  readonly survivors: ReadonlySet<OriginId>
  /** The writes in the logs of those members that the node knew to have been running at the cut, or later. */
  readonly obtainable: VersionVector
}

export class EndedRuns {
  /** Node → the highest time that its log has claimed for each run. Unlike a version vector, it keeps closed times. */
  readonly #claims = new Map<string, VersionVector>()
  /** Node → the ends that it has logged. The lists are immutable. */
  readonly #ends = new Map<string, readonly RunEnd[]>()

  of(node: string): readonly RunEnd[] {
    return this.#ends.get(node) ?? []
  }

  logged(node: string, record: LogRecord): void {
    const claims = this.#claimsOf(node)
    if (record.kind === 'write') claims.raise(record.origin, record.upTo)
    if ('versionVector' in record) claims.union(record.versionVector)
  }

  /** `members`: name → run, without the run that has ended. */
  ended(node: string, run: OriginId, members: ReadonlyMap<string, OriginId>): void {
    const claims = this.#claimsOf(node)
    const cut = claims.get(run)
    const obtainable = new VersionVector()
    for (const [name, current] of members)
      if (name !== node && claims.get(current) >= cut) obtainable.union(this.#claimsOf(name).toEntries())
    this.#ends.set(node, [...this.of(node), { run, cut, survivors: new Set(members.values()), obtainable }])
  }

  /** After recovery the log of a node holds only these records. */
  recovered(node: string, records: readonly LogRecord[]): void {
    this.#claims.delete(node)
    for (const record of records) this.logged(node, record)
  }

  lostDisk(node: string): void {
    this.#ends.delete(node)
  }

  #claimsOf(node: string): VersionVector {
    return getOrInsert(this.#claims, node, () => new VersionVector())
  }
}

/** The cuts at which a node must wait for `touch`, because its author has ended and a member can still deliver it. */
export function cutsAwaiting(touch: Version, ends: readonly RunEnd[]): number[] {
  const awaits = ({ survivors, obtainable }: RunEnd): boolean =>
    !survivors.has(touch.origin) && obtainable.covers(touch)
  return ends.filter(awaits).map(({ cut }) => cut)
}
