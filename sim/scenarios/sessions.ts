/**
 * Sessions are created and expire under memory pressure while one member is absent. Each seed runs one of seven
 * variants, which together exercise every rule of `src/core/memory`.
 */

import type { Rng } from '../../src/core/model/rng.ts'
import { anyOf, between, pauseMs } from '../faults/family/draw.ts'
import { AGREED_PREFIX } from '../faults/node/agreed-calls.ts'
import type { MemoryPlan, Step } from '../plan/plan.ts'
import { nodeNames } from '../plan/swarm.ts'
import { World } from '../time/world.ts'
import { planWith, type StoryFamily } from './scenario.ts'

const NODES = 3
const BEGIN_MS = 2_500
/** The start and the duration of the absence of `n3`. */
const AWAY_AT_MS = 8_000
const AWAY_MS = [20_000, 26_000] as const
/** Clients continue for this long after its return. */
const AFTER_MS = 6_000
const KEEP_MS = 3_000
/** Long enough that a reconciliation encounters expired values that it may omit. */
const LONG_KEEP_MS = 9_000
const LIMIT_BYTES = 40_000
/** A value with its key and its share of the indexes takes about 270 bytes, so 148 fill a node. */
const VALUE_LENGTH = 200
const FULL_KEYS = 148

interface Story {
  readonly memory: Partial<MemoryPlan>
  readonly steps: readonly Step[]
}

/** `backMs`: when `n3` returns. */
type Tell = (rng: Rng, backMs: number) => Story

export const sessions: StoryFamily = {
  name: 'sessions',
  text: 'Memory is short, and one member is away while the others serve sessions, fill a cache or rewrite all keys. Every node stays within its limit and its backlog budget, and the member catches up when it returns.',
  draw(seed) {
    const rng = new World(seed).rng('story')
    const backMs = AWAY_AT_MS + Math.round(between(rng, ...AWAY_MS))
    const tell = STORIES[seed % STORIES.length] ?? deadMember
    const story = tell(rng, backMs)
    const memory = { limitsBytes: [], backlogKeepMs: KEEP_MS, evictPrefixes: [], ...story.memory }
    const moves = nodeNames(NODES).map(
      (node): Step => ({ kind: 'move', atMs: BEGIN_MS - 500, client: node.replace('n', 'c'), node }),
    )
    return planWith({ seed, nodes: NODES, lengthMs: backMs + AFTER_MS, memory, steps: [...moves, ...story.steps] })
  },
}

/**
 * Sessions build up a backlog, which fits its budget in some seeds. A remaining node restarts, pauses or has a clock
 * jump.
 */
const deadMember: Tell = (rng, backMs) => {
  const atMs = Math.round(between(rng, AWAY_AT_MS + 5_000, backMs - 8_000))
  const trouble = anyOf<Step>(rng, [
    { kind: 'crash', atMs, forMs: 500, node: 'n2', isSilent: false },
    { kind: 'pause', atMs, forMs: 4_000, node: 'n2' },
    { kind: 'clockJump', atMs, forMs: 8_000, node: 'n2', offMs: 3_600_000, isBelieved: true },
  ])
  const visitors = visits(rng, 'c1', backMs + AFTER_MS)
  const steps = [...puts('c1', 'kept/', 20, BEGIN_MS, 60_000), ...visitors, crash(backMs), trouble]
  const backlogBytesMax = anyOf(rng, [2_000, 2_000, 1_000_000])
  return { memory: { backlogBytesMax, backlogKeepMs: anyOf(rng, [KEEP_MS, LONG_KEEP_MS]) }, steps }
}

/** Both sides of a partition collect garbage early. The smaller side renews values that expire on the other side. */
const twoSites: Tell = (rng, backMs) => {
  const keys = Array.from({ length: 5 }, (_, at) => ({ key: `login/${at}`, ttlMs: 200_000 }))
  const touches: Step = { kind: 'batch', atMs: AWAY_AT_MS + 1_000, client: 'c3', changes: keys }
  const visitors = [...visits(rng, 'c1', backMs + AFTER_MS), ...visits(rng, 'c3', backMs + AFTER_MS)]
  const steps = [...puts('c1', 'login/', keys.length, BEGIN_MS, 9_000), touches, ...visitors, partition(backMs)]
  return { memory: { backlogBytesMax: 2_000 }, steps }
}

/** A nearly full store is overwritten, or expires and is refilled. The returning node may crash while it catches up. */
const rewrite: Tell = (rng, backMs) => {
  const count = Math.round(0.8 * FULL_KEYS)
  const isSameKeys = rng() < 0.5
  const before = puts('c1', 'page/', count, BEGIN_MS, isSameKeys ? undefined : AWAY_AT_MS - 1_000)
  const after = puts('c1', isSameKeys ? 'page/' : 'next/', count, AWAY_AT_MS + 6_000)
  const slow: Step = { kind: 'slow', atMs: backMs, forMs: AFTER_MS, from: ['n1', 'n2'], to: ['n3'], slowerMs: 250 }
  const again: Step = { ...crash(0), atMs: backMs + Math.round(between(rng, 2_000, 5_000)), forMs: 300 }
  const steps = [...before, ...after, crash(backMs), slow, ...(rng() < 0.5 ? [again] : [])]
  return { memory: { limitsBytes: [LIMIT_BYTES, LIMIT_BYTES, LIMIT_BYTES] }, steps }
}

/**
 * A client writes three times the smallest member's limit. Depending on the seed, nodes evict keys or refuse writes.
 */
