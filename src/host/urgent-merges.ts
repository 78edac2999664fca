/**
 * Merges the entries of a committed exchange for callers that cannot wait for the background work. Each slice is a step
 * of its own: the watch events of a step retain its entries, so a single step would keep them all in memory twice.
 */

import type { Input, Now } from '../core/protocol/step.ts'
import type { Replica } from '../core/replica.ts'

interface UrgentMergePorts {
  replica(): Replica
  /** Steps the replica, and carries out the effects. */
  step(input: Input, now: Now): void
  /** False while the host replays its log, and once it has stopped. */
  canStep(): boolean
}

export class UrgentMerges {
  readonly #ports: UrgentMergePorts

  constructor(ports: UrgentMergePorts) {
    this.#ports = ports
  }

  /** Merges the entries that this input depends on, if they are too large for its own step. */
  prepareFor(input: Input, now: Now): void {
    const { committed } = this.#ports.replica().store
    const keys = keysOf(input)
    if (committed === undefined || committed.fitsOneStep(keys)) return
    for (const key of keys) this.#mergeWhile(({ store }) => store.committed?.affects(key) === true, now, key)
  }

  /** Merges as much as the latest writes to a full cache require. */
  keepPace(now: Now): void {
    this.#mergeWhile((replica) => replica.memory.eviction.isMergeOverdue, now)
  }

  /** Merges one slice. A stopped replica takes no more steps, but its log may still need a checkpoint of all entries. */
  advance(now: Now): void {
    const { replica, step, canStep } = this.#ports
    if (canStep()) step({ kind: 'mergeSlice' }, now)
    else replica().recoverSlice(now)
  }

  finish(now: Now): void {
    this.#mergeWhile(({ store }) => store.isApplying, now)
  }

  #mergeWhile(isNeeded: (replica: Replica) => boolean, now: Now, key?: string): void {
    const { replica, step, canStep } = this.#ports
    while (isNeeded(replica()) && canStep()) step({ kind: 'mergeSlice', key }, now)
  }
}

/** The keys whose committed entries the replica merges before it handles this input. */
function keysOf(input: Input): readonly string[] {
  switch (input.kind) {
    case 'completeValues':
      return input.keys
    case 'write': {
      const batchKeys = input.options?.isLaterPart === true ? undefined : input.options?.batchKeys
      return batchKeys ?? input.changes.map(({ key }) => key)
    }
    case 'message': {
      const { body } = input.message
      return body.kind === 'push' ? body.entries.map(({ key }) => key) : []
    }
    default:
      return []
  }
}
