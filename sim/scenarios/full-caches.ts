/**
 * A member must catch up with a full store over a slow link, while clients keep writing. Even on an idle link, copying
 * the store takes longer than `backlogKeepMs`. If the writes use more than half of the bandwidth, they replace the
 * whole store before one copy completes.
 */

import type { Rng } from '../../src/core/model/rng.ts'
import { anyOf, between } from '../faults/family/draw.ts'
import type { Fault } from '../faults/index.ts'
import { CACHE_PREFIX, FullStoreWorkload } from '../plan/full-store-workload.ts'
import type { MemoryPlan, Plan, Step } from '../plan/plan.ts'
import { clientNames, nodeNames } from '../plan/swarm.ts'
import { World } from '../time/world.ts'
import { planWith, type StoryFamily } from './scenario.ts'

const LIMIT_BYTES = 80_000
/** The same ratio as in production with the default limit. */
const CEILING_BYTES = 1.25 * LIMIT_BYTES
const LINK_BYTES_PER_SECOND = 16_000
/** Extra bandwidth for heartbeats and digests, which are negligible on a real link but not on this tiny one. */
const UPKEEP_BYTES_PER_SECOND = 800
/** The fraction of the bandwidth that the writes of all clients use together. */
const WRITE_SHARES = [0.1, 0.3, 0.5, 0.6, 0.7, 0.8] as const
/** Overloads the link, even though a transfer needs about a third fewer bytes than pushes of the same writes. */
const EXCESSIVE_WRITE_SHARE = 2
const PIECE_BYTES = 1_024
const KEEP_MS = 3_000

const FILL_AT_MS = 2_500
const NARROW_AT_MS = 5_000
const ABSENT_AT_MS = 7_000
/** Clients keep writing for this long after the member's deadline for catching up. */
const AFTER_MS = 4_000

/**
 * The traffic allowed for catching up, in copies of the store: one for the data of all rounds, and the rest for the
 * headers of tiny pieces and for comparing keys.
 */
const COPIES_MAX = 1.5
/** The time to reconnect, to compare digests, and to repeat a request. */
const CONNECT_MS = 10_000
/** The time to connect, to fall behind, and to measure the link twice. */
const SLOW_LINK_WITHIN_MS = 30_000

interface Story {
  /** After a `restart` a pull is enough. After an `outage` or a `partition` the clients have replaced the store. */
  readonly absence: 'join' | 'restart' | 'outage' | 'partition'
  /** A `table` is nearly full, has no eviction, and is overwritten in place. */
  readonly store: 'cache' | 'table'
}

/** Consecutive seeds cycle through these variants. */
const STORIES: readonly [Story, ...Story[]] = [
  { absence: 'join', store: 'cache' },
  { absence: 'restart', store: 'cache' },
  { absence: 'outage', store: 'cache' },
  { absence: 'partition', store: 'cache' },
  { absence: 'join', store: 'table' },
  { absence: 'restart', store: 'table' },
  { absence: 'outage', store: 'table' },
  { absence: 'partition', store: 'table' },
]

/** Consecutive seeds run all variants with the first kind of link, then with the second, and so on. */
const LINKS = ['steady', 'interrupted', 'tooSlow', 'steady'] as const

export const fullCaches: StoryFamily = {
  name: 'full-caches',
  text: 'All stores are full, and writes use 10 to 80 % of each link. A member joins, or returns after a crash or a partition. It catches up while the writes continue. In some seeds the transfer is interrupted, and in some the link is too slow, which both nodes must report.',
  draw: drawFullCaches,
}

