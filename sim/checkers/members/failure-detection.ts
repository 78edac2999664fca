/**
 * I11: peers soon notice that a node has crashed, and soon notice that it is back, after any network fault. The time
 * limits count from the last disturbance of both nodes. Few lost frames and short pauses do not count as a disturbance,
 * and a partition does not disturb the nodes within one of its sides. Other disturbances are the faults of a program,
 * lines that are too slow for probes, and lines that a user's program saturates. Two nodes of a mesh that keep
 * their link must not declare each other dead because of a fault or a slow line of other nodes.
 *
 * A node that only a slow dial reaches is reachable, so neither a node nor a client may give up such a dial.
 */

import type { Input, Now } from '../../../src/core/protocol/step.ts'
import type { Replica } from '../../../src/core/replica.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import type { Fault } from '../../faults/index.ts'
import { STRANGER } from '../../faults/network/stranger.ts'
import { isShop } from '../../network/sites.ts'
import { type Checker, type Handles, serving } from '../../oracle/checker.ts'
import { isLineTooSlow } from '../../oracle/line-delays.ts'
import { lonePartitionOf, partOf } from '../../oracle/lone-partition.ts'
import { concernsPair, faultsOf } from '../../oracle/planned-faults.ts'
import { SceneChecker } from '../../oracle/scene-checker.ts'

/** All running peers must notice within this time that a process is down, ms. */
const GONE_WITHIN_MS = 40_000
/** All reachable peers must notice within this time that a process runs, ms. */
const BACK_WITHIN_MS = 25_000
/** A peer may still be declared dead this long after a disturbance, ms. */
const AFTER_DISTURBANCE_MS = 12_000
/** A node must tolerate the loss of this share of frames. */
const LOSS_TOLERATED = 0.1
/** A pause of this length does not disturb the cluster, ms. */
const PAUSE_HARMLESS_MS = 1_000
/** A node paused for less than this must not be declared dead, since it can still refute the suspicion. */
const PAUSE_TOLERATED_MS = 3_000

/** The only reasons to close a dial that makes progress. */
const DIAL_IS_NEEDLESS: readonly string[] = [
  'the node is closing',
  'the client was closed',
  'another node has answered first',
]

/** These faults disturb neither processes nor the messages between them. */
const HARMLESS: ReadonlySet<string> = new Set([
  ...['duplicate', 'replay', 'stranger', 'clientReset', 'sync', 'skew', 'clockJump', 'resetClock'],
  ...['slowSync', 'shortWrite', 'failedSync', 'fullDisk', 'lyingSync'],
])

