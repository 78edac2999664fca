/**
 * Follows an early removal from node to node. A node that was short of memory may cover a value and lack it, although it
 * does not cover the write that replaced it. A peer that commits an exchange with that node copies this state, even if
 * it has ample memory and has never seen the key.
 */

import type { Version } from '../../src/core/model/entry.ts'
import { VersionVector } from '../../src/core/model/version-vector.ts'
import type { Replica } from '../../src/core/replica.ts'

export class CopiedRemovals {
  /** Key → the nodes that have removed it early themselves. */
  readonly #removers: ReadonlyMap<string, ReadonlySet<string>>
  /** The id of an exchange → the node that answers it. */
  readonly #responders = new Map<number, string>()
  /** Key → node → its version vector after the latest commit that has copied the removal. */
  readonly #copies = new Map<string, Map<string, VersionVector>>()

  constructor(removers: ReadonlyMap<string, ReadonlySet<string>>) {
    this.#removers = removers
  }

  /** Whether the node has copied the absence of this value from a remover, directly or through other nodes. */
  has(node: string, key: string, value: Version): boolean {
    return this.#copies.get(key)?.get(node)?.covers(value) === true
  }

  began(exchange: number, responder: string): void {
    this.#responders.set(exchange, responder)
  }

  committed(exchange: number, { options, store, coverage }: Replica): void {
    const responder = this.#responders.get(exchange)
    if (responder === undefined || this.#removers.size === 0) return
    const seen = new VersionVector(coverage.versionVector.toEntries())
    for (const [key, removers] of this.#removers) {
      const mayPassOn = removers.has(responder) || this.#copies.get(key)?.has(responder) === true
      if (!mayPassOn || store.heldWithoutValue(key)?.kind === 'live') continue
      this.#copies.getOrInsertComputed(key, () => new Map()).set(options.name, seen)
    }
  }
}
