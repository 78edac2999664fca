/**
 * I26: a clean shutdown never takes the last copy of a write with it. This covers the node's own acknowledged writes,
 * and those that it has from nodes that shut down before it. While a node that stays can be reached, a copy on another
 * stopping node counts only if it was there when that shutdown began, since that node is then checked for it in turn.
 * A node may stop waiting only if it has no live peer, or after its timeout if a fault or a line may have delayed it
 * or each of the nodes that stay.
 */

import { SHUTDOWN_MS_MAX } from '../../../src/core/lifecycle/shutdown.ts'
import type { Entry } from '../../../src/core/model/entry.ts'
import { nameOf } from '../../../src/core/model/origin.ts'
import type { Effect, Input, Now } from '../../../src/core/protocol/step.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import { siteOf } from '../../network/sites.ts'
import type { Checker, Handles } from '../../oracle/checker.ts'
import { isLineTooSlow } from '../../oracle/line-delays.ts'
import { concernsPair, faultsOf, isActiveBetween } from '../../oracle/planned-faults.ts'
import { SceneChecker } from '../../oracle/scene-checker.ts'
import { seenIn } from '../../oracle/wiped-writes.ts'
import { isOperation, type Plan } from '../../plan/plan.ts'

/** Within this time a node notices that its peer has crashed, and hands its writes to another one. */
const CRASH_NOTICED_MS = 10_000
/** Within this time after a fault or a start, two nodes have a link and each other's writes. */
const RECOVERED_MS = 12_000
/** Any line that is not too slow carries this within a second. */
const LIGHT_LOAD_BYTES = 4_000
/** These only start and stop nodes, which the checker sees for itself. */
const DEPLOYS: ReadonlySet<string> = new Set(['join', 'remove', 'rollingRestart'])

type Seen = ReturnType<typeof seenIn>

interface Stop {
  readonly op: number
  /** When it began by the node's own clock, ms. */
  readonly atMs: number
  /** The node's version vector at that time. */
  readonly seen: Seen
  /** For each peer that was linked at that time, the bytes that the two had exchanged. */
  readonly sentBytes: ReadonlyMap<string, number>
  /** The node has relied on others to keep these writes, so they must not rely on it. */
  hasHandedOver: boolean
}

interface EndedProcess {
  readonly name: string
  readonly atMs: number
  readonly seen: Seen
  readonly hasHandedOver: boolean
}

export class LastWrites extends SceneChecker implements Checker {
  readonly id = 'I26'
  readonly rule = 'a node that shuts down cleanly first hands its own and inherited writes to a node that stays'
  readonly handles: Handles = { inputs: ['handOver'], effects: ['done'] }
  readonly #hasOnlyTurnover = hasOnlyTurnover(this.scene.plan)
  readonly #faults = faultsOf(this.scene.plan).filter(({ kind }) => !DEPLOYS.has(kind))
  /** The shutdowns in progress, by node. */
  readonly #stops = new Map<string, Stop>()
  /** All nodes that have ever begun a shutdown. */
  readonly #authors = new Set<string>()
  /** The processes that have recently ended, and may have confirmed a hand-over before. */
  #ended: EndedProcess[] = []

  stepped(node: SimNode, now: Now, input: Input, effects: readonly Effect[]): void {
    const { name } = node
    if (input.kind === 'handOver') {
      const peers = [...(node.host?.replica.linked ?? [])]
      const sentBytes = new Map(peers.map((peer) => [peer, this.scene.network.loadBetween(name, peer).sentBytes]))
      const seen = this.#seenBy(name)
      this.#stops.set(name, { op: input.op, atMs: now.monoMs, seen, sentBytes, hasHandedOver: false })
      this.#authors.add(name)
    }
    const stop = this.#stops.get(name)
    if (stop === undefined || !effects.some((effect) => effect.kind === 'done' && effect.op === stop.op)) return
    this.#check(node, stop, now.monoMs - stop.atMs >= SHUTDOWN_MS_MAX)
  }

  crashed({ name }: SimNode): void {
    const hasHandedOver = this.#stops.get(name)?.hasHandedOver === true
    this.#stops.delete(name)
    this.#dropOldEnds()
    this.#ended.push({ name, atMs: this.scene.world.nowMs, seen: this.#seenBy(name), hasHandedOver })
  }

