/**
 * The machine of a real client: its clocks, its timers and its end of the links. It can be frozen, suspended or killed.
 * While it does not run, its timers and the events of its links wait.
 */

import type { Clock, Timers, Transport } from '../../src/core/ports.ts'
import type { Network } from '../network/network.ts'
import type { World } from '../time/world.ts'
import { Pause } from './pause.ts'

/** A timer counts as due if less than this is left, since times are floating-point numbers. */
const ROUNDING_MS = 0.001

/**
 * - `frozen`: both clocks run, as under SIGSTOP or while the event loop is blocked.
 * - `suspended`: the monotonic clock stands still, as in a laptop that sleeps.
 * - `stopped`: both clocks stand still, as in a paused virtual machine. This breaks the assumption on clocks.
 */
export type Halt = 'frozen' | 'suspended' | 'stopped'

export class ClientMachine {
  readonly clock: Clock = {
    wallMs: () => this.#wall.nowMs(this.#world),
    monoMs: () => this.#mono.nowMs(this.#world),
  }
  readonly timers: Timers = {
    after: (ms, call) => this.#after(ms, call),
    afterTurn: (call) => void this.#after(0, call),
  }
  readonly #world: World
  readonly #network: Network
  readonly #place: string
  readonly #schedule: Timers['after']
  readonly #pause = new Pause(() => {})
  readonly #wall = new StoppableClock()
  readonly #mono = new StoppableClock()

  /** `schedule` sets a timer in true time. */
  constructor(world: World, network: Network, place: string, schedule: Timers['after']) {
    this.#world = world
    this.#network = network
    this.#place = place
    this.#schedule = schedule
  }

  get isHalted(): boolean {
    return this.#pause.isPaused
  }

  /** Wraps a transport, so that the events of its links wait during a halt. */
  wrap(transport: Transport): Transport {
    return {
      dial: (address, events) =>
        transport.dial(address, {
          ...this.#pause.wrapEvents(events),
          progressed: (next) => this.#pause.deliver(() => events.progressed?.(next)),
        }),
    }
  }

  /** A sleep of the program that runs on this machine. */
  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.#after(ms, resolve))
  }

  /** Halts the machine until the returned function is called. Halts must not overlap. */
  halt(halt: Halt): () => void {
    const world = this.#world
    world.say(`${this.#place} is ${halt}`)
    const clocks = { frozen: [], suspended: [this.#mono], stopped: [this.#mono, this.#wall] }[halt]
    for (const clock of clocks) clock.stop(world)
    const resume = this.#pause.begin()
    return () => {
      world.say(`${this.#place} runs again`)
      for (const clock of clocks) clock.start(world)
      resume()
    }
  }

  /** Ends the process permanently, and resets its links. */
  kill(): void {
    this.#world.say(`${this.#place} is killed`)
    this.#pause.begin()
    this.#network.kill(this.#place, false)
  }

  /** Closes the client's end of its links. The nodes do not notice. */
  halfOpen(): void {
    this.#world.say(`the links of ${this.#place} are half-open`)
    for (const node of this.#network.linkedTo(this.#place)) this.#network.halfOpen(this.#place, node)
  }

  /** Timers follow the monotonic clock, so a suspension postpones them. */
  #after(ms: number, call: () => void): () => void {
    const dueMs = this.clock.monoMs() + ms
    let isCancelled = false
    const ring = (): void => {
      if (isCancelled) return
      const leftMs = dueMs - this.clock.monoMs()
      if (leftMs < ROUNDING_MS) call()
      else cancel = this.#schedule(leftMs, deliver)
    }
    const deliver = (): void => this.#pause.deliver(ring)
    let cancel = this.#schedule(ms, deliver)
    return () => {
      isCancelled = true
      cancel()
    }
  }
}

/** True time, without the periods in which the clock stood still. */
class StoppableClock {
  #lostMs = 0
  #stoppedMs: number | undefined

  nowMs(world: World): number {
    return (this.#stoppedMs ?? world.nowMs) - this.#lostMs
  }

  stop(world: World): void {
    this.#stoppedMs = world.nowMs
  }

  start(world: World): void {
    this.#lostMs += world.nowMs - (this.#stoppedMs ?? world.nowMs)
    this.#stoppedMs = undefined
  }
}
