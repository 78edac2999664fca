/**
 * Finds the acknowledged writes that no node has any more, because their only copies were on a lost disk or were not
 * synced. A node that is down counts with what it had last, until it reads its log again or gets another disk.
 */

import type { Version } from '../../src/core/model/entry.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import type { VanishedWrite } from '../history/recording.ts'
import type { Ledger } from '../oracle/ledger.ts'
import { seenIn } from '../oracle/wiped-writes.ts'

type Covers = (version: Version) => boolean

export class VanishedWrites {
  readonly #acknowledged: (VanishedWrite & { readonly stamp: Version })[] = []
  readonly #nodes = new Map<string, { readonly source: object; readonly covers: Covers }>()
  #ledger: Ledger | undefined

  acknowledged(stamp: Version, write: VanishedWrite): void {
    this.#acknowledged.push({ ...write, stamp })
  }

  /** The node has read its log, so its version vector says what it has. */
  running({ name, host }: SimNode, ledger: Ledger): void {
    this.#ledger = ledger
    const coverage = host?.replica.coverage
    if (coverage === undefined || this.#nodes.get(name)?.source === coverage) return
    this.#nodes.set(name, { source: coverage, covers: (version) => coverage.versionVector.covers(version) })
  }

  diskReplaced({ name }: SimNode, ledger: Ledger): void {
    const seen = seenIn(ledger.recordsOf(name))
    this.#nodes.set(name, { source: seen, covers: ({ origin, time }) => (seen.get(origin) ?? 0) >= time })
  }

  find(): VanishedWrite[] {
    const nodes = [...this.#nodes.values()]
    // A node that has salvaged a damaged log may claim writes that it could not read.
    const isKept = (stamp: Version): boolean =>
      nodes.some(({ covers }) => covers(stamp)) && this.#ledger?.wiped.isDisowned(stamp) !== true
    return this.#acknowledged.filter(({ stamp }) => !isKept(stamp)).map(({ stamp: _, ...write }) => write)
  }
}
