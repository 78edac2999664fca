/** Decides how much memory the revisions may take. They give way to data, but displace a cache. */

import type { MemoryGuard } from '../memory/memory-guard.ts'
import { HLC_PER_MS } from '../model/hybrid-clock.ts'
import type { Store } from '../store/store.ts'
import type { Revision } from './revision.ts'
import type { RevisionRows } from './revision-rows.ts'

/** The share of the memory limit for living revisions. */
const LIVING_SHARE = 1 / 8
/** Revisions keep this share even in a full store, so that a runaway writer cannot wipe a small history. */
const FLOOR_SHARE = 1 / 64
/**
 * The share that also includes dropped revisions until their collection. It is below the budget of the backlog, so that
 * the history alone never makes a node collect other tombstones early.
 */
const ALL_SHARE = 3 / 16
/** A key that is put again within `HOT_MS` gets only this share, which leaves the rest for other keys. */
const HOT_SHARE = 11 / 64
const HOT_MS = 1_000
/** The oldest revisions are dropped at the end of a turn. Until then, the budget may be exceeded by this factor. */
const TURN_FACTOR = 2
/** Stands in for the limit of a cluster that has none. */
const UNLIMITED_BYTES = 2 * 2 ** 30

export class HistoryBudget {
  readonly #store: Store
  readonly #memory: MemoryGuard
  readonly #rows: RevisionRows

  constructor(store: Store, memory: MemoryGuard, rows: RevisionRows) {
    this.#store = store
    this.#memory = memory
    this.#rows = rows
  }

  /** The rule `oldest`. Half of the free memory stays for the backlog. */
  get bytes(): number {
    const { limits, dataBytes } = this.#memory
    const freeBytes = limits.smallest.bytes - (dataBytes - this.#rows.livingBytes)
    return Math.max(FLOOR_SHARE * this.#limitBytes, Math.min(LIVING_SHARE * this.#limitBytes, freeBytes / 2))
  }

  /** The rule `yield`: the memory that counts as free when a write is admitted. */
  get reclaimableBytes(): number {
    const { allBytes } = this.#rows
    return allBytes === 0 ? 0 : Math.min(allBytes, ALL_SHARE * this.#limitBytes)
  }

  /** The memory that is left for the revisions of a revert, whichever keys it changes. */
  get revertRoomBytes(): number {
    return Math.max(0, Math.floor(this.#roomWithin(this.bytes, HOT_SHARE)))
  }

  /** The memory that is left for a revision like this one. */
  roomFor({ isRevert, before, after, version, replacedTime }: Revision): number {
    // A revert displaces nothing, or it could drop the revisions that it needs after an interruption.
    const livingBytesMax = isRevert ? this.bytes : TURN_FACTOR * this.bytes
    const isOverwrite = before.kind !== 'absent' && after.kind !== 'absent'
    const isHot = isOverwrite && version.time - replacedTime < HOT_MS * HLC_PER_MS
    return this.#roomWithin(livingBytesMax, isHot ? HOT_SHARE : ALL_SHARE)
  }

  #roomWithin(livingBytesMax: number, allShare: number): number {
    if (this.#store.isFull) return 0
    const allBytesMax = allShare * this.#limitBytes
    return Math.min(livingBytesMax - this.#rows.livingBytes, allBytesMax - this.#rows.allBytes)
  }

  get #limitBytes(): number {
    const { bytes } = this.#memory.limits.smallest
    return Number.isFinite(bytes) ? bytes : UNLIMITED_BYTES
  }
}
