/**
 * Lets a program wait for a state of the cluster. Waiting schedules no events, so a promise that the program ignores
 * does not change the run.
 */

import type { World } from '../time/world.ts'

/** A condition may inspect all pairs of nodes, which is too slow to do after every event. */
const CHECK_EVERY_MS = 10

interface Wait {
  readonly untilMs: number
  isMet(): boolean
  resolve(): void
}

export class Waits {
  readonly #world: World
  readonly #waits = new Set<Wait>()
  #nextCheckMs = 0

  constructor(world: World) {
    this.#world = world
  }

  get isAnyPending(): boolean {
    return this.#waits.size > 0
  }

  /** Resolves when the condition is met, or else soon after `withinMs`. */
  until(isMet: () => boolean, withinMs: number): Promise<void> {
    return new Promise((resolve) => this.#waits.add({ isMet, resolve, untilMs: this.#world.nowMs + withinMs }))
  }

  /** Call it between events. Returns whether a wait has ended. */
  resolveDue(): boolean {
    const { nowMs } = this.#world
    if (this.#waits.size === 0 || nowMs < this.#nextCheckMs) return false
    this.#nextCheckMs = nowMs + CHECK_EVERY_MS
    const due = [...this.#waits].filter((wait) => nowMs >= wait.untilMs || wait.isMet())
    for (const wait of due) {
      this.#waits.delete(wait)
      wait.resolve()
    }
    return due.length > 0
  }
}
