/**
 * Clients change counters, maps, sets and rankings during partitions, crashes and disk losses. They also read and watch
 * these values, and move between nodes. At the end, every total must be correct on all nodes.
 */

import { anyOf, between, pauseMs, shuffled } from '../faults/family/draw.ts'
import type { Fault } from '../faults/index.ts'
import { clientNames, drawPlan, nodeNames } from '../plan/swarm.ts'
import { drawTracedOperations } from '../plan/traced-workload.ts'
import {
  drawAnyTarget,
  drawBlocks,
  drawLargeValue,
  drawRateLimits,
  drawValueOperations,
  withReconnects,
} from '../plan/value-workload.ts'
import { byTime } from '../plan/workload.ts'
import { World } from '../time/world.ts'
import type { StoryFamily } from './scenario.ts'

const NODES = 4
const SECONDS = 60
const EVERY_MS = 120
const FAULTS: readonly string[] = ['partition', 'crash', 'powerLoss', 'loss', 'pause', 'reset', 'hold', 'oldImage']
/** Share of seeds in which both sides of a long partition forget each other, and share with a lost disk. */
const FORGETTING = 0.3
const LOSING = 0.3
/** Share of seeds in which nodes restart often, which leaves many shards to compact. */
const RESTARTING = 0.6
const RESTART_EVERY_MS = 4_000
const FORGET_AFTER_MS = 10_500
/** The cluster has formed by this time. The guarantees for counters do not cover clusters that started separately. */
const FORMED_MS = 3_000
/** Every fifth seed uses the production threshold for markers, and every twentieth has a value that exceeds it. */
const REAL_EVERY = 5
const LARGE_EVERY = 20
/** With the default piece size, pulling the removals of a large value would take more than 30 s. */
const LARGE_PIECE_BYTES = 4_096

export const counting: StoryFamily = {
  name: 'counting',
  text: 'Clients change merged values at all nodes, while the network splits and nodes crash. Nothing is lost or counted twice.',
  draw(seed) {
    const isLarge = seed % LARGE_EVERY === 0
    const plan = {
      ...drawPlan({ seed, nodes: NODES, seconds: SECONDS, opsPerSecond: 4, faults: FAULTS }),
      ...(seed % REAL_EVERY === 0 ? {} : { smallValueEntriesMax: seed % 4 }),
      ...(isLarge ? { pieceBytesMax: LARGE_PIECE_BYTES } : {}),
    }
    const large = isLarge ? drawLargeValue(new World(seed).rng('large value'), clientNames(NODES), plan.lengthMs) : []
    const rng = new World(seed).rng('merged values')
    const operations = drawValueOperations(rng, clientNames(NODES), plan.lengthMs, EVERY_MS, drawAnyTarget)
    const [first = '', ...others] = shuffled(rng, nodeNames(NODES))
    const more: Fault[] = []
    const atMs = Math.round(between(rng, 5_000, 40_000))
    const isLosing = rng() < LOSING
    if (isLosing) more.push({ kind: 'emptyDisk', atMs, forMs: 1_000, node: first })
    if (rng() < RESTARTING) {
      for (let ms = pauseMs(rng, RESTART_EVERY_MS); ms < plan.lengthMs; ms += pauseMs(rng, RESTART_EVERY_MS))
        more.push({
          kind: 'crash',
          atMs: Math.round(ms),
          forMs: 300,
          node: anyOf(rng, nodeNames(NODES)),
          isSilent: false,
        })
    }
    const isForgetting = rng() < FORGETTING
    const parts = [[first, others[0] ?? ''], others.slice(1)]
    if (isForgetting) more.push({ kind: 'partition', atMs: 20_000, forMs: 25_000, parts })
    const later = plan.steps.filter(({ atMs }) => atMs >= FORMED_MS)
    const limits = drawRateLimits(new World(seed).rng('rate limits'), clientNames(NODES), plan.lengthMs)
    const traced = drawTracedOperations(
      new World(seed).rng('traced values'),
      clientNames(NODES),
      nodeNames(NODES),
      plan.lengthMs,
    )
    const changes = withReconnects(new World(seed).rng('reconnects'), [...operations, ...limits, ...traced])
    const blocks = drawBlocks(new World(seed).rng('blocks'), clientNames(NODES), plan.lengthMs)
    const steps = [...later, ...more, ...changes, ...blocks, ...large].sort(byTime)
    // Nodes that have forgotten each other or lost their disk reconnect through a seed address, which a core may lack.
    const core = isForgetting || isLosing ? { nodes: [], links: [] } : plan.core
    return { ...plan, ...(isForgetting && { forgetAfterMs: FORGET_AFTER_MS }), core, steps }
  },
}

const SHORT = { nodes: 3, seconds: 20, opsPerSecond: 1, faults: ['partition', 'crash', 'pause', 'reset', 'hold'] }
const SHORT_EVERY_MS = 300

/** Several of these runs cost as much as one of `counting`. */
export const expiringValues: StoryFamily = {
  name: 'expiring-values',
  text: 'Clients set, renew and increment merged values on all nodes. The most recently requested expiry applies to the whole value.',
  draw(seed) {
    const plan = drawPlan({ ...SHORT, seed })
    const world = new World(seed)
    const clients = clientNames(SHORT.nodes)
    const steps = [
      ...plan.steps.filter(({ atMs }) => atMs >= FORMED_MS),
      ...drawValueOperations(world.rng('merged values'), clients, plan.lengthMs, SHORT_EVERY_MS, drawAnyTarget),
      ...drawBlocks(world.rng('blocks'), clients, plan.lengthMs),
    ]
    const markers = seed % 2 === 0 ? {} : { smallValueEntriesMax: seed % 4 }
    return { ...plan, ...markers, steps: steps.sort(byTime) }
  },
}
