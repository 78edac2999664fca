/**
 * Part of I38: the delay of the rule `recount`. A deleted addition shows again at a node that has a later shard of its
 * run, or a marker that hides its reset, until a new reset arrives. The deleting node writes that reset itself before
 * its readers can see the shard.
 */

import { type Entry, isRemoval, type Version } from '../../../src/core/model/entry.ts'
import { lettersOf } from '../../../src/core/model/origin.ts'
import type { Replica } from '../../../src/core/replica.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import type { Scene } from '../../oracle/checker.ts'
import { isSeen, type MadeOperation } from '../../oracle/value-ledger.ts'
import { continuedShards, resetShards } from './deleted-counts.ts'

/** The node that has answered a read or sent an event. */
export interface Source {
  readonly node: string
  /** True only if the node certainly had this write at that moment. */
  hadSeen(version: Version): boolean
}

export class PendingRecounts {
  readonly #scene: Scene
  /** Node → the version vectors of all its processes, since an answer may outlive its process. */
  readonly #coverages = new Map<string, Replica['coverage'][]>()

  constructor(scene: Scene) {
    this.#scene = scene
  }

  replayed({ name, host }: SimNode): void {
    if (host !== undefined) this.#coverages.getOrInsert(name, []).push(host.replica.coverage)
  }

  /** Whether `source` may show an addition although these removals have seen it. */
  mayShow(addition: MadeOperation, removals: readonly MadeOperation[], source: Source): boolean {
    if (addition.how !== 'add') return false
    const { ledger, valueLedger } = this.#scene
    const mayHave = (version: Version): boolean => this.#mayHave(source.node, version)
    const deletes = valueLedger.of(addition.key, '').filter(({ marker }) => marker !== undefined && mayHave(marker))
    const isHidden = (reset: Version): boolean => deletes.some(({ seen }) => isSeen(seen, reset))
    const isInForce = (reset: Entry): boolean => source.hadSeen(reset) && !isHidden(reset) && !this.#isRemoved(reset)
    if (resetShards(ledger, addition).some(isInForce)) return false
    const isContinued = (deletion: MadeOperation): boolean =>
      !this.#resetsAtOnce(source.node, deletion) && continuedShards(ledger, deletion, addition).some(mayHave)
    if (removals.filter(({ marker }) => marker !== undefined).some(isContinued)) return true
    const resets = removals.filter(({ marker }) => marker === undefined)
    const hidesOnlyReset = ({ seen }: MadeOperation): boolean =>
      !isSeen(seen, addition.version) && resets.some((reset) => isSeen(seen, reset.version))
    return deletes.some(hidesOnlyReset)
  }

  #mayHave(node: string, version: Version): boolean {
    const isCovered = this.#coverages.get(node)?.some(({ versionVector }) => versionVector.covers(version)) === true
    return isCovered || this.#scene.ledger.shortages.excuses(version)
  }

  #isRemoved(shard: Entry): boolean {
    return this.#scene.ledger.writesOf(shard.key).some((write) => write.kind === 'tombstone' || isRemoval(write))
  }

  /**
   * Whether the node still has the run that made this delete, and nothing can have kept it from resetting the count. A
   * wrong clock suspends its writes, and a lack of memory makes it remove the hidden shard too early.
   */
  #resetsAtOnce(node: string, deletion: MadeOperation): boolean {
    const { nodes, plan } = this.#scene
    const deleter = nodes.find(({ name, isServing }) => name === node && isServing)?.host?.replica
    const isSameRun = deleter !== undefined && lettersOf(deleter.origin) === lettersOf(deletion.version.origin)
    const hasClockFaults = plan.steps.some(({ kind }) => kind === 'clockJump' || kind === 'frozenClock')
    return isSameRun && !hasClockFaults && plan.memory === undefined
  }
}
