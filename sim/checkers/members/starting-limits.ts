/**
 * Part of I19: a node stops because of its memory limit only before it serves, and only if the data has exceeded that
 * limit. If an operator starts a node with a limit far below the size of the data, that limit never applies. An
 * unchanged limit, or the default limit of an upgraded node, is never refused.
 */

import type { Effect } from '../../../src/core/protocol/step.ts'
import type { Replica } from '../../../src/core/replica.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import { type Scene, serving } from '../../oracle/checker.ts'

/** A limit below these shares of the data is wrong, with a margin for data that changes during the start. */
const JOINING_SHARE = 0.8
const RETURNING_SHARE = 0.4

interface Start {
  readonly limitBytes: number
  readonly mayApply: boolean
  readonly mayStop: boolean
}

export class StartingLimits {
  readonly #scene: Scene
  readonly #changesLimits: boolean
  readonly #starts = new Map<string, Start>()
  #usedBytesMax = 0

  constructor(scene: Scene) {
    this.#scene = scene
    this.#changesLimits = scene.plan.steps.some(({ kind }) => kind === 'otherLimit')
  }

  started({ name }: SimNode, replica: Replica): void {
    if (!this.#changesLimits) return
    const { memoryBytesMax: limitBytes, raisedLimitBytesMin } = replica.options
    const formerBytes = this.#starts.get(name)?.limitBytes ?? limitBytes
    const applied = [...serving(this.#scene.nodes)].map((other) => other.replica.memory.limits.smallest.bytes)
    const isLowered = limitBytes < Math.min(formerBytes || Number.POSITIVE_INFINITY, ...applied)
    const isUpgrade = formerBytes === 0 && raisedLimitBytesMin > 0
    const sizes = [...serving(this.#scene.nodes)].map(
      ({ replica: { store } }) => store.memoryBytes - store.backlogBytes,
    )
    const dataBytes = sizes.length > 0 ? Math.min(...sizes) : 0
    const share = replica.isJoining ? JOINING_SHARE : RETURNING_SHARE
    const fits = limitBytes >= (isUpgrade ? dataBytes : share * dataBytes)
    this.#starts.set(name, { limitBytes, mayApply: fits || !isLowered, mayStop: isLowered && !isUpgrade })
  }

  /** Returns the finding about this step, if any. */
  check({ name, isServing }: SimNode, replica: Replica, effects: readonly Effect[]): string | undefined {
    if (this.#scene.plan.memory === undefined && !this.#changesLimits) return undefined
    this.#noteUse(replica)
    const { bytes, member = '' } = replica.memory.limits.smallest
    const smallest = this.#starts.get(member)
    if (smallest?.limitBytes === bytes && !smallest.mayApply && replica.members.size > 0)
      return `${name} applies the limit of ${member}, ${bytes} bytes, which was below the data at its start`
    if (!effects.some((effect) => effect.kind === 'stop' && effect.code === 'ERR_MEMORY_FULL')) return undefined
    for (const other of serving(this.#scene.nodes)) this.#noteUse(other.replica)
    const { memoryBytesMax } = replica.options
    const mayStop = !isServing && memoryBytesMax < this.#usedBytesMax && this.#starts.get(name)?.mayStop !== false
    return mayStop ? undefined : `${name} stops without need for its limit of ${memoryBytesMax} bytes`
  }

  #noteUse({ memory }: Replica): void {
    const { usedBytes, transferBytes } = memory.report
    this.#usedBytesMax = Math.max(this.#usedBytesMax, usedBytes + transferBytes)
  }
}
