/**
 * Measures gossip on simulated nodes that run the shipped core: the traffic of an idle cluster, and the cost and delay of
 * a write. Simulated time is exact, so one round is enough. The table shows the goals beside the figures.
 */

import type { Say } from '../../support/part.ts'
import { numbersIn } from '../options.ts'
import { type Bench, quantile } from '../rounds.ts'
import { Crowd } from './crowd.ts'

/** After all nodes know each other, they close the links that only the start needed, ms. */
const SETTLE_MS = 20_000
const IDLE_MS = 10_000
const WRITES = 200
/** After this many writes the broadcast tree no longer changes. */
const MENDING = 550
/** Bytes a second and node. The tests of chitchat allow twice as much. */
const IDLE_GOALS: Readonly<Record<number, number>> = { 10: 7_500, 20: 12_500, 40: 25_000, 100: 60_000 }

export const gossip: Bench = {
  name: 'gossip',
  about: 'idle traffic, messages and delays of simulated nodes: --nodes 10,20,40,100 (1000 takes long)',
  async run({ nodes }, _, say) {
    for (const count of numbersIn(nodes)) crowd(count, say)
    return []
  },
}

function crowd(count: number, say: Say): void {
  const all = new Crowd({ nodes: count, seed: 1, delayMs: [0.5, 1.5] })
  const gatheredMs = all.gather()
  // The first pushes build the tree; heartbeats follow it from then on.
  spread(all, 30)
  all.pass(SETTLE_MS)
  const before = all.network.traffic.bytes
  all.pass(IDLE_MS)
  const idle = ((all.network.traffic.bytes - before) * 1_000) / IDLE_MS / count
  const goal = IDLE_GOALS[count]
  const words = goal === undefined ? '' : ` (goal ${goal}: ${idle <= goal ? 'met' : 'short'})`
  say(
    `${count} nodes: know each other after ${(gatheredMs / 1_000).toFixed(0)} s; idle ${idle.toFixed(0)} bytes/s a node${words}`,
  )
  spread(all, MENDING)
  say(`  a write: ${spread(all, WRITES)}`)
}

/** Makes this many writes, 20 ms apart, and describes their cost. */
function spread(all: Crowd, writes: number): string {
  const count = all.nodes.length
  all.takeSent()
  all.shown.clear()
  all.hops.length = 0
  const fromMs = all.world.nowMs
  for (let i = 0; i < writes; i++) {
    all.put((i * 7_919) % count, `${fromMs} ${i}`)
    all.pass(20)
  }
  const sent = all.takeSent()
  all.pass(3_000)
  const last = all.takeSent()
  const payload = (['push', 'piece'] as const).reduce(
    (sum, kind) => sum + (sent.get(kind) ?? 0) + (last.get(kind) ?? 0),
    0,
  )
  const ratio = (payload / writes / (count - 1)).toFixed(3)
  const messages = [...sent.values()].reduce((sum, number) => sum + number, 0) / writes
  const latenciesMs = [...all.shown.values()].map((shown) => Math.max(...shown.values()) - Math.min(...shown.values()))
  const missing = [...all.shown.values()].filter((shown) => shown.size < count).length
  const late = `at all nodes after ${quantile(latenciesMs, 0.5).toFixed(0)} ms, at most ${quantile(latenciesMs, 1).toFixed(0)}`
  const lost = missing === 0 ? '' : `; ${missing} NOT AT ALL`
  const hops = all.hops.reduce((most, one) => Math.max(most, one), 0)
  return `${ratio} × (n − 1) messages with it, ${messages.toFixed(1)} of all kinds, ${late}, ${hops} hops${lost}`
}