function drawFullCaches(seed: number): Plan {
  const world = new World(seed)
  const rng = world.rng('story')
  const { absence, store } = STORIES[seed % STORIES.length] ?? STORIES[0]
  const names = nodeNames(anyOf(rng, [2, 3]))
  const nodes = absence === 'join' ? names.length - 1 : names.length
  const link = LINKS[Math.floor(seed / STORIES.length) % LINKS.length]
  const isTooSlow = link === 'tooSlow'
  const writeBytesPerSecond = (isTooSlow ? EXCESSIVE_WRITE_SHARE : anyOf(rng, WRITE_SHARES)) * LINK_BYTES_PER_SECOND
  const writers = isTooSlow ? ['c1'] : drawWriters(rng, absence, names.length)

  const turnoverMs = (1_000 * LIMIT_BYTES) / writeBytesPerSecond
  const fault = drawAbsence(rng, absence, names, absence === 'partition' ? writers.length * turnoverMs : turnoverMs)
  const faults = link === 'interrupted' ? [fault, drawInterruption(rng, names, endOf(fault))] : [fault]
  const withinMs = isTooSlow ? SLOW_LINK_WITHIN_MS : catchUpMsOf(writeBytesPerSecond)
  const deadline = isTooSlow ? { slowLinkWithinMs: withinMs } : { catchUpWithinMs: withinMs }
  const lengthMs = Math.max(...faults.map(endOf)) + withinMs + AFTER_MS

  const workload = new FullStoreWorkload(world.rng('workload'), store, LIMIT_BYTES)
  const bytesPerSecond = LINK_BYTES_PER_SECOND + UPKEEP_BYTES_PER_SECOND
  const steps: Step[] = [
    ...writers.map(
      (client): Step => ({ kind: 'move', atMs: FILL_AT_MS - 500, client, node: client.replace('c', 'n') }),
    ),
    ...workload.fill('c1', FILL_AT_MS),
    ...workload.steady(writers, NARROW_AT_MS, lengthMs, writeBytesPerSecond),
    { kind: 'bandwidth', atMs: NARROW_AT_MS, forMs: lengthMs - NARROW_AT_MS, nodes: names, bytesPerSecond },
    ...faults,
  ]
  const memory: MemoryPlan = {
    limitsBytes: names.map(() => LIMIT_BYTES),
    ceilingBytes: CEILING_BYTES,
    backlogKeepMs: KEEP_MS,
    evictPrefixes: store === 'cache' ? [CACHE_PREFIX] : [],
  }
  return planWith({ seed, nodes, lengthMs, memory, pieceBytesMax: PIECE_BYTES, ...deadline, steps })
}

function catchUpMsOf(writeBytesPerSecond: number): number {
  const copyMs = (1_000 * LIMIT_BYTES) / (LINK_BYTES_PER_SECOND - writeBytesPerSecond)
  return Math.round(CONNECT_MS + COPIES_MAX * copyMs)
}

function endOf({ atMs, forMs }: Fault): number {
  return atMs + forMs
}

/** A few seconds after the absent node arrives, either it is cut off again or a random node crashes. */
function drawInterruption(rng: Rng, names: readonly string[], arrivalMs: number): Fault {
  const atMs = arrivalMs + Math.round(between(rng, 1_500, 7_000))
  return anyOf<Fault>(rng, [
    { kind: 'partition', atMs, forMs: anyOf(rng, [1_000, 7_000]), parts: [names.slice(0, -1), names.slice(-1)] },
    { kind: 'crash', atMs, forMs: 500, node: anyOf(rng, names), isSilent: false },
  ])
}

/** One or all of the nodes that stay have a writing client. In a partition the last node has one too. */
function drawWriters(rng: Rng, absence: Story['absence'], nodes: number): readonly string[] {
  const staying = clientNames(anyOf(rng, [1, nodes - 1]))
  return absence === 'partition' ? [...staying, `c${nodes}`] : staying
}

/** The last node is the absent one. `turnoverMs`: the time in which the clients of each side replace its store. */
function drawAbsence(rng: Rng, absence: Story['absence'], names: readonly string[], turnoverMs: number): Fault {
  const node = `n${names.length}`
  const atMs = ABSENT_AT_MS
  const longMs = Math.round(KEEP_MS + turnoverMs * between(rng, 1, 1.5))
  switch (absence) {
    case 'join':
      return { kind: 'join', atMs, forMs: 0, name: node }
    case 'restart':
      return { kind: 'crash', atMs, forMs: Math.round(between(rng, 500, KEEP_MS)), node, isSilent: false }
    case 'outage':
      return { kind: 'crash', atMs, forMs: longMs, node, isSilent: false }
    case 'partition':
      return { kind: 'partition', atMs, forMs: longMs, parts: [names.slice(0, -1), [node]] }
  }
}
