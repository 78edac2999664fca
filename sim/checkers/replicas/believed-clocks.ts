/**
 * I46: one wrong clock does no harm. A node believes a jump only if no member contradicts it, and a clock that is ahead
 * at its start only if it has heard from fewer than two members. One member cannot make it give up a correct clock. Values
 * expire by the hybrid clock, which is therefore never ahead of all clocks that were believed.
 *
 * Logs and peers keep a time that was believed earlier, so it is only counted if a node returns to that lead.
 */

import { unixMsFromHlc } from '../../../src/core/model/hybrid-clock.ts'
import { aheadByOf } from '../../../src/core/model/origin.ts'
import type { Heartbeat } from '../../../src/core/protocol/message.ts'
import type { Effect, Input, Now } from '../../../src/core/protocol/step.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import { type Checker, type Handles, serving } from '../../oracle/checker.ts'
import { SceneChecker } from '../../oracle/scene-checker.ts'
import { SIM_EPOCH_MS } from '../../time/world.ts'

/** A value may end this much too early, plus rounding. */
const EARLY_MS_MAX = 2_010
/** A node may believe a shorter jump back, because delayed heartbeats seem to confirm it. */
const BACK_MS_MIN = 60_000
/** A member contradicts a clock if it was heard this recently, or this long after the node could notice the jump. */
const RECENT_MS = 2_400
const AFTER_JUMP_MS = 1_500
const PAUSE_MS = 400

interface Process {
  /** Member → its latest heartbeat, and the true time at which that arrived from the member itself. */
  readonly heard: Map<string, { readonly heartbeat: Heartbeat; readonly atMs: number }>
  /** How far the node's time was ahead of true time at its latest step; `undefined` until it has served. */
  offMs: number | undefined
  /** The same at the latest step at which both that time and the machine's clock were within the tolerance. */
  startingOffMs: number
  /** The true times of its latest step, and of the end of its latest pause. */
  steppedMs: number
  resumedMs: number
}

export class BelievedClocks extends SceneChecker implements Checker {
  readonly id = 'I46'
  readonly rule =
    'a node does not believe a wrong clock that the members contradict, and no hybrid clock is ahead of all clocks that were believed'
  readonly handles: Handles = { inputs: ['tick', 'message', 'linkUp', 'resetClock'] }
  readonly #processes = new WeakMap<object, Process>()
  /** The greatest lead that a node had believed before this step, or that its hybrid clock had. */
  #formerLeadMs = 0

  crashed({ clock }: SimNode): void {
    this.#formerLeadMs = Math.max(this.#formerLeadMs, clock.aheadMostMs)
  }

