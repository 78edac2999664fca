/**
 * The scopes of a user's program, in which timers, clocks and random numbers are simulated. It also notices when the program
 * depends on real time after all, since a seed then no longer decides its run.
 */

import type { Rng } from '../../src/core/model/rng.ts'
import { outsideTurn } from '../time/event-loop-turn.ts'
import { REAL_IO, type StoppedSleep, stopIfSleep, watchRealOperations } from '../time/real-operations.ts'
import type { Scope } from '../time/scope.ts'
import { simulateGlobals } from '../time/simulated-globals.ts'
import type { World } from '../time/world.ts'

/** Events of one instant have a random order, but timers with equal delays must fire in the order in which they were set. */
const TIMER_GAP_MS = 1e-6
/** More readings of the clock at one instant are a busy loop, which would never end. */
const READINGS_MAX = 5_000_000

const REMEDY = 'replace it with a mock, or pass `realTime: true`'

export class ProgramTime {
  readonly #world: World
  readonly #random: Rng
  readonly #fail: Scope['fail']
  readonly #timerIds: Scope['timerIds'] = new Map()
  readonly #stoppedSleeps = new Set<StoppedSleep>()
  /** What the program has started, such as `files`. */
  readonly #realIo = new Set<string>()
  #isOver = false
  /** True while the real event loop runs, between two turns of the simulation. */
  #isBetweenTurns = false
  #wasWokenByReal = false
  #hasRealTimer = false
  #latestSetMs = 0
  #readings = { atMs: 0, count: 0 }

  constructor(world: World, fail: Scope['fail']) {
    this.#world = world
    // A library that draws numbers must not change those of `cluster.random`.
    this.#random = world.rng('globals of the program')
    this.#fail = fail
  }

  /** Simulates the globals until the returned function is called. */
  begin(): () => void {
    const releases = [simulateGlobals(), watchRealOperations()]
    return () => {
      this.#isOver = true
      for (const sleep of this.#stoppedSleeps) sleep.release()
      for (const release of releases) release()
    }
  }

  /** `setTimer` sets a timer of the workload, or of one run of a process. */
  newScope(setTimer: Scope['setTimer']): Scope {
    const isOver = (): boolean => this.#isOver
    const scope: Scope = {
      get isOver() {
        return isOver()
      },
      random: this.#random,
      timerIds: this.#timerIds,
      fail: this.#fail,
      elapsedMs: () => this.#readClock(),
      setTimer: (ms, call, isAwaited) => setTimer(ms + this.#nextGapMs(), call, isAwaited),
      startedReal: (type, resource) => {
        const used = REAL_IO[type]
        if (used !== undefined) this.#realIo.add(used)
        if (type === 'Timeout') this.#adoptSleep(scope, stopIfSleep(resource))
      },
    }
    return scope
  }

  /** Lets the program's promise callbacks run, and then the real event loop. Call it outside any scope. */
  async turn(): Promise<void> {
    const next = outsideTurn()
    // This follows the next turn and all its microtasks, and precedes any real timer or I/O.
    void outsideTurn().then(() => {
      this.#isBetweenTurns = true
    })
    await next
    this.#isBetweenTurns = false
  }

  /** The program makes a call, sets a timer or ends. */
  noteActivity(): void {
    this.#wasWokenByReal ||= this.#isBetweenTurns
  }

  /** I/O that has not woken the program, such as that of a logger, only matters as a possible cause of a failure. */
  realTimeWarning(hasFailed: boolean): string | undefined {
    const used = this.#realIo.size > 0 ? ` (${[...this.#realIo].sort().join(', ')})` : ''
    if (this.#wasWokenByReal)
      return `the workload has waited for real I/O${used || ' or a real timer'} while simulated time raced on, so its runs differ: ${REMEDY}`
    if (hasFailed && used !== '')
      return `the workload has started real I/O${used}, for which simulated time does not wait: ${REMEDY}`
    if (hasFailed && this.#hasRealTimer)
      return 'the workload has set a real timer, for which simulated time does not wait: does a module copy the timer functions when it loads?'
    return undefined
  }

  #nextGapMs(): number {
    const { nowMs } = this.#world
    this.#latestSetMs = Math.max(this.#latestSetMs, nowMs) + TIMER_GAP_MS
    return this.#latestSetMs - nowMs
  }

  #readClock(): number {
    const { nowMs } = this.#world
    if (this.#readings.atMs !== nowMs) this.#readings = { atMs: nowMs, count: 0 }
    if (++this.#readings.count <= READINGS_MAX) return nowMs
    this.#readings.count = 0
    throw new Error('simulated time does not pass during a busy loop: await a timer, or pass `realTime: true`')
  }

  #adoptSleep(scope: Scope, sleep: StoppedSleep | undefined): void {
    if (sleep === undefined) {
      this.#hasRealTimer = true
      return
    }
    this.#stoppedSleeps.add(sleep)
    const wake = (): void => {
      sleep.wake()
      sleep.release()
      this.#stoppedSleeps.delete(sleep)
    }
    scope.setTimer(sleep.ms, wake, () => true)
  }
}
