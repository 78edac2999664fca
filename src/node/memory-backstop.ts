/**
 * The rule `backstop` of `budget/README.md`: disconnects clients when the process runs short of memory. It relies on
 * measurements instead of the budget's charges, so it also covers memory that nobody has counted.
 */

import type { ConnectionBudget } from '../budget/connection-budget.ts'
import type { Logger, Timers } from '../core/ports.ts'
import { size } from '../diagnosis/words.ts'
import type { EngineMemory } from '../platform/engine-memory.ts'
import { ownBytesMax, queueUnitBytes } from './container-fit.ts'

/** Memory is short above this share of the container, or of the heap limit. */
const SHORT_SHARE = 3 / 4
/** The share of the remaining clients that each round disconnects, for as long as memory stays short. */
const ROUND_SHARES: readonly number[] = [1 / 4, 1 / 2, 1]
/** Closed sockets release their memory only after the current turn of the event loop. */
export const ROUND_PAUSE_MS = 20

export interface BackstopParts {
  availableBytes(): number
  /** The entries and transfers, with their dead space. Clients are not blamed for them. */
  storeBytes(): number
  readonly engine: EngineMemory
  readonly budget: ConnectionBudget
  readonly timers: Pick<Timers, 'after'>
  readonly logger: Pick<Logger, 'warn'>
}

interface Measurement {
  /** The heap and the buffers, without the store. */
  readonly otherBytes: number
  readonly isShort: boolean
}

export class MemoryBackstop {
  readonly #parts: BackstopParts
  /** The smallest `otherBytes` since the latest garbage collection. Anything above it may be garbage. */
  #baselineBytes = 0
  /** What remained after all clients had been disconnected, so that it cannot be theirs. */
  #unrelatedBytes = 0
  /** The number of rounds in the current shortage. */
  #rounds = 0
  #isCollecting = false
  #cancelNextRound: (() => void) | undefined

  constructor(parts: BackstopParts) {
    this.#parts = parts
  }

  /**
   * `isCritical`: the resident size nearly fills the container. That figure alone proves nothing, because it includes
   * garbage and rarely falls. But while it is low, the check needs no further measurement.
   */
  check(residentBytes: number, isCritical: boolean): void {
    const mayFillHeap = residentBytes > SHORT_SHARE * this.#parts.engine.heapLimitBytes
    if (!isCritical && !mayFillHeap) return
    const { otherBytes, isShort } = this.#measure(isCritical)
    this.#baselineBytes = Math.min(this.#baselineBytes, otherBytes)
    this.#unrelatedBytes = Math.min(this.#unrelatedBytes, otherBytes)
    const hasGrown = otherBytes > this.#baselineBytes + this.#unitBytes
    if (isShort && hasGrown) this.#collectAndDecide(isCritical)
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
    const usualBytes = ownBytesMax(availableBytes) + budget.ledger.borrowedBytes
    const isExcessive = otherBytes > Math.max(usualBytes, this.#unrelatedBytes + this.#unitBytes)
    return { otherBytes, isShort: isExcessive && (fillsContainer || fillsHeap) }
  }

  #collectAndDecide(isCritical: boolean): void {
    if (this.#isCollecting) return
    this.#isCollecting = true
    this.#cancelNextRound?.()
    this.#parts.engine.collect(() => {
      this.#isCollecting = false
      this.#decide(isCritical)
    })
  }

  #decide(isCritical: boolean): void {
    const { budget, timers, logger } = this.#parts
    const { otherBytes, isShort } = this.#measure(isCritical)
    this.#baselineBytes = otherBytes
    if (!isShort) {
      this.#rounds = 0
      return
    }
    const share = ROUND_SHARES[this.#rounds]
    if (share === undefined) {
      this.#rounds = 0
      this.#unrelatedBytes = otherBytes
      logger.warn(
        { store: size(this.#parts.storeBytes()), other: size(otherBytes) },
        'The process is short of memory, and disconnecting clients has not helped. Give it more memory, or lower memoryBytesMax',
      )
      return
    }
    this.#rounds++
    this.#cancelNextRound = timers.after(ROUND_PAUSE_MS, () => this.#collectAndDecide(isCritical))
    budget.disconnectLargest(share)
  }
}
