/**
 * Judges what a node owes to a run that has ended before the node had all its writes. It relies on the logs of all
 * nodes, and not on the cuts that the node keeps or on the views that it has compared.
 */

import type { Version } from '../../src/core/model/entry.ts'
import { HLC_PER_MS } from '../../src/core/model/hybrid-clock.ts'
import { nameOf, type OriginId } from '../../src/core/model/origin.ts'
import { type VectorEntries, VersionVector } from '../../src/core/model/version-vector.ts'
import type { LogRecord } from '../../src/core/protocol/log-record.ts'
import { getOrInsert } from '../get-or-insert.ts'

/** A shorter silence, in HLC units, can be a delay of the log. */
const SILENCE_MIN = 8_000 * HLC_PER_MS

/** The end of a run, as one node has logged it, or the end of a silence in which runs may have come and gone. */
export interface RunEnd {
  /** The node had the writes of the run, or of the silent member, up to this time. */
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
    this.#ends.set(node, [...this.of(node), { cut, survivors: new Set(members.values()), obtainable }])
  }

  /** Call it before `logged`, with the times up to which heartbeats have shown that members wrote nothing. */
  heard(node: string, closed: VectorEntries, members: ReadonlyMap<string, OriginId>): void {
    for (const [run, time] of closed) {
      const cut = this.#claimsOf(node).get(run)
      if (nameOf(run) === node || time - cut < SILENCE_MIN) continue
      const obtainable = new VersionVector(this.#claimsOf(nameOf(run)).toEntries())
      this.#ends.set(node, [...this.of(node), { cut, survivors: new Set(members.values()), obtainable }])
    }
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
