/**
 * The scans that wait because the node keeps no more snapshots for this client. Each scan that ends wakes one of them.
 * So does a timer, because the node drops the snapshots of abandoned scans without notice.
 */

import { onAbort } from '../calls/call-options.ts'
import type { CallsOptions } from './pending-calls.ts'

const RETRY_MS = 500

export class WaitingScans {
  readonly #options: Pick<CallsOptions, 'timers' | 'queueMax'>
  /** The function that wakes each scan, the oldest first. */
  readonly #waiting = new Set<() => void>()
  #cancelRetry: (() => void) | undefined

  constructor(options: Pick<CallsOptions, 'timers' | 'queueMax'>) {
    this.#options = options
  }

  get isFull(): boolean {
    return this.#waiting.size >= this.#options.queueMax
  }

  /** Resolves with true when the scan should try again, or its signal has aborted, and with false after `withinMs`. */
  wait(withinMs: number, signal: AbortSignal | undefined): Promise<boolean> {
    return new Promise((resolve) => {
      const end = (isWoken: boolean): void => {
        this.#waiting.delete(wake)
        cancel()
        release()
        this.#updateRetry()
        resolve(isWoken)
      }
      const wake = (): void => end(true)
      const cancel = this.#options.timers.after(withinMs, () => end(false))
      const release = onAbort(signal, wake)
      this.#waiting.add(wake)
      this.#updateRetry()
    })
  }

  wakeNext(): void {
    const [wake] = this.#waiting
    wake?.()
  }

  wakeAll(): void {
    for (const wake of this.#waiting) wake()
  }

  #updateRetry(): void {
    if (this.#waiting.size === 0) {
      this.#cancelRetry?.()
      this.#cancelRetry = undefined
      return
    }
    this.#cancelRetry ??= this.#options.timers.after(RETRY_MS, () => {
      this.#cancelRetry = undefined
      this.wakeNext()
    })
  }
}
