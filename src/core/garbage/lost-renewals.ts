/**
 * Reports the renewed values that one reconciliation removes, because the peer had collected them before it saw their
 * latest touch. The peer keeps no record of that, so this node cannot tell whether they expired or were deleted there.
 */

import type { ReplicaContext } from '../context/replica-context.ts'
import { isEvictable } from '../model/cache-keys.ts'
import { type Entry, type Version, valueVersionOf } from '../model/entry.ts'
import { isHiddenKey, shownKeyOf } from '../model/hidden-key.ts'
import { birthOf, nameOf } from '../model/origin.ts'
import type { VectorView } from '../model/version-vector.ts'
import type { ResponderState } from '../protocol/responder-state.ts'
import { RowSet } from '../store/table/row-set.ts'

const KEYS_SHOWN = 5

export const LOST_RENEWALS_TEXT =
  'Values that were renewed with touch have ended, because they expired or were deleted on a peer that had not seen the renewal. A node drops expired values if it is short of memory while it is cut off, or has forgotten the other members'

/** Counts values, of which a merged one has many entries. */
export class ValueTally {
  count = 0
  readonly firstKeys: string[] = []
  readonly #mergedKeys = new Set<string>()

  add(storedKey: string): void {
    const key = shownKeyOf(storedKey)
    if (this.#mergedKeys.has(key)) return
    if (isHiddenKey(storedKey)) this.#mergedKeys.add(key)
    this.count++
    if (this.firstKeys.length < KEYS_SHOWN) this.firstKeys.push(key)
  }
}

export class LostRenewals {
  /** The values that end with the commit, or before it. */
  readonly all: ValueTally = new ValueTally()
  /** Those that the rule `room` has already removed, so that they end even if the exchange is abandoned. */
  readonly removedAhead: ValueTally = new ValueTally()
  readonly #context: ReplicaContext
  readonly #remoteCovers: (version: Version) => boolean
  /** The peer may have collected deletes that this node has not seen from this time on; `undefined` if there are none. */
  readonly #unseenFrom: number | undefined
  readonly #rows = new RowSet()

  /** `seen`: this node's version vector at its snapshot. */
  constructor(
    context: ReplicaContext,
    remote: ResponderState,
    seen: VectorView,
    remoteCovers: (version: Version) => boolean,
  ) {
    this.#context = context
    this.#remoteCovers = remoteCovers
    for (const [origin, time] of remote.versionVector) {
      const seenUpTo = seen.get(origin)
      if (seenUpTo >= Math.min(time, remote.floor)) continue
      // A run of which this node has nothing may have begun long after the two lost contact.
      const restarted = seenUpTo === birthOf(origin) ? context.membership.members.get(nameOf(origin)) : undefined
      this.#unseenFrom = Math.min(this.#unseenFrom ?? seenUpTo, seenUpTo, restarted?.previousRunCut ?? seenUpTo)
    }
  }

  /**
   * Notes a lasting value that loses because the peer, whose collection floor is `floor`, lacks its key. Returns whether
   * it is a lost renewal.
   */
  note(own: Entry, floor: number): boolean {
    const { options, state } = this.#context
    if (!mayHaveEndedUnrenewed(own, floor) || isEvictable(options.evictPrefixes, own)) return false
    if (this.#mayBeDeletedLater(own)) return false
    this.all.add(own.key)
    const row = state.store.rowOf(own.key)
    if (row >= 0) this.#rows.add(row)
    return true
  }

  /** Call it before the store removes these keys. */
  noteRemovedAhead(keys: readonly string[]): void {
    if (this.#rows.size === 0) return
    for (const key of keys) if (this.#rows.delete(this.#context.state.store.rowOf(key))) this.removedAhead.add(key)
  }

  /**
   * Whether this is an ordinary delete that this node has missed. It is not enough that the peer covers the touch, because
   * it may have reconciled first. The touch must also precede the time in which the two were apart.
   */
  #mayBeDeletedLater(touch: Entry): boolean {
    return this.#remoteCovers(touch) && this.#unseenFrom !== undefined && touch.time <= this.#unseenFrom
  }
}

/** Whether the entry is a touch, and a node with this collection floor can have collected its value without it. */
export function mayHaveEndedUnrenewed(entry: Entry, floor: number): boolean {
  return entry.renews !== undefined && valueVersionOf(entry).time <= floor
}