  #check(node: SimNode, stop: Stop, isTimeUp: boolean): void {
    const { nodes, ledger } = this.scene
    const successors = this.#successorsOf(node)
    const hasSuccessor = successors.length > 0
    const hasPeer = hasSuccessor || node.host?.members().some(({ linked, status }) => linked && status === 'alive')
    const mayTimeOut = isTimeUp && successors.every((other) => this.#mayBeDelayed(node, other, stop))
    const vectors = new Map<string, Seen>()
    const keeps = (name: string, write: Entry): boolean => {
      const other = this.#stops.get(name)
      if (hasSuccessor && other !== undefined) return !other.hasHandedOver && covers(other.seen, write)
      const seen = vectors.getOrInsertComputed(name, () => this.#seenBy(name))
      return covers(seen, write)
    }
    this.#dropOldEnds()
    const crashed = this.#ended.filter(
      ({ name, hasHandedOver }) => name !== node.name && !(hasSuccessor && hasHandedOver),
    )
    for (const write of ledger.promisedWrites(this.#authors)) {
      const author = nameOf(write.origin)
      const isOwed = author === node.name || (hasSuccessor && covers(stop.seen, write))
      if (!isOwed || nodes.some(({ name }) => name !== node.name && keeps(name, write))) continue
      if (this.isExempt('shutdownWithoutPeer', hasPeer !== true || mayTimeOut)) return
      const wasOnCrashedNode = crashed.some(({ seen }) => covers(seen, write))
      if (this.isExempt('handOverToCrashedNode', wasOnCrashedNode)) continue
      throw this.broken(
        `${node.name} stops, but no node that stays has ${author}'s write of ${write.key} at ${write.time}`,
      )
    }
    stop.hasHandedOver = hasSuccessor && !isTimeUp
  }

  /** Whether something may have kept `other` from confirming the writes of a shutdown that has just timed out. */
  #mayBeDelayed(node: SimNode, other: SimNode, stop: Stop): boolean {
    if (this.#hasOnlyTurnover) return false
    const { network, programFaults, world } = this.scene
    const sinceMs = world.nowMs - SHUTDOWN_MS_MAX - RECOVERED_MS
    const isHindered = ({ host, startedMs }: SimNode): boolean => {
      const hasRoom = host?.isReplicating === true && !host.replica.memory.lacksRoomToCatchUp
      return !hasRoom || startedMs >= sinceMs
    }
    if ([node, other].some(isHindered) || network.isShut(node.name, other.name)) return true
    if (this.#mayLineDelay(node.name, other.name, stop)) return true
    const programMs = programFaults.lastMsBetween(node.name, other.name)
    if (programMs !== undefined && programMs >= sinceMs) return true
    const recent = this.#faults.filter((fault) => isActiveBetween(fault, sinceMs, world.nowMs))
    return recent.some((fault) => concernsPair(fault, node.name, other.name))
  }

  /** Whether a site's line between the two has had no link, is too slow, or was busy during the shutdown. */
  #mayLineDelay(name: string, peer: string, stop: Stop): boolean {
    const { network, plan } = this.scene
    const site = siteOf(plan.sites, peer)
    const crossesLine = site !== siteOf(plan.sites, name)
    const formerBytes = stop.sentBytes.get(peer)
    if (formerBytes === undefined) return crossesLine || site?.dialOnly === true
    if (!crossesLine) return false
    const { sentBytes, queuedBytes } = network.loadBetween(name, peer)
    return sentBytes - formerBytes + queuedBytes > LIGHT_LOAD_BYTES || isLineTooSlow(this.scene, [name, peer])
  }

  /** A link is not required, since the node can dial. No peer answers a node that has left, which I21 checks. */
  #successorsOf({ host }: SimNode): readonly SimNode[] {
    if (host === undefined || host.replica.membership.forgottenRuns.covers(host.replica.origin)) return []
    return this.scene.nodes.filter((other) => {
      const member = host.replica.members.get(other.name)
      const isHeard = member?.status === 'alive' && member.heardMs > member.knownMs
      return other.isServing && isHeard && member.heartbeat.origin === other.host?.replica.origin
    })
  }

  #dropOldEnds(): void {
    this.#ended = this.#ended.filter(({ atMs }) => this.scene.world.nowMs < atMs + CRASH_NOTICED_MS)
  }

  #seenBy(name: string): Seen {
    return seenIn(this.scene.ledger.recordsOf(name))
  }
}

/** Whether nodes join and are removed, and nothing else happens. */
function hasOnlyTurnover({ steps }: Plan): boolean {
  const faults = steps.filter((step) => !isOperation(step))
  return faults.length > 0 && faults.every(({ kind }) => kind === 'join' || kind === 'remove')
}

function covers(seen: Seen, { origin, time }: Entry): boolean {
  return (seen.get(origin) ?? 0) >= time
}
