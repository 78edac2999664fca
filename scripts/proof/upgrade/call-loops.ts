/**
 * Repeats one step for each caller, and counts the outcomes. While nodes restart or are cut off, a step may fail
 * with a transient error. Any other error is a fault, and so is a broken guarantee, which the step throws.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import type { HearsayError } from '../../../src/client/index.ts'
import { Counts } from '../../chaos/counts.ts'
import { startLanes } from '../../support/lanes.ts'
import { messageOf } from '../../support/part.ts'
import { until } from '../../support/until.ts'
import { type Actor, PATIENCE_MS, switchedOn } from './workload.ts'

/** Leaves processor time to the other workloads. Each pause is random, so that no caller always finds a lock taken. */
const PAUSE_MS_MAX = 1_000

/** `retry`: the step has broken no rule, but has achieved nothing either, as when a lock is taken. */
export type StepOutcome = 'ok' | 'retry'

export class CallLoops<C extends Actor> {
  readonly #callers: readonly C[]
  readonly #stops: readonly (() => Promise<void>)[]
  readonly #outcomes = new Counts()
  /** The callers without a successful step that began after the latest call of `exercise`. */
  #waiting = new Set<C>()
  /** For reports: how the latest step of each caller ended. */
  readonly #latest = new Map<C, string>()
  #fault: string | undefined

  /** `turn` counts the steps of one caller from 0. */
  constructor(callers: readonly C[], step: (caller: C, turn: number) => Promise<StepOutcome>) {
    this.#callers = callers
    this.#stops = callers.map((caller) => startLanes(1, (turn) => this.#run(caller, () => step(caller, turn))))
  }

  /** Resolves when a new step of every caller has succeeded. Throws at the first fault. */
  async exercise(): Promise<void> {
    const waiting = new Set(switchedOn(this.#callers))
    this.#waiting = waiting
    const isOver = (): boolean => waiting.size === 0 || this.#fault !== undefined
    await until('every caller succeeds', PATIENCE_MS, isOver).catch((error) => {
      const names = [...waiting].map((caller) => `${caller.name} (${this.#latest.get(caller)})`)
      throw new Error(`${messageOf(error)}; waiting for ${names.join(', ')}; outcomes: ${this.#outcomes}`)
    })
    this.#throwFault()
  }

  async stop(): Promise<void> {
    await Promise.all(this.#stops.map((stop) => stop()))
  }

  /** Stops the loops, and returns the counts of their outcomes. Throws the first fault. */
  async finish(): Promise<string> {
    await this.stop()
    this.#throwFault()
    return String(this.#outcomes)
  }

  async #run(caller: C, step: () => Promise<StepOutcome>): Promise<void> {
    if (caller.isSwitchedOff?.()) return await sleep(PAUSE_MS_MAX)
    const waiting = this.#waiting
    try {
      const outcome = await step()
      this.#outcomes.add(outcome)
      this.#latest.set(caller, outcome)
      if (outcome === 'ok') waiting.delete(caller)
    } catch (error) {
      this.#latest.set(caller, messageOf(error))
      if (isTransient(error)) this.#outcomes.add(error.code)
      else this.#fault ??= `${caller.name}: ${messageOf(error)}`
    }
    // A slow caller would have too few attempts at a contested lock before the check gives up.
    const ownPauseMsMax = this.#waiting.has(caller) ? undefined : caller.pauseMsMax
    await sleep(Math.random() * (ownPauseMsMax ?? PAUSE_MS_MAX))
  }

  #throwFault(): void {
    if (this.#fault !== undefined) throw new Error(this.#fault)
  }
}

/** Whether a restart or a partition explains this error. Clients of a release have an error class of their own. */
export function isTransient(error: unknown): error is HearsayError {
  if (!(error instanceof Error) || error.name !== 'HearsayError') return false
  const { retryable, code } = error as HearsayError
  return retryable || ['ERR_CLOSED', 'ERR_LEASE_LOST', 'ERR_NOT_ACKNOWLEDGED'].includes(code)
}
