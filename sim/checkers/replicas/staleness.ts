/**
 * I37: `stalenessMs` is an upper bound. A node has every write that a member accepted longer ago than that, measured in
 * true time. That includes the writes of a forgotten member that another one has, and in a minority all writes of the
 * other side. The bound is also useful: it is small again once all faults are over.
 */

import { MEMBERS_PER_HEARTBEAT } from '../../../src/core/membership/membership.ts'
import type { Entry } from '../../../src/core/model/entry.ts'
import { unixMsFromHlc } from '../../../src/core/model/hybrid-clock.ts'
import { nameOf } from '../../../src/core/model/origin.ts'
import type { Effect, Input, Now } from '../../../src/core/protocol/step.ts'
import type { Replica } from '../../../src/core/replica.ts'
import type { NodeClock } from '../../cluster/node-clock.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import { type Checker, type Handles, serving } from '../../oracle/checker.ts'
import { DepartedWrites } from '../../oracle/departed-writes.ts'
import { HeartbeatDelays } from '../../oracle/heartbeat-delays.ts'
import { isLineTooSlow, linkDelayMsMax } from '../../oracle/line-delays.ts'
import { lonePartitionOf, partOf } from '../../oracle/lone-partition.ts'
import { SceneChecker } from '../../oracle/scene-checker.ts'
import { SIM_EPOCH_MS } from '../../time/world.ts'

/** Clocks and the reported staleness are rounded to whole milliseconds. */
const ROUNDING_MS = 2
/** The staleness of a healthy cluster is about two seconds. A member whose clock is behind adds one or two. */
const CALM_STALENESS_MS_MAX = 5_000
/** Each further hundred members lengthen the interval at which heartbeats are relayed. */
const PER_HUNDRED_MS = 2_000
/** After the end of the run, every node must report such a staleness within this time, ms. */
const CALM_WITHIN_MS = 15_000

/** The greatest staleness in a cluster of this size without faults. */
export function calmStalenessMsMax(members: number): number {
  return CALM_STALENESS_MS_MAX + PER_HUNDRED_MS * (Math.ceil(members / MEMBERS_PER_HEARTBEAT) - 1)
}

export class Staleness extends SceneChecker implements Checker {
  readonly id = 'I37'
  readonly rule =
    'a node has every write that a member accepted longer ago than the staleness that it reports, and that staleness is small once all faults are over'
  readonly needsWholeCluster = true
  readonly handles: Handles = { inputs: ['tick', 'message', 'linkUp'], effects: ['write', 'gossip', 'forgottenRuns'] }
  readonly #delays = new HeartbeatDelays()
  readonly #departed = new DepartedWrites()
  readonly #partition = lonePartitionOf(this.scene.plan, ['rollingRestart'])
  /** Write → the true time at which its author logged it, ms. */
  readonly #acceptedMs = new WeakMap<Entry, number>()
  /** Nodes that have not reported a small staleness since the end of the run. */
  readonly #awaited = new Set<SimNode>()
  #finishedMs = Number.POSITIVE_INFINITY

  stepped(node: SimNode, now: Now, input: Input, effects: readonly Effect[]): void {
    const { ledger, world } = this.scene
    this.#delays.noteOwn(node, world.nowMs)
    const hasHeartbeat = input.kind === 'message' && this.#delays.mayBringHeartbeat(node, input.message)
    if (hasHeartbeat) this.#delays.noteReceived(node, input.from, world.nowMs)
    if (input.kind === 'message' && input.message.body.kind === 'stalenessBounds')
      this.#delays.noteVoucher(node, input.message.heartbeat.origin, world.nowMs)
    if (input.kind === 'linkUp') this.#delays.noteReceived(node, input.peer, world.nowMs)
    for (const effect of effects) {
      if (effect.kind !== 'append') continue
      if (effect.record.kind === 'forgottenRuns')
        for (const run of effect.record.runs) this.#departed.forgotten(run, node, this.scene.nodes)
      if (effect.record.kind !== 'write') continue
      if (nameOf(effect.record.origin) !== node.name) continue
      for (const written of effect.record.entries) {
        const write = ledger.writeAt(written)
        if (write !== undefined) this.#acceptedMs.set(write, world.nowMs)
      }
    }
    // Check after each message, since a heartbeat lowers the bound and the next message may already hide an error.
    const replica = node.host?.replica
    if (input.kind === 'message' && node.isServing && replica !== undefined) this.#checkBound(node, replica, now)
  }