const overflow: Tell = (rng, backMs) => {
  const steps = [...puts('c1', 'kept/', 20, BEGIN_MS), ...puts('c2', 'cache/', 3 * FULL_KEYS, BEGIN_MS + 1_000)]
  const evictPrefixes = rng() < 0.6 ? ['cache/'] : []
  return { memory: { limitsBytes: [0, 4 * LIMIT_BYTES, LIMIT_BYTES], evictPrefixes }, steps: [...steps, crash(backMs)] }
}

/** Both sides of a partition fill their limit with different keys, which fit on one node only once they have expired. */
const bothFull: Tell = (_, backMs) => {
  const ttlMs = backMs + AFTER_MS - AWAY_AT_MS - 4_000
  const fill = (client: string): Step[] => puts(client, `${client}/`, FULL_KEYS, AWAY_AT_MS + 500, ttlMs)
  const memory = { limitsBytes: [LIMIT_BYTES, LIMIT_BYTES, LIMIT_BYTES], ceilingBytes: 1.3 * LIMIT_BYTES }
  return { memory, steps: [...fill('c1'), ...fill('c3'), partition(backMs)] }
}

/** Each node reaches its limit before it receives the others' writes, which then push it up to its memory ceiling. */
const allAtOnce: Tell = (_, backMs) => {
  const nodes = nodeNames(NODES)
  const slow: Step = { kind: 'slow', atMs: AWAY_AT_MS, forMs: 2_000, from: nodes, to: nodes, slowerMs: 400 }
  const fill = (client: string): Step[] =>
    Array.from({ length: FULL_KEYS }, (_, at) =>
      put(client, `${client}/${at}`, AWAY_AT_MS + 100 + 4 * at, backMs - AWAY_AT_MS),
    )
  const memory = { limitsBytes: [LIMIT_BYTES, LIMIT_BYTES, LIMIT_BYTES], ceilingBytes: 1.3 * LIMIT_BYTES }
  return { memory, steps: [slow, ...fill('c1'), ...fill('c2'), ...fill('c3')] }
}

/**
 * A cache of tiny values, pages and maps is completely replaced during a partition. That must neither evict a lock, nor
 * lose a delete or touch of a key outside the cache. One batch is larger than the memory limit.
 */
const busyCache: Tell = (rng, backMs) => {
  const tooLarge = Array.from({ length: 80 }, (_, at) => ({ key: `bulk/${at}`, value: `${at}`.padEnd(400, '.') }))
  const steps: Step[] = [
    { kind: 'voters', atMs: BEGIN_MS, forMs: 4_000, nodes: nodeNames(NODES) },
    { kind: 'agreedCall', atMs: AWAY_AT_MS - 500, forMs: 0, node: 'n2', how: 'create', key: 0, value: 1 },
    put('c1', 'login', BEGIN_MS, 9_000),
    { kind: 'batch', atMs: AWAY_AT_MS + 1_000, client: 'c3', changes: [{ key: 'login', ttlMs: 200_000 }] },
    put('c3', 'order', AWAY_AT_MS + 1_500, undefined),
    { kind: 'delete', atMs: AWAY_AT_MS + 2_000, client: 'c1', key: 'order' },
    { kind: 'batch', atMs: BEGIN_MS + 500, client: 'c2', changes: tooLarge },
    partition(backMs),
  ]
  const everyMs = anyOf(rng, [30, 80])
  for (let atMs = AWAY_AT_MS - 2_000; atMs < backMs; atMs += everyMs) steps.push(cacheWrite(rng, atMs))
  const limitsBytes = nodeNames(NODES).map(() => LIMIT_BYTES / 2)
  return { memory: { limitsBytes, backlogKeepMs: LONG_KEEP_MS, evictPrefixes: ['cache/', AGREED_PREFIX] }, steps }
}

function cacheWrite(rng: Rng, atMs: number): Step {
  const key = `cache/${atMs}`
  return anyOf<Step>(rng, [
    put('c1', key, atMs, rng() < 0.5 ? undefined : 2_000),
    { kind: 'put', atMs, client: 'c1', key, value: `${atMs}` },
    { kind: 'change', atMs, client: 'c1', how: anyOf(rng, ['put', 'add'] as const), key, element: 'fa', number: 1 },
  ])
}

const STORIES: readonly Tell[] = [deadMember, twoSites, rewrite, overflow, bothFull, allAtOnce, busyCache]

function crash(backMs: number): Step & { kind: 'crash' } {
  return { kind: 'crash', atMs: AWAY_AT_MS, forMs: backMs - AWAY_AT_MS, node: 'n3', isSilent: false }
}

function partition(backMs: number): Step {
  return { kind: 'partition', atMs: AWAY_AT_MS, forMs: backMs - AWAY_AT_MS, parts: [['n1', 'n2'], ['n3']] }
}

/** Writes `count` keys, 25 ms apart. */
function puts(client: string, prefix: string, count: number, fromMs: number, ttlMs?: number): Step[] {
  return Array.from({ length: count }, (_, at) => put(client, `${prefix}${at}`, fromMs + 25 * at, ttlMs))
}

/** Each visitor has a session that expires after a second, or that the client deletes before. */
function visits(rng: Rng, client: string, untilMs: number): Step[] {
  const steps: Step[] = []
  for (let atMs = BEGIN_MS; atMs < untilMs - 500; atMs += 1 + Math.round(pauseMs(rng, 100))) {
    const key = `session/${client}/${atMs}`
    steps.push(put(client, key, atMs, 1_000))
    if (rng() < 0.3) steps.push({ kind: 'delete', atMs: atMs + 400, client, key })
  }
  return steps
}

function put(client: string, key: string, atMs: number, ttlMs: number | undefined): Step {
  const value = `${key} at ${atMs}`.padEnd(VALUE_LENGTH, '.')
  return { kind: 'put', atMs, client, key, value, ...(ttlMs === undefined ? {} : { ttlMs }) }
}