export class FailureDetection extends SceneChecker implements Checker {
  readonly id = 'I11'
  readonly rule = 'peers soon notice every crash, and never declare a node dead that runs and can be reached'
  readonly #partition = lonePartitionOf(this.scene.plan)
  /** A node reaches its own verdicts in ticks. Those that it adopts from others are checked only in a lone partition. */
  readonly handles: Handles = { inputs: this.#partition === undefined ? ['tick'] : ['tick', 'gossip'] }
  readonly #disturbances = faultsOf(this.scene.plan).filter((fault) => !isTolerated(fault))
  /** Node → its current state (down, joining, serving or paused) and when that state began. */
  readonly #since = new Map<SimNode, { readonly state: string; readonly ms: number }>()
  /** A node of a mesh and a peer → since when every sample has found a working link between them. */
  #linkedMs = new Map<string, number>()
  /** How many members each process has declared dead by itself. */
  readonly #verdicts = new WeakMap<Replica, number>()
  /** When a cut, a slow line or the lack of a hub last kept messages from arriving. */
  #cutMs = 0
  #wasLineSlow = false

  stepped(node: SimNode, now: Now, input: Input): void {
    const replica = node.host?.replica
    if (replica === undefined) return
    const { membersDied } = replica.failureDetector.counters
    const hasOwnVerdict = membersDied > (this.#verdicts.get(replica) ?? 0)
    if (input.kind === 'tick' && !hasOwnVerdict) return
    this.#verdicts.set(replica, membersDied)
    for (const { name, status, statusChangedMs } of replica.members.values()) {
      if (status !== 'dead' || statusChangedMs !== now.monoMs) continue
      if (this.#isOnSameSide(node, name))
        this.count('I11 verdicts', `${node.name} considers ${name} dead, although no fault has come between them`)
      if (!hasOwnVerdict || this.nodeOf(name)?.host === undefined) continue
      const ms = Math.max(this.#undisturbedMs(node, name, PAUSE_TOLERATED_MS), this.#undisturbedLinkMs(node, name))
      if (this.isExempt('deathAfterDisturbance', ms <= AFTER_DISTURBANCE_MS)) continue
      const pausedMs = Math.round(this.nodeOf(name)?.pausedMs ?? 0)
      const pause = pausedMs > 0 ? `, apart from the last ${pausedMs} ms, in which ${name} was paused` : ''
      this.count('I11 verdicts', `${node.name} declares ${name} dead, but both ran undisturbed for ${ms} ms${pause}`)
    }
  }

  sample(): void {
    this.#checkSlowDials()
    const { nodes, world } = this.scene
    // The simulator cuts off the core of the cluster in addition to the planned faults.
    if (nodes.some(({ name }) => this.scene.network.isAnyCut(name))) this.#cutMs = world.nowMs
    const isSaturatedByUser = this.scene.hasUserProgram && this.scene.network.isSaturated
    const isSlow = isSaturatedByUser || isLineTooSlow(this.scene)
    this.#wasLineSlow ||= isSlow
    if (isSlow || this.scene.hasProgramStrandedNode) this.#cutMs = world.nowMs
    this.#linkedMs = new Map(isSaturatedByUser ? [] : this.#workingLinks())
    for (const node of nodes) {
      const state = stateOf(node)
      if (this.#since.get(node)?.state !== state) this.#since.set(node, { state, ms: world.nowMs })
    }
    for (const { node, replica } of serving(nodes)) {
      if (node.isPaused) continue
      for (const { name, status } of replica.members.values()) {
        const ms = this.#undisturbedMs(node, name)
        if (ms > BACK_WITHIN_MS && status !== 'alive')
          this.count(
            'I11 verdicts',
            `${name} and ${node.name} ran undisturbed for ${ms} ms, but ${name} is ${status} to ${node.name}`,
          )
        const downMs = this.#isDown(name) ? Math.min(this.#msInState(name), this.#msInState(node.name)) : 0
        if (downMs > GONE_WITHIN_MS && (status === 'alive' || status === 'suspect'))
          this.count('I11 verdicts', `${name} has been down for ${downMs} ms, but is ${status} to ${node.name}`)
      }
    }
  }

  #checkSlowDials(): void {
    for (const { from, to, reason } of this.scene.network.abandonedDials.splice(0))
      if (from !== STRANGER && !DIAL_IS_NEEDLESS.includes(reason))
        this.count('I11 verdicts', `${from} gave up a dial of ${to} that made progress: ${reason}`)
  }

  *#workingLinks(): Iterable<readonly [pair: string, sinceMs: number]> {
    const { network, nodes, world } = this.scene
    for (const { node, replica } of serving(nodes)) {
      for (const peer of replica.membership.topology.isMesh ? replica.linked : []) {
        const pair = `${node.name} ${peer}`
        const works = network.hasOpenLink(peer, node.name) && !network.isShut(node.name, peer)
        if (works) yield [pair, this.#linkedMs.get(pair) ?? world.nowMs]
      }
    }
  }

  /** How long the two have run and kept their link, without a disturbance of their own. */
  #undisturbedLinkMs(node: SimNode, name: string): number {
    const { world, programFaults } = this.scene
    const linkedMs = this.#linkedMs.get(`${node.name} ${name}`)
    if (linkedMs === undefined || isLineTooSlow(this.scene, [node.name, name])) return 0
    const own = this.#disturbances.filter((fault) => fault.atMs <= world.nowMs && concernsPair(fault, node.name, name))
    const programMs = programFaults.lastMsBetween(node.name, name) ?? 0
    const lastMs = Math.max(linkedMs, programMs, ...own.map(({ atMs, forMs }) => atMs + forMs))
    return Math.round(Math.min(this.#msInState(node.name), this.#msInState(name), world.nowMs - lastMs))
  }

  /** Whether a planned partition is the only fault so far, and does not separate the two. */
  #isOnSameSide(node: SimNode, name: string): boolean {
    if (this.#partition === undefined || this.scene.programFaults.lastMs !== undefined) return false
    const side = partOf(this.#partition, node.name)
    const hasHub = side.some((member) => !isShop(this.scene.plan.sites, member))
    return side.includes(name) && hasHub && !this.#wasLineSlow
  }

  #isDown(name: string): boolean {
    return this.nodeOf(name)?.host === undefined && this.nodeOf(name) !== undefined
  }

  /** Ms since the node entered its current state. */
  #msInState(name: string): number {
    const node = this.nodeOf(name)
    const known = node === undefined ? undefined : this.#since.get(node)
    return node === undefined || known?.state !== stateOf(node) ? 0 : this.scene.world.nowMs - known.ms
  }

  /**
   * How long both nodes have run without a disturbance beyond what they must tolerate. A pause of `name` that has
   * lasted at most `pauseToleratedMs` is ignored.
   */
  #undisturbedMs(node: SimNode, name: string, pauseToleratedMs = 0): number {
    const { world, programFaults } = this.scene
    const other = this.nodeOf(name)
    if (other === undefined || !other.isServing || other.pausedMs > pauseToleratedMs) return 0
    const pausedAtMs = world.nowMs - other.pausedMs
    let lastMs = Math.max(this.#cutMs, programFaults.lastMs ?? 0)
    for (const { kind, atMs, forMs } of this.#disturbances) {
      const isThisPause = other.isPaused && kind === 'pause' && atMs >= pausedAtMs
      if (atMs <= world.nowMs && !isThisPause) lastMs = Math.max(lastMs, Math.min(world.nowMs, atMs + forMs))
    }
    const ranMs = other.isPaused ? world.nowMs - other.startedMs : this.#msInState(name)
    return Math.round(Math.min(this.#msInState(node.name), ranMs, world.nowMs - lastMs))
  }
}

function stateOf({ host, starts, isServing, isPaused }: SimNode): string {
  return `${host !== undefined} ${starts} ${isServing} ${isPaused}`
}

function isTolerated(fault: Fault): boolean {
  if (fault.kind === 'loss') return fault.share <= LOSS_TOLERATED
  if (fault.kind === 'pause') return fault.forMs <= PAUSE_HARMLESS_MS
  return HARMLESS.has(fault.kind)
}
