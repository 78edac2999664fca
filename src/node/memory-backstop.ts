/**
 * The rule `backstop` of `budget/README.md`: disconnects clients when the process runs short of memory. It relies on
 * measurements instead of the budget's charges, so it also covers memory that nobody has counted.
 */

import type { ConnectionBudget } from '../budget/connection-budget.ts'
import type { Logger, Timers } from '../core/ports.ts'
import { largeChunkBytes } from '../core/store/table/chunks.ts'
import { size } from '../diagnosis/words.ts'
import type { EngineMemory } from '../platform/engine-memory.ts'
import { ownBytesMax, queueUnitBytes } from './container-fit.ts'

/** Memory is short above this share of the container, or of the heap limit. */
const SHORT_SHARE = 3 / 4
/** Closed sockets release their memory only after the current turn of the event loop. */
export const DISCONNECT_PAUSE_MS = 20
/** A command that waits for a quorum outlives its connection by a few seconds, and new clients would add more of them. */
export const REFUSAL_MS = 1_000
export const REFUSALS = 5

type Step = { readonly kind: 'disconnect'; readonly share: number } | { readonly kind: 'refuse' }

/** What the backstop does, in this order, for as long as memory stays short. A share refers to the remaining clients. */
const STEPS: readonly Step[] = [
  { kind: 'disconnect', share: 1 / 4 },
  { kind: 'disconnect', share: 1 / 2 },
  { kind: 'disconnect', share: 1 },
  ...Array.from({ length: REFUSALS }, (): Step => ({ kind: 'refuse' })),
]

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
  /** The number of steps taken in the current shortage. */
  #stepCount = 0
  #isCollecting = false
  #cancelNextStep: (() => void) | undefined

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
    const compactionBytes = 2 * largeChunkBytes(storeBytes)
    const usualBytes = ownBytesMax(availableBytes) + compactionBytes + budget.ledger.borrowedBytes
    const isExcessive = otherBytes > Math.max(usualBytes, this.#unrelatedBytes + this.#unitBytes)
    return { otherBytes, isShort: isExcessive && (fillsContainer || fillsHeap) }
  }

  #collectAndDecide(isCritical: boolean): void {
    if (this.#isCollecting) return
    this.#isCollecting = true
    this.#cancelNextStep?.()
    this.#parts.engine.collect(() => {
      this.#isCollecting = false
      this.#decide(isCritical)
    })
  }

  #decide(isCritical: boolean): void {
    const { budget, timers } = this.#parts
    const { otherBytes, isShort } = this.#measure(isCritical)
    this.#baselineBytes = otherBytes
    const step = isShort ? STEPS[this.#stepCount] : undefined
    budget.clients.isRefusing = step?.kind === 'refuse'
    if (step === undefined) {
      this.#stepCount = 0
      if (isShort) this.#giveUp(otherBytes)
      return
    }
    this.#stepCount++
    const pauseMs = step.kind === 'refuse' ? REFUSAL_MS : DISCONNECT_PAUSE_MS
    this.#cancelNextStep = timers.after(pauseMs, () => this.#collectAndDecide(isCritical))
    if (step.kind === 'disconnect') budget.disconnectLargest(step.share)
  }

  #giveUp(otherBytes: number): void {
    this.#unrelatedBytes = otherBytes
    this.#parts.logger.warn(
      { store: size(this.#parts.storeBytes()), other: size(otherBytes) },
      'The process is short of memory, and disconnecting clients has not helped. Give it more memory, or lower memoryBytesMax',
    )
  }
}
