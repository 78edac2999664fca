/** The nodes that a program has crashed, stopped, paused or told to leave. They stay so until the program ends. */

import type { SimNode } from '../cluster/sim-node.ts'
import type { Hinders } from '../oracle/program-faults.ts'
import type { Simulation } from '../run/simulation.ts'

export class Outages {
  readonly #simulation: Simulation
  readonly #say: (text: string) => void
  readonly #down = new Set<SimNode>()
  /** Node → function that ends its pause. */
  readonly #paused = new Map<SimNode, () => void>()
  /** Node → function that records the end of its outage for the report. */
  readonly #recorded = new Map<SimNode, () => void>()
  #hasEnded = false

  constructor(simulation: Simulation, say: (text: string) => void) {
    this.#simulation = simulation
    this.#say = say
  }

  get isAnyInEffect(): boolean {
    return this.#down.size > 0 || this.#paused.size > 0
  }

  isDown(node: SimNode): boolean {
    return this.#down.has(node)
  }

  isPaused(node: SimNode): boolean {
    return this.#paused.has(node) && node.isPaused
  }

  crash(node: SimNode): void {
    // Otherwise the nemesis would start the node when faults end.
    node.isKeptDown = true
    node.crash('none', false)
    this.#paused.delete(node)
    this.#simulation.wipedByProgram.noteCrash(node)
    this.#noteDown(node, `${node.name} crashes`)
    this.#say(`kill ${node.name}`)
  }

  /** Begins a clean shutdown. */
  stop(node: SimNode): void {
    this.resume(node)
    node.isKeptDown = true
    this.#noteDown(node, `${node.name} is stopped`)
    this.#say(`stop ${node.name}`)
    // The node starts only if the program has asked for that during the shutdown.
    node.stop(() => node.start())
  }

  /** After a client's `admin.leave`, the node counts as stopped. It returns as a new member. */
  allowLeave(node: SimNode): void {
    node.onLeft ??= (): void => {
      if (node.isKeptDown) return
      node.isKeptDown = true
      this.#noteDown(node, `${node.name} has left`)
      if (this.#hasEnded) this.start(node)
    }
  }

  start(node: SimNode): void {
    if (this.#down.delete(node)) {
      node.isKeptDown = false
      this.#recordEnd(node)
    }
    if (node.host !== undefined) return
    this.#say(`start ${node.name}`)
    node.start()
  }

  pause(node: SimNode): void {
    if (this.#paused.has(node) || this.#down.has(node)) return
    this.#paused.set(node, node.pause())
    this.#record(node, `${node.name} is paused`, (from) => from === node.name)
  }

  resume(node: SimNode): void {
    const resume = this.#paused.get(node)
    this.#paused.delete(node)
    if (!this.#down.has(node)) this.#recordEnd(node)
    resume?.()
  }

  /** The node is being removed, so nothing starts it again. */
  keepDown(node: SimNode): void {
    this.#down.delete(node)
    node.isKeptDown = true
  }

  /** The node has been removed. */
  forget(node: SimNode): void {
    this.#paused.delete(node)
    this.#recordEnd(node)
  }

  endAll(): void {
    this.#hasEnded = true
    for (const node of [...this.#paused.keys()]) this.resume(node)
    for (const node of this.#down) this.start(node)
  }

  #noteDown(node: SimNode, label: string): void {
    if (node.isDiskless) this.#simulation.wipedByProgram.noteKill(node)
    if (!this.#down.has(node)) this.#record(node, label)
    this.#down.add(node)
  }

  #record(node: SimNode, label: string, hinders?: Hinders): void {
    this.#recordEnd(node)
    this.#simulation.wipedByProgram.noteFault()
    this.#recorded.set(node, this.#simulation.recordFault(label, [node.name], hinders))
  }

  #recordEnd(node: SimNode): void {
    this.#recorded.get(node)?.()
    if (this.#recorded.delete(node)) this.#simulation.wipedByProgram.noteHealed()
  }
}
