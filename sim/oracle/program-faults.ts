/** When a program disturbed the nodes or their links. Checkers cannot find these faults in the plan. */

import type { World } from '../time/world.ts'

export class ProgramFaults {
  readonly #world: World
  #active = 0
  #endedMs: number | undefined

  constructor(world: World) {
    this.#world = world
  }

  /** The latest time at which a fault was active; `undefined` if there has been none. */
  get lastMs(): number | undefined {
    return this.#active > 0 ? this.#world.nowMs : this.#endedMs
  }

  /** The fault lasts until the returned function is called, once. */
  begin(): () => void {
    this.#active++
    return () => {
      this.#active--
      this.#endedMs = this.#world.nowMs
    }
  }
}
