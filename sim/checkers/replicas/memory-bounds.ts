/**
 * I33: a node stays within its memory limit. It accepts no new key above the smallest limit of the members, evicts only
 * keys of a cache, and its transfers and the writes of its peers stay within their own bounds.
 */

import { isHiddenKey, ownerOf } from '../../../src/core/model/hidden-key.ts'
import { RESERVED_PREFIX } from '../../../src/core/model/key.ts'
import type { Effect, Input, Now } from '../../../src/core/protocol/step.ts'
import type { Replica } from '../../../src/core/replica.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import { AGREED_PREFIX } from '../../faults/node/agreed-calls.ts'
import type { Call } from '../../history/history.ts'
import { type Checker, type Handles, isMerged, serving } from '../../oracle/checker.ts'
import { SceneChecker } from '../../oracle/scene-checker.ts'

/** A node looks at its transfers once a tick, and a message may arrive just below a bound, bytes. */
const ONE_MORE_BYTES = 8_000
/** Staged entries may take a node so far above its limit. */
const TRANSFER_FACTOR = 1.25
/** These faults drop single messages, so that a node may learn of a limit only when it is repeated. */
const LOSSY: ReadonlySet<string> = new Set(['loss', 'corrupt'])
/** Steps after which all nodes still hold the entries of one history. */
const SINGLE_HISTORY: ReadonlySet<string> = new Set(['move', 'put', 'delete', 'crash', 'slow'])

export class MemoryBounds extends SceneChecker implements Checker {
  readonly id = 'I33'
  readonly rule =
    'a node accepts no new key above the smallest memory limit of the members, evicts only cached keys, and bounds its transfers'
  readonly #memory = this.scene.plan.memory
  readonly #hasLimits = this.#memory?.limitsBytes.some((bytes) => bytes > 0) === true
  /** Without limits in the plan the checker needs no steps; with them it needs all. */
  readonly handles: Handles | undefined = this.#hasLimits ? undefined : {}
  /** Only after a partition may the cluster have more data than any of its nodes has held. */
  readonly #mayBeSplit = this.scene.plan.steps.some(({ kind }) => !SINGLE_HISTORY.has(kind))
  /** Process → its store after the latest step. */
  readonly #before = new WeakMap<Replica, { readonly bytes: number; readonly keys: number }>()
  readonly #deletedByClients = new Set<string>()
  /** The most memory that the data of any node has taken. */
  #dataBytesMax = 0

  stepped(node: SimNode, _now: Now, input: Input, effects: readonly Effect[]): void {
    const replica = node.host?.replica
    if (replica === undefined) return
    if (input.kind === 'write' || input.kind === 'agree')
      for (const { kind, key } of input.changes) if (kind === 'delete') this.#deletedByClients.add(key)
    if (input.kind === 'write') this.#checkAdmission(node, replica, input)
    this.#checkEvictions(node, effects)
    this.#checkCeiling(node, replica)
    this.#before.set(replica, { bytes: replica.store.memoryBytes, keys: replica.store.liveCount })
  }

  ended({ code, node: name }: Call): void {
    if (code === 'ERR_MEMORY_FULL' && !this.#hasLimits)
      throw this.broken(`${name} refuses a write, but no member has a limit`)
  }

  sample(): void {
    const replicas = [...serving(this.scene.nodes)]
    const sizes = replicas.map(({ replica: { store } }) => (store.isApplying ? 0 : store.memoryBytes))
    this.#dataBytesMax = Math.max(this.#dataBytesMax, ...sizes)
  }

  settled(nodes: readonly SimNode[]): void {
    if (this.scene.phase !== 'whole' || this.scene.plan.steps.some(({ kind }) => LOSSY.has(kind))) return
    const limits = nodes.map(({ memoryBytesMax }) => memoryBytesMax || Number.POSITIVE_INFINITY)
    const members = new Set(nodes.map(({ name }) => name))
    for (const { node, replica } of serving(nodes)) {
      const { bytes } = replica.memory.limits.smallest
      const least = Math.min(...limits.filter((_, at) => nodes[at]?.isServing))
      const hasOtherMembers = [...replica.members.values()].some(({ name }) => !members.has(name))
      if (bytes > least || (bytes < Math.min(...limits) && !hasOtherMembers))
        throw this.broken(`${node.name} applies the limit ${bytes}, but the smallest of the members is ${least}`)
    }
  }

  #checkAdmission({ name }: SimNode, replica: Replica, { changes }: Input & { kind: 'write' }): void {
    const before = this.#before.get(replica)
    const limit = replica.memory.limits.smallest.bytes
    const isPlain = changes.every(({ key }) => !key.startsWith(RESERVED_PREFIX) && !isMerged(this.scene, key))
    // A write also merges the committed entries of its keys.
    if (before === undefined || !isPlain || replica.store.isApplying || this.#memory?.evictPrefixes.length !== 0) return
    const hasGrown = replica.store.liveCount > before.keys && replica.store.memoryBytes > before.bytes
    if (before.bytes >= limit && hasGrown)
      throw this.broken(`${name} accepts a new key with ${before.bytes} bytes in use, and its limit is ${limit}`)
  }

  #checkEvictions({ name, host }: SimNode, effects: readonly Effect[]): void {
    const prefixes = this.#memory?.evictPrefixes ?? []
    for (const effect of effects) {
      if (effect.kind !== 'append' || effect.record.kind !== 'write') continue
      if (effect.record.origin !== host?.replica.origin) continue
      for (const entry of effect.record.entries) {
        const key = isHiddenKey(entry.key) ? ownerOf(entry.key) : entry.key
        // An agreed read repeats the state of its key as a write.
        const isAsked = this.#deletedByClients.has(key) || key.startsWith(AGREED_PREFIX) || isMerged(this.scene, key)
        if (entry.kind !== 'tombstone' || isAsked || prefixes.some((prefix) => key.startsWith(prefix))) continue
        throw this.broken(`${name} deletes ${key}, which no client has deleted and which is no key of a cache`)
      }
    }
  }

  #checkCeiling({ name }: SimNode, replica: Replica): void {
    const { usedBytes, transferBytes, limitBytes = Number.POSITIVE_INFINITY } = replica.memory.report
    const bytes = usedBytes + transferBytes
    const ceilingBytes = this.#memory?.ceilingBytes
    if (ceilingBytes !== undefined && bytes > ceilingBytes + ONE_MORE_BYTES)
      throw this.broken(
        `${name} uses ${usedBytes} bytes and ${transferBytes} for transfers, and its ceiling is ${ceilingBytes}`,
      )
    const bytesMax = TRANSFER_FACTOR * Math.max(limitBytes, this.#dataBytesMax) + ONE_MORE_BYTES
    if (!this.#mayBeSplit && bytes > bytesMax)
      throw this.broken(`${name} uses ${bytes} bytes during a transfer, and its limit is ${limitBytes}`)
  }
}
