/**
 * The rule `backstop` of `budget/README.md`: disconnects clients when the process runs short of memory. It relies on
 * measurements instead of the budget's charges, so it also covers memory that nobody has counted.
 */

import { BUDGET_BYTES_MIN } from '../budget/budget-size.ts'
import type { ConnectionBudget } from '../budget/connection-budget.ts'
import type { Clock, Logger, Timers } from '../core/ports.ts'
import { largeChunkBytes } from '../core/store/table/chunks.ts'
import { size } from '../diagnosis/words.ts'
import type { EngineMemory } from '../platform/engine-memory.ts'
import { ownBytesMax, queueUnitBytes } from './container-fit.ts'

/** Memory is short above this share of the container, or of the heap limit. */
const SHORT_SHARE = 3 / 4
/** The recent deletes, the shared JSON and the retry records of a busy node: 14, 8 and 4 MiB. */
const BUSY_CACHE_BYTES = 26 * 2 ** 20
/** The share of the remaining clients that the first steps of a shortage disconnect. Later steps disconnect all. */
const DISCONNECTED_SHARES = [1 / 4, 1 / 2]
/** Closed sockets release their memory only after the current turn of the event loop. */
export const DISCONNECT_PAUSE_MS = 20
/** A command that waits for a quorum outlives its connection by a few seconds, and new clients would add more of them. */
export const REFUSAL_MS = 5_000
/** After a collection that found no shortage, growth of the heap alone causes no other for this long. */
export const COLLECTION_PAUSE_MS = 250

export interface BackstopParts {
  availableBytes(): number
  /** The entries and transfers, with their dead space. Clients are not blamed for them. */
  storeBytes(): number
  readonly engine: EngineMemory
  readonly budget: ConnectionBudget
  readonly clock: Pick<Clock, 'monoMs'>
  readonly timers: Pick<Timers, 'after'>
  readonly logger: Pick<Logger, 'warn'>
}

interface Measurement {
  readonly heapBytes: number
  /** The heap and the buffers, without the store. */
  readonly otherBytes: number
  /** What `otherBytes` may reach in ordinary use. */
  readonly usualBytes: number
  readonly isShort: boolean
}

export class MemoryBackstop {
  readonly #parts: BackstopParts
  /** The smallest `otherBytes` since the latest garbage collection. Anything above it may be garbage. */
  #baselineBytes = 0
  /** The latest collection that found no shortage. */
  #falseAlarm = { atMs: Number.NEGATIVE_INFINITY, heapBytes: 0 }
  /** The `otherBytes` at the latest step, unless that step has helped. Only growth beyond it justifies another. */
  #toleratedBytes = 0
  /** The number of steps taken in the current shortage. */
  #stepCount = 0
  #isCollecting = false
  #cancelReview: (() => void) | undefined
  #cancelEndOfRefusal: (() => void) | undefined

  constructor(parts: BackstopParts) {
    this.#parts = parts
  }

  /**
   * `isCritical`: the resident size nearly fills the container. That figure alone proves nothing, because it includes
   * garbage and rarely falls.
   */
  check(isCritical: boolean): void {
    const { clock } = this.#parts
    const { heapBytes, otherBytes, usualBytes, isShort } = this.#measure(isCritical)
    // After a smaller dip, memory that is not the clients' would cost connections each time that it returns.
    if (otherBytes < usualBytes / 2) this.#endShortage()
    this.#baselineBytes = Math.min(this.#baselineBytes, otherBytes)
    const isPausing = clock.monoMs() < this.#falseAlarm.atMs + COLLECTION_PAUSE_MS
    const ignoredBytes = isPausing ? Math.max(0, heapBytes - this.#falseAlarm.heapBytes) : 0
    const hasGrown = otherBytes - ignoredBytes > this.#baselineBytes + this.#unitBytes
    if (isShort && hasGrown) this.#collectThen(() => this.#stepIfShort(isCritical))
  }

  get #unitBytes(): number {
    return queueUnitBytes(this.#parts.availableBytes())
  }

  #measure(isCritical: boolean): Measurement {
    const { engine, budget } = this.#parts
    const availableBytes = this.#parts.availableBytes()
    const storeBytes = this.#parts.storeBytes()
    const { heapBytes, bufferBytes } = engine.usage(storeBytes)
    const otherBytes = heapBytes + bufferBytes - storeBytes
    const fillsContainer = isCritical && heapBytes + bufferBytes > SHORT_SHARE * availableBytes
    const fillsHeap = heapBytes > SHORT_SHARE * engine.heapLimitBytes
    const compactionBytes = 2 * largeChunkBytes(storeBytes)
    // A larger budget need not fit into the container: without a memory limit, it is 1 GiB.
    const clientBytes = Math.min(budget.ledger.usedBytes, BUDGET_BYTES_MIN) + budget.ledger.borrowedBytes
    const usualBytes = ownBytesMax(availableBytes) + BUSY_CACHE_BYTES + compactionBytes + clientBytes
    const isExcessive = otherBytes > Math.max(usualBytes, this.#toleratedBytes + this.#unitBytes)
    return { heapBytes, otherBytes, usualBytes, isShort: isExcessive && (fillsContainer || fillsHeap) }
  }

  #collectThen(done: () => void): void {
    if (this.#isCollecting) return
    this.#isCollecting = true
    this.#parts.engine.collect(() => {
      this.#isCollecting = false
      done()
    })
  }

  #stepIfShort(isCritical: boolean): void {
    const { budget, clock, timers } = this.#parts
    const { heapBytes, otherBytes, isShort } = this.#measure(isCritical)
    this.#baselineBytes = otherBytes
    if (!isShort) {
      this.#falseAlarm = { atMs: clock.monoMs(), heapBytes }
      return
    }
    const share = DISCONNECTED_SHARES[this.#stepCount] ?? 1
    this.#stepCount++
    this.#toleratedBytes = otherBytes
    this.#cancelReview?.()
    this.#cancelReview = timers.after(DISCONNECT_PAUSE_MS, () => this.#collectThen(() => this.#review(isCritical)))
    if (share === 1) this.#refuseClients()
    budget.disconnectLargest(share)
  }

  /** Continues only if the latest step has freed memory, or memory keeps growing. */
  #review(isCritical: boolean): void {
    const hasHelped = this.#measure(isCritical).otherBytes < this.#toleratedBytes - this.#unitBytes
    if (hasHelped) this.#toleratedBytes = 0
    const { otherBytes, isShort } = this.#measure(isCritical)
    this.#baselineBytes = otherBytes
    if (isShort) this.#stepIfShort(isCritical)
    else if (this.#toleratedBytes === 0) this.#endShortage()
    else this.#warn(otherBytes)
  }

  /** The refusal has its own timer, because the collection of a large heap may take any time. */
  #refuseClients(): void {
    const { budget, timers } = this.#parts
    budget.clients.isRefusing = true
    this.#cancelEndOfRefusal?.()
    this.#cancelEndOfRefusal = timers.after(REFUSAL_MS, () => {
      budget.clients.isRefusing = false
    })
  }

  #endShortage(): void {
    this.#stepCount = 0
    this.#toleratedBytes = 0
    this.#parts.budget.clients.isRefusing = false
  }

  #warn(otherBytes: number): void {
    this.#parts.logger.warn(
      { store: size(this.#parts.storeBytes()), other: size(otherBytes) },
      'The process is short of memory, and disconnecting clients has not helped. Give it more memory, or lower memoryBytesMax',
    )
  }
}
