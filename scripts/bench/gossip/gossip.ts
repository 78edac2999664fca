/**
 * Measures gossip on simulated nodes that run the shipped core: the traffic and staleness of an idle cluster, and the
 * cost of a write and of a published message. Simulated time is exact, so one round is enough.
 */

import type { Say } from '../../support/part.ts'
import { numbersIn } from '../options.ts'
import { type Bench, quantile } from '../rounds.ts'
import { Crowd } from './crowd.ts'

/** After all nodes know each other, they close the links that only the start needed, ms. */
const SETTLE_MS = 20_000
const IDLE_MS = 20_000
const WRITES = 200
/** After this many writes the broadcast tree no longer changes. */
const MENDING = 550
const MESSAGES = 10
/** The type number of a signal, which is the second byte of its frame. */
const SIGNAL = 26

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
  say(`${count} nodes: know each other after ${(gatheredMs / 1_000).toFixed(0)} s`)
  all.pass(SETTLE_MS)
  say(`  idle before the first write: ${idle(all)}`)
  // The first pushes build the tree; heartbeats follow it from then on.
  spread(all, MENDING)
  say(`  a write: ${spread(all, WRITES)}`)
  all.pass(SETTLE_MS)
  say(`  idle: ${idle(all)}`)
  const quiet = messageBytes(all)
  for (let at = 0; at < count; at++) all.put(at, `everyone ${at}`)
  all.pass(100)
  say(`  a message of 20 bytes: ${quiet} bytes a node, and ${messageBytes(all)} when all nodes have just written`)
}

function idle(all: Crowd): string {
  const bytesBefore = all.network.traffic.bytes
  const stalenessesMs: number[] = []
  for (let ms = 0; ms < IDLE_MS; ms += 500) {
    all.pass(500)
    stalenessesMs.push(...all.stalenessesMs())
  }
  const kilobytesPerSecond = (all.network.traffic.bytes - bytesBefore) / IDLE_MS / all.nodes.length
  const [median, most] = [0.5, 1].map((share) => (quantile(stalenessesMs, share) / 1_000).toFixed(1))
  return `${kilobytesPerSecond.toFixed(1)} kB/s a node, staleness ${median} s, at most ${most}`
}

/** The bytes that one published message costs each other node. */
function messageBytes(all: Crowd): number {
  let bytes = 0
  all.network.traffic.observe = (_from, _to, frame) => {
    if (frame[1] === SIGNAL) bytes += frame.length
  }
  for (let i = 0; i < MESSAGES; i++) {
    all.publish(i % all.nodes.length)
    all.pass(20)
  }
  all.network.traffic.observe = undefined
  return Math.round(bytes / MESSAGES / (all.nodes.length - 1))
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
