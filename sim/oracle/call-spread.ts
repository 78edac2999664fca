/**
 * Measures when the nodes had communicated about a call on a merged value. Time is divided into rounds. A round ends when all
 * nodes are running, and each has every write that any node had when the round began.
 */

import type { OriginId } from '../../src/core/model/origin.ts'
import { type Scene, serving } from './checker.ts'
import type { MadeOperation } from './value-ledger.ts'

/** Long enough for the upkeep to check what has arrived in the previous round. */
const ROUND_MS_MIN = 300

interface Round {
  /** Simulated time. */
  readonly beganMs: number
  readonly endedMs: number
  /** The fastest clock at its end, Unix ms. */
  readonly clockMs: number
  /** The highest collection floor at its end. */
  readonly floor: number
}

export interface Spread {
  /** In this round every node has received the call. */
  readonly delivered: Round
  /** Two rounds later, every node has also received the concurrent writes, and corrected them. */
  readonly corrected: Round
}

export class CallSpread {
  readonly #scene: Scene
  readonly #rounds: Round[] = []
  #beganMs = 0
  #polledMs = 0
  #awaited: ReadonlyMap<OriginId, number> = new Map()

  constructor(scene: Scene) {
    this.#scene = scene
  }

  /** Returns whether a round has ended. */
  advance(): boolean {
    const { nodes, world } = this.#scene
    if (world.nowMs - this.#polledMs < ROUND_MS_MIN) return false
    this.#polledMs = world.nowMs
    const active = [...serving(nodes)].filter(({ node, replica }) => !node.isPaused && !replica.store.isApplying)
    if (active.length < nodes.length) return false
    const written = new Map<OriginId, number>()
    for (const [origin, time] of active.flatMap(({ replica }) => replica.coverage.latestWrites.toEntries()))
      written.set(origin, Math.max(time, written.get(origin) ?? 0))
    for (const [origin, latest] of written) {
      // A crash may have lost some of the awaited writes.
      const time = Math.min(latest, this.#awaited.get(origin) ?? 0)
      if (active.some(({ replica }) => replica.coverage.versionVector.get(origin) < time)) return false
    }
    const clockMs = Math.max(...nodes.map((node) => node.readMs()))
    const floor = Math.max(...active.map(({ replica }) => replica.state.floor))
    this.#rounds.push({ beganMs: this.#beganMs, endedMs: world.nowMs, clockMs, floor })
    this.#beganMs = world.nowMs
    this.#awaited = written
    return true
  }

  /** Returns `undefined` if the call has not spread yet, or if a node has collected garbage without waiting for that. */
  of({ madeMs, version }: MadeOperation): Spread | undefined {
    // A node at its memory limit may evict the value, or collect the request early.
    if (this.#scene.plan.memory !== undefined || this.#scene.wasAnyClockFarAhead) return undefined
    const at = this.#rounds.findIndex(({ beganMs }) => beganMs > madeMs)
    const [delivered, answered, corrected] = at < 0 ? [] : this.#rounds.slice(at, at + 3)
    if (delivered === undefined || answered === undefined || corrected === undefined) return undefined
    return answered.floor < version.time ? { delivered, corrected } : undefined
  }
}