  sample(): void {
    for (const { node, replica } of serving(this.scene.nodes)) {
      const now = node.now()
      this.#checkBound(node, replica, now)
      if (this.#awaited.has(node)) this.#checkCalm(node, replica.stalenessMs(now))
    }
  }

  finish(): void {
    this.#finishedMs = this.scene.world.nowMs
    for (const { node } of serving(this.scene.nodes)) this.#awaited.add(node)
    this.sample()
  }

  isUndecided(): boolean {
    return [...this.#awaited].some((node) => node.isServing)
  }

  #checkBound(node: SimNode, replica: Replica, now: Now): void {
    const stalenessMs = replica.stalenessMs(now)
    if (stalenessMs === undefined) return
    const { ledger, world } = this.scene
    for (const [origin, promised] of ledger.promised) {
      const write = ledger.firstWriteAfter(origin, replica.coverage.versionVector.get(origin))
      if (write === undefined || write.time > promised || !this.#mustCover(node, replica, write)) continue
      const acceptedMs = this.#acceptedMs.get(write) ?? world.nowMs
      const errorMs = world.nowMs - acceptedMs - stalenessMs - ROUNDING_MS
      if (errorMs <= 0) continue
      const unmeasurableMs = this.#unmeasurableMs(node, write, acceptedMs)
      if (this.isExempt('delayHiddenByWrongClock', errorMs <= unmeasurableMs)) continue
      if (this.isExempt('writeUnknownToAuthor', this.#isUnknownToAuthor(write, acceptedMs))) continue
      const sinceMonoMs = now.monoMs - stalenessMs - ROUNDING_MS
      if (this.isExempt('writeAtNewMember', this.#isOnlyAtNewMembers(node, replica, write, sinceMonoMs))) continue
      const ageMs = Math.round(world.nowMs - acceptedMs)
      throw this.broken(
        `${node.name} reports a staleness of ${stalenessMs} ms, but lacks the write of ${write.key} that ${origin} accepted ${ageMs} ms ago`,
      )
    }
  }

  #mustCover(node: SimNode, replica: Replica, { origin, time }: Entry): boolean {
    const name = nameOf(origin)
    const { stalenessFrom } = this.scene.plan
    if (stalenessFrom !== undefined) return name !== node.name && stalenessFrom.includes(name)
    if (replica.members.get(name) !== undefined) return true
    return this.#departed.holdersAt(replica, origin, time).length > 0 || this.#isCutOffFrom(node, replica, name)
  }

  /** Whether the node lacks a forgotten author's write only since it has met the members that have it. */
  #isOnlyAtNewMembers(node: SimNode, replica: Replica, { origin, time }: Entry, sinceMonoMs: number): boolean {
    const author = nameOf(origin)
    const isDueAnyway = replica.members.get(author) !== undefined || this.#isCutOffFrom(node, replica, author)
    if (isDueAnyway || this.scene.plan.stalenessFrom !== undefined) return false
    const holders = this.#departed.holdersAt(replica, origin, time)
    return holders.every(
      (holder) => holder.knownMs >= sinceMonoMs && !this.#departed.hadMember(node, replica, origin, holder),
    )
  }

  /** Whether the node is in a minority, and has forgotten this member of the other side. */
  #isCutOffFrom(node: SimNode, replica: Replica, name: string): boolean {
    const side = this.#partition === undefined ? undefined : partOf(this.#partition, node.name)
    const hasMet = replica.membership.forgottenRuns.of(name) !== undefined
    return side !== undefined && !side.includes(name) && hasMet && this.#isMinority(side)
  }

  /**
   * The partition may begin during a restart. A node without a disk is then no member, and one that has shut down cleanly
   * counts against a majority only if it is a seed.
   */
  #isMinority(side: readonly string[]): boolean {
    const { nodes, steps, isDiskless } = this.scene.plan
    const cutMs = this.#partition?.atMs ?? 0
    const departed = steps.flatMap((step) => {
      if (step.kind !== 'rollingRestart' || cutMs < step.atMs || cutMs >= step.atMs + step.forMs) return []
      const isUncounted = (name: string): boolean =>
        isDiskless === true || (step.isOrderly === true && this.nodeOf(name)?.isSeed === false)
      return step.order.filter((name) => !side.includes(name) && isUncounted(name))
    })
    return side.length <= (nodes - departed.length) / 2
  }

  #unmeasurableMs(node: SimNode, write: Entry, acceptedMs: number): number {
    const accepted = { name: nameOf(write.origin), acceptedMs }
    const { errorMs, clocks } = this.#delays.unmeasurableAge(node, accepted, this.scene.world.nowMs)
    return this.#involvesWrongClock(write, acceptedMs, clocks) ? errorMs : 0
  }

  /** With correct clocks at both ends, the timestamp tells the age of a write, unless it has followed a third clock. */
  #involvesWrongClock({ origin, time }: Entry, acceptedMs: number, clocks: Iterable<NodeClock>): boolean {
    if (unixMsFromHlc(time) > SIM_EPOCH_MS + acceptedMs) return true
    const { machines } = this.scene
    const author = machines.find(({ host }) => host?.replica.origin === origin)
    // Any member may vouch for the writes of a run that has ended.
    const involved = author === undefined ? machines.map(({ clock }) => clock) : [author.clock, ...clocks]
    return involved.some((clock) => clock.wasWronglyBelieved)
  }

  /** Whether a process of the author's name has run without the write. Peers pass on the bounds that it causes. */
  #isUnknownToAuthor(write: Entry, acceptedMs: number): boolean {
    const { ledger, machines, duplicatedNames } = this.scene
    const author = nameOf(write.origin)
    const hasRestarted = machines.some(({ name, startedMs }) => name === author && startedMs > acceptedMs)
    return (hasRestarted && ledger.wiped.hasStrayed(write)) || duplicatedNames.has(author)
  }

  #checkCalm(node: SimNode, stalenessMs: number | undefined): void {
    // The delay of a line is no fault that ends, and a heartbeat crosses two links from one shop to another.
    const linesMs = isLineTooSlow(this.scene) ? 2 * linkDelayMsMax(this.scene.plan, 0) : 0
    const limitMs = calmStalenessMsMax(this.scene.nodes.length) + linesMs
    if (stalenessMs !== undefined && stalenessMs <= limitMs) this.#awaited.delete(node)
    else if (this.scene.world.nowMs - this.#finishedMs > CALM_WITHIN_MS)
      throw this.broken(`all faults are over, but ${node.name} still reports a staleness of ${stalenessMs} ms`)
  }
}
