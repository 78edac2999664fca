/**
 * Hands writes over to the linked peers by repeating a durability query until they have the writes on disk. A digest
 * accompanies each query, so that a peer pulls the writes that it lacks.
 */

import type { ReplicaContext } from '../context/replica-context.ts'
import type { VectorEntries } from '../model/version-vector.ts'
import type { Now } from '../protocol/step.ts'
import type { AntiEntropy } from '../sync/anti-entropy.ts'
import type { DurabilityQueries } from '../writes/durability-queries.ts'

/** How often an unanswered query is repeated. */
const RETRY_MS = 1_000
/** The number of members that one round of a search dials. */
const SEARCH_DIALS = 3

export class HandOver {
  readonly #context: ReplicaContext
  readonly #antiEntropy: AntiEntropy
  readonly #durabilityQueries: DurabilityQueries
  #retryMs = 0
  /** The number of the durability query for these writes; infinite before `begin` and after `end`. */
  query: number = Number.POSITIVE_INFINITY

  constructor(context: ReplicaContext, antiEntropy: AntiEntropy, durabilityQueries: DurabilityQueries) {
    this.#context = context
    this.#antiEntropy = antiEntropy
    this.#durabilityQueries = durabilityQueries
  }

  begin(writes: VectorEntries, now: Now): void {
    this.query = this.#durabilityQueries.next(writes)
    this.#ask(now)
  }

  end(): void {
    this.query = Number.POSITIVE_INFINITY
  }

  get isInProgress(): boolean {
    return this.query !== Number.POSITIVE_INFINITY
  }

  tick(now: Now): void {
    if (this.isInProgress && now.monoMs >= this.#retryMs) this.#ask(now)
  }

  linked(peer: string): void {
    if (this.isInProgress) this.#durabilityQueries.ask([peer])
  }

  /** The linked peers that are alive. */
  peers(): string[] {
    const { members } = this.#context.membership
    return [...this.#context.linked].filter((peer) => members.get(peer)?.status === 'alive')
  }

  /** Whether this member has confirmed that the writes are on its disk. */
  isConfirmedBy(member: string): boolean {
    return this.#durabilityQueries.hasConfirmed(member, this.query)
  }

  /** Whether this member was leaving when it last confirmed the writes. */
  isLeaving(member: string): boolean {
    return this.isConfirmedBy(member) && this.#durabilityQueries.wasLeaving(member)
  }

  /** Dials a few of these members, chosen at random. */
  dialSome(members: readonly string[]): void {
    const { effects, options } = this.#context
    const rest = [...members]
    for (let dials = 0; dials < SEARCH_DIALS && rest.length > 0; dials++) {
      const [member] = rest.splice(Math.floor(options.rng() * rest.length), 1)
      if (member !== undefined) effects.dial(member)
    }
  }

  #ask(now: Now): void {
    const { membership, effects } = this.#context
    this.#retryMs = now.monoMs + RETRY_MS
    // Without a link, nobody could confirm the writes.
    if (this.peers().length === 0) for (const name of membership.topology.names) effects.dial(name)
    const lacking = this.peers().filter((peer) => !this.isConfirmedBy(peer))
    // A peer that was leaving may have been told to stay since.
    const leaving = this.peers().filter((peer) => this.isLeaving(peer))
    this.#durabilityQueries.ask([...lacking, ...leaving])
    for (const peer of lacking) this.#antiEntropy.sendDigest(peer, now)
  }
}
