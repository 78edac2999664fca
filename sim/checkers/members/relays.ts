/**
 * I47: shops are served as well as nodes with all their links. Once the faults are over, their staleness stays small, and
 * a write reaches them within two link delays. At any time,
 * a node answers no envelope of a run that has ended. I45 makes every kind of call in the shops.
 */

import type { Effect, Input, Now } from '../../../src/core/protocol/step.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import { isShop } from '../../network/sites.ts'
import { type Checker, type Handles, serving } from '../../oracle/checker.ts'
import { fastNodesOf, linkDelayMsMax, withLinesOf } from '../../oracle/line-delays.ts'
import { SceneChecker } from '../../oracle/scene-checker.ts'

const POLL_MS = 100
/** After this time, a shop that has just started has chosen its relays. */
const SETTLE_MS = 5_000
const WATCH_MS = 8_000
const STALENESS_MS_MAX = 5_000
/** A node cannot measure how far the clock of a member without a link is behind. Heartbeats limit the effect to this. */
const CLOCK_EFFECT_MS_MAX = 2_000
/** Allows for the jitter of links. */
const SPREAD_MARGIN_MS = 30
/** A push, and the gossip and digest that may be ahead of it on a slow line. */
const AHEAD_BYTES = 1_000

export class Relays extends SceneChecker implements Checker {
  readonly id = 'I47'
  readonly rule =
    'a node that can only dial out gets fresh data and prompt writes through its relays, and no node answers an envelope of an ended run'
  readonly handles: Handles = { inputs: ['election', 'agreement', 'durabilityQuery'] }

  stepped(node: SimNode, _now: Now, input: Input, effects: readonly Effect[]): void {
    const replica = node.host?.replica
    if (input.kind !== 'message' || replica === undefined || replica.linked.has(input.from)) return
    const { origin } = input.message.heartbeat
    if (replica.members.isCurrent(origin)) return
    if (effects.some((effect) => effect.kind === 'send' && effect.to.includes(input.from)))
      throw this.broken(`${node.name} answers a message of ${origin}, although it knows that this run has ended`)
  }

  *probe(): Generator<number, void> {
    const { nodes, plan, world } = this.scene
    const fast = fastNodesOf(this.scene)
    const shops = fast.filter(({ name }) => isShop(plan.sites, name))
    if (shops.length === 0) return
    yield world.nowMs + SETTLE_MS
    // The staleness covers all members, including those behind a slow line.
    const watchMs = fast.length === nodes.length ? WATCH_MS : 0
    for (const untilMs = world.nowMs + watchMs; world.nowMs < untilMs; yield world.nowMs + POLL_MS)
      this.#checkStaleness(shops)
    for (const shop of shops.slice(-2)) yield* this.#checkSpread(shop, fast)
  }

  #checkStaleness(shops: readonly SimNode[]): void {
    const offsetsMs = this.scene.nodes.map(({ clock }) => clock.offMs)
    const clockEffectMs = Math.min(CLOCK_EFFECT_MS_MAX, Math.max(...offsetsMs) - Math.min(...offsetsMs))
    for (const { node, replica } of serving(shops)) {
      const stalenessMs = replica.stalenessMs(node.now())
      const limitMs = STALENESS_MS_MAX + clockEffectMs + this.#recentJumpMs(node)
      if (stalenessMs === undefined || stalenessMs > limitMs)
        throw this.broken(`all faults are over, but the staleness of ${node.name} is ${stalenessMs ?? 'unknown'} ms`)
    }
  }

  /** A jump ahead looks like a suspension of the machine, so it adds to the staleness until new heartbeats arrive. */
  #recentJumpMs({ clock: { jumpAhead } }: SimNode): number {
    const isRecent = jumpAhead !== undefined && this.scene.world.nowMs - jumpAhead.atMs < STALENESS_MS_MAX
    return isRecent ? jumpAhead.byMs : 0
  }

  *#checkSpread({ name, host }: SimNode, nodes: readonly SimNode[]): Generator<number, void> {
    const { plan, world } = this.scene
    // The tree of a large cluster has longer paths.
    if (host === undefined || !host.replica.membership.topology.isMesh) return
    const key = `relayed/${name}`
    let failure: Error | undefined
    host.write([{ kind: 'put', key, value: Buffer.from(name) }], (error) => {
      failure = error
    })
    const names = nodes.map((node) => node.name)
    const withinMs = 2 * linkDelayMsMax(withLinesOf(plan, names), AHEAD_BYTES) + SPREAD_MARGIN_MS
    yield world.nowMs + withinMs
    // I45 judges whether a node may refuse the write.
    if (failure !== undefined) return
    const lacking = nodes.find((node) => node.host?.reads.get(key) === undefined)
    if (lacking !== undefined) throw this.broken(`a write of ${name} has not reached ${lacking.name} in ${withinMs} ms`)
  }
}
