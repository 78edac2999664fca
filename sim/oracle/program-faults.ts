/** When a program disturbed the nodes or their links. Checkers cannot find these faults in the plan. */

import type { World } from '../time/world.ts'

/** Whether a fault delays or drops the messages from one node to another. */
export type Hinders = (from: string, to: string) => boolean

interface ProgramFault {
  readonly hinders: Hinders | undefined
  endedMs?: number
}

export class ProgramFaults {
  readonly #world: World
  readonly #faults: ProgramFault[] = []
  #active = 0
  #endedMs: number | undefined

  constructor(world: World) {
    this.#world = world
  }

  /** The latest time at which a fault was active; `undefined` if there has been none. */
  get lastMs(): number | undefined {
    return this.#active > 0 ? this.#world.nowMs : this.#endedMs
  }

  /** The same for the faults that have hindered messages between these two nodes. */
  lastMsBetween(one: string, other: string): number | undefined {
    let lastMs: number | undefined
    for (const { hinders, endedMs = this.#world.nowMs } of this.#faults)
      if (hinders?.(one, other) || hinders?.(other, one)) lastMs = Math.max(lastMs ?? 0, endedMs)
    return lastMs
  }

  /**
   * The fault lasts until the returned function is called, once. A crash or a shutdown needs no `hinders`, since
   * checkers see for themselves when a node stops and starts.
   */
  begin(hinders?: Hinders): () => void {
    const fault: ProgramFault = { hinders }
    this.#faults.push(fault)
    this.#active++
    return () => {
      fault.endedMs = this.#world.nowMs
      this.#active--
      this.#endedMs = this.#world.nowMs
    }
  }
}
