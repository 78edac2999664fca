/** Tracks which members this node has met, by a hello or an envelope, and to which run the facts from there apply. */

import { nameOf, type OriginId } from '../model/origin.ts'
import { RELEASE, type Release } from '../protocol/release.ts'
import { isAbove } from './forgotten-runs.ts'
import type { Member, MemberTable } from './member-table.ts'

export class MetMembers {
  /** Member name → the latest run of the process that this node has met last, and the release of that process. */
  readonly #known = new Map<string, { run: OriginId; readonly release: Release }>()

  meet(run: OriginId, release: Release): void {
    this.#known.set(nameOf(run), { run, release })
  }

  /**
   * Called for each message of a peer. A process may replace its run while its link stays open, for example after a
   * restart with an empty disk. The facts of its hello then hold for the new run.
   */
  heard(peer: string, run: OriginId): void {
    const known = this.#known.get(peer)
    if (known !== undefined && isAbove(run, known.run)) known.run = run
  }

  /** A forgotten node that is still linked may start another run without a new hello. */
  dropFormerMembers(members: MemberTable, linked: ReadonlySet<string>): void {
    if (this.#known.size <= members.size) return
    for (const name of this.#known.keys())
      if (members.get(name) === undefined && !linked.has(name)) this.#known.delete(name)
  }

  /** Whether this node has met any run of the member. */
  has(name: string): boolean {
    return this.#known.has(name)
  }

  /** Whether the member's current run belongs to the process that this node has met last, so that its facts apply. */
  isCurrent({ name, heartbeat }: Member): boolean {
    return this.#known.get(name)?.run === heartbeat.origin
  }

  /** Whether a peer can decode what this release has added, such as stubs. */
  isUpgraded(name: string): boolean {
    return (this.releaseOf(name) ?? 0) >= RELEASE
  }

  /** The release of the process that this node has met last. Unless `isCurrent`, the member may run another by now. */
  releaseOf(name: string): Release | undefined {
    return this.#known.get(name)?.release
  }
}