  stepped(node: SimNode, now: Now, input: Input, effects: readonly Effect[]): void {
    const { world } = this.scene
    if (node.host === undefined) return
    const process = this.#processes.getOrInsertComputed(
      node.host,
      (): Process => ({
        heard: new Map(),
        offMs: undefined,
        startingOffMs: 0,
        steppedMs: world.nowMs,
        resumedMs: world.nowMs,
      }),
    )
    if (world.nowMs - process.steppedMs > PAUSE_MS) process.resumedMs = world.nowMs
    process.steppedMs = world.nowMs
    const offMs = now.wallMs - SIM_EPOCH_MS - world.nowMs
    const isNearlyRight = Math.abs(offMs) <= EARLY_MS_MAX && Math.abs(node.clock.offMs) <= EARLY_MS_MAX
    if (isNearlyRight) process.startingOffMs = offMs
    if (node.isServing) {
      const isOrdered = node.clock.isDateReplaced() || effects.some(isClockReset)
      if (!isOrdered) this.#checkTime(node, process, offMs)
      process.offMs = offMs
      const hybridLeadMs = unixMsFromHlc(node.host.replica.state.clock.last) - SIM_EPOCH_MS - world.nowMs
      this.#formerLeadMs = Math.max(this.#formerLeadMs, node.clock.aheadMostMs, hybridLeadMs)
    }
    if (input.kind === 'message') noteHeard(process, input.from, input.message.heartbeat, world.nowMs)
    else if (input.kind === 'linkUp') noteHeard(process, input.peer, input.heartbeat, world.nowMs)
  }

  sample(): void {
    const { world, machines, ledger } = this.scene
    // A write that replaces an entry from the future is stamped with an offset, which can put it ahead of every clock.
    if ([...ledger.writes.keys()].some((origin) => aheadByOf(origin) > 0)) return
    for (const { node } of serving(this.scene.nodes)) {
      const leadMs = Math.round(node.readMs() - SIM_EPOCH_MS - world.nowMs)
      const believedMs = Math.max(...machines.map(({ clock }) => clock.aheadMostMs))
      if (leadMs > believedMs + EARLY_MS_MAX)
        throw this.broken(`${node.name} expires values ${leadMs} ms early, but no node has believed such a clock`)
    }
  }

  #checkTime(node: SimNode, process: Process, offMs: number): void {
    const isStart = process.offMs === undefined
    const jumpMs = offMs - (process.offMs ?? 0)
    // A jump within the tolerance goes unnoticed, also while the node starts.
    if (isStart && Math.abs(offMs - process.startingOffMs) <= EARLY_MS_MAX) return
    if (Math.abs(jumpMs) <= EARLY_MS_MAX || Math.abs(offMs) <= EARLY_MS_MAX) return
    const witnesses = this.#witnessesOf(node, process)
    const by = `${node.name} takes a time that is off by ${Math.round(offMs)} ms, after hearing ${witnesses.join(', ')}`
    const ignoresMachine = Math.abs(offMs - node.clock.offMs) > EARLY_MS_MAX
    const hasSeenJump = node.clock.changedMs > node.startedMs
    if (isStart && ignoresMachine && !hasSeenJump && process.heard.size < 2) throw this.broken(by)
    if (witnesses.length < (isStart ? 2 : 1)) return
    const others = this.scene.machines.filter((other) => other !== node).map(({ clock }) => clock)
    const supportedMs = Math.max(0, ...others.flatMap((clock) => [clock.aheadMostMs, clock.machineAheadMostMs]))
    const isTooFarAhead = jumpMs > 0 && offMs > supportedMs + EARLY_MS_MAX
    const areOthersRight = others.every((clock) => clock.machineBehindMostMs < BACK_MS_MIN / 4)
    const isTooFarBack = !isStart && jumpMs < 0 && offMs < -BACK_MS_MIN && areOthersRight
    if (isTooFarAhead && offMs <= this.#formerLeadMs + EARLY_MS_MAX) this.count('I46 relapses', by)
    else if (isTooFarAhead || isTooFarBack) throw this.broken(by)
  }

  #witnessesOf({ host, clock }: SimNode, { heard, resumedMs }: Process): readonly string[] {
    const noticedMs = Math.max(clock.changedMs, resumedMs)
    const sinceMs = Math.min(this.scene.world.nowMs - RECENT_MS, noticedMs + AFTER_JUMP_MS)
    const isWitness = (name: string, atMs: number): boolean =>
      atMs > sinceMs && (host?.replica.members.get(name)?.knownMs ?? Number.POSITIVE_INFINITY) <= clock.monoMsAt(atMs)
    return [...heard].filter(([name, { atMs }]) => isWitness(name, atMs)).map(([name]) => name)
  }
}

function noteHeard({ heard }: Process, peer: string, heartbeat: Heartbeat, atMs: number): void {
  const known = heard.get(peer)?.heartbeat
  if (known?.origin !== heartbeat.origin || known.sequence < heartbeat.sequence) heard.set(peer, { heartbeat, atMs })
}

function isClockReset(effect: Effect): boolean {
  return effect.kind === 'append' && effect.record.kind === 'clock'
}
