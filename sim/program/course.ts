/** What a program has done when, and whether it has continued after its workload had returned. */

import type { ProcessFault } from '../faults/node/user-processes.ts'
import type { World } from '../time/world.ts'
import type { ProgramCall } from './program-calls.ts'

/** A time in which a process sleeps, or a whole run of it. */
export interface Spell {
  readonly process: string
  readonly verb: 'sleep' | 'life'
  readonly beganMs: number
  endedMs: number | undefined
}

export class Course {
  readonly calls: ProgramCall[] = []
  readonly spells: Spell[] = []
  /** The faults that were planned or drawn for its processes. */
  readonly processFaults: ProcessFault[] = []
  /** The processes whose code has continued after their crash. */
  readonly survivors: Set<string> = new Set()
  /** When the workload was called, after any set-up. */
  beganMs = 0
  readonly #world: World
  #end: End | undefined
  #hasLateControl = false
  /** When the latest sleep began that the simulator has stopped waiting for. */
  #unfinishedSleepMs = Number.NEGATIVE_INFINITY

  constructor(world: World) {
    this.#world = world
  }

  /** Undefined while the workload runs, and if it has failed. */
  get returnedMs(): number | undefined {
    return this.#end?.atMs
  }

  /**
   * Whether the workload has left a story behind. A loop that keeps writing beside a finished story is none, and neither
   * is a lease or a watch.
   */
  get isAbandoned(): boolean {
    const end = this.#end
    if (end === undefined) return false
    // Only what begins late counts. A call that has timed out stays unanswered, and a sleep that has lost a race unfinished.
    const hasLateCall = this.calls.some(({ isStanding, sentMs }) => !isStanding && sentMs >= end.atMs)
    const hasContinued = hasLateCall || this.#unfinishedSleepMs >= end.atMs
    const wasInTheMiddle = end.hadFaults || !end.hadAwaited
    return this.#hasLateControl || (wasInTheMiddle && hasContinued)
  }

  get processes(): readonly string[] {
    return [...new Set(this.spells.map(({ process }) => process))]
  }

  begin(): void {
    this.beganMs = this.#world.nowMs
  }

  beginSpell(process: string, verb: Spell['verb']): Spell {
    const spell = { process, verb, beganMs: this.#world.nowMs, endedMs: undefined }
    this.spells.push(spell)
    return spell
  }

  /** `hadFaults`: whether faults of the program were still in effect. */
  returned(hadFaults: boolean): void {
    const atMs = this.#world.nowMs
    this.#end = { atMs, hadFaults, hadAwaited: atMs > this.beganMs }
  }

  /** The simulator has stopped waiting for a sleep that nothing has awaited. */
  noteUnfinishedSleep(sinceMs: number): void {
    this.#unfinishedSleepMs = Math.max(this.#unfinishedSleepMs, sinceMs)
  }

  /** The program causes or ends a fault, or waits for convergence. */
  noteControl(): void {
    this.#hasLateControl ||= this.#end !== undefined
  }
}

interface End {
  readonly atMs: number
  readonly hadFaults: boolean
  /** Whether the workload has waited for anything that takes time. */
  readonly hadAwaited: boolean
}
