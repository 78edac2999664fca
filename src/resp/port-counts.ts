/** Counts what all Redis clients of a node do, for `INFO`. */

import type { Clock } from '../core/ports.ts'

export interface CommandCounts {
  calls: number
  /** Refused before they ran. */
  rejected: number
  failed: number
  /** The total execution time, excluding waits for the log. */
  ms: number
}

export class PortCounts {
  connections = 0
  /** Reads of one key that found a value, and those that did not. */
  hits = 0
  misses = 0
  /** The node's count of evicted keys at the latest `CONFIG RESETSTAT`. */
  evictedBefore = 0
  readonly #clock: Clock
  readonly #commands = new Map<string, CommandCounts>()
  readonly #errors = new Map<string, number>()
  #running: CommandCounts | undefined
  #sinceMs = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get calls(): number {
    return [...this.#commands.values()].reduce((sum, { calls }) => sum + calls, 0)
  }

  get errors(): number {
    return [...this.#errors.values()].reduce((sum, count) => sum + count, 0)
  }

  of(name: string): CommandCounts {
    return this.#commands.getOrInsertComputed(name, zeroCounts)
  }

  /**
   * Attributes the time from now on to this command. Consecutive commands of the same name are timed together, because
   * reading the clock is a noticeable part of a command's cost.
   */
  measure(command: CommandCounts | undefined): void {
    if (command === this.#running) return
    const nowMs = this.#clock.monoMs()
    if (this.#running !== undefined) this.#running.ms += nowMs - this.#sinceMs
    this.#running = command
    this.#sinceMs = nowMs
  }

  /** Counts an error reply under its first word. */
  addError(text: string): void {
    const [kind = ''] = text.split(' ', 1)
    this.#errors.set(kind, (this.#errors.get(kind) ?? 0) + 1)
  }

  reset(): void {
    this.#commands.clear()
    this.#errors.clear()
    this.connections = 0
    this.hits = 0
    this.misses = 0
  }

  /** Some tools parse the fields by position, so they are in the same order as in Redis. */
  commandLines(): string[] {
    return Array.from(this.#commands, ([name, { calls, rejected, failed, ms }]) => {
      const usec = Math.round(ms * 1_000)
      const usecPerCall = (calls === 0 ? 0 : usec / calls).toFixed(2)
      const counts = `rejected_calls=${rejected},failed_calls=${failed}`
      return `cmdstat_${name}:calls=${calls},usec=${usec},usec_per_call=${usecPerCall},${counts}`
    })
  }

  errorLines(): string[] {
    return Array.from(this.#errors, ([kind, count]) => `errorstat_${kind}:count=${count}`)
  }
}

function zeroCounts(): CommandCounts {
  return { calls: 0, rejected: 0, failed: 0, ms: 0 }
}
