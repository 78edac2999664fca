/**
 * I47: shops are served as well as nodes with all their links. After the last fault, their staleness becomes steadily
 * small, and a write then reaches them within two link delays. At any time, a node answers no envelope of a run that has
 * ended. I45 makes every kind of call in the shops.
 */

import type { Effect, Input, Now } from '../../../src/core/protocol/step.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import { isShop } from '../../network/sites.ts'
import { type Checker, type Handles, serving } from '../../oracle/checker.ts'
import { fastNodesOf, linkDelayMsMax, withLinesOf } from '../../oracle/line-delays.ts'
import { SceneChecker } from '../../oracle/scene-checker.ts'

/** The staleness rises and falls, so it must stay small for this long. */
const STEADY_MS = 8_000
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
    // The staleness covers all members, including those behind a slow line.
    const watched = fast.length === nodes.length ? shops : []
    let latest = { finding: 'the shops are still being watched', atMs: world.nowMs }
    yield* this.eventually('shops are steadily fresh', () => {
      const finding = this.#wrongStaleness(watched)
      if (finding !== undefined) latest = { finding, atMs: world.nowMs }
      return world.nowMs < latest.atMs + STEADY_MS ? latest.finding : undefined
    })
    for (const shop of shops.slice(-2)) yield* this.#checkSpread(shop, fast)
  }

  #wrongStaleness(shops: readonly SimNode[]): string | undefined {
    const offsetsMs = this.scene.nodes.map(({ clock }) => clock.offMs)
    const clockEffectMs = Math.min(CLOCK_EFFECT_MS_MAX, Math.max(...offsetsMs) - Math.min(...offsetsMs))
    for (const { node, replica } of serving(shops)) {
      const stalenessMs = replica.stalenessMs(node.now())
      if (stalenessMs === undefined || stalenessMs > STALENESS_MS_MAX + clockEffectMs)
        return `all faults are over, but the staleness of ${node.name} still reaches ${stalenessMs ?? 'unknown'} ms`
    }
    return undefined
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
    if (lacking !== undefined)
      this.count('I47 spread', `a write of ${name} has not reached ${lacking.name} in ${withinMs} ms`)
  }
}
