/**
 * What an agreed read may write. Half of the seeds have plain keys that are only read with `agree`. The others stage
 * an interrupted agreed write that the voters forget, and that a read must still override. The nodes p, q and r are
 * voters, and x is not.
 */

import { anyOf, between, shuffled } from '../faults/family/draw.ts'
import { AGREED_PREFIX } from '../faults/node/agreed-calls.ts'
import type { Step } from '../plan/plan.ts'
import { drawPlan, nodeNames } from '../plan/swarm.ts'
import { byTime } from '../plan/workload.ts'
import { World } from '../time/world.ts'
import { AGREED_FAULTS } from './agreed.ts'
import { type Cast, call, hold, stalledWrite } from './agreed-races.ts'
import type { StoryFamily } from './scenario.ts'

const NODES = 4
const LENGTH_MS = 20_000
const FORMED_MS = 1_500
const NAMED_MS = 2_500
/** By this time, the writes from just after `NAMED_MS` are settled. */
const SETTLED_MS = 11_000
/** A forgotten write arrives at this time, before the last reads. */
const ARRIVED_MS = 18_000
const KEY_EVERY_MS = 1_500
/** A plain key is written for this long, and read until its garbage has been collected. */
const WRITTEN_MS = 1_200
const READ_MS = 6_000
const WRITES_PER_KEY = 3
const READS_PER_KEY = 14
const UNWRITTEN_KEY = 100

const TURNS = [
  calm,
  restartInPartition,
  interruptedReads,
  swarm,
  twoWrites,
  lateRenewal,
  withheldWrite,
  swarm,
  busyKeys,
]

export const agreedReads: StoryFamily = {
  name: 'agreed-reads',
  text: 'Agreed reads meet plain writes, expiries and interrupted calls, while voters restart. They spare plain keys, and stay linearizable.',
  draw(seed) {
    const rng = new World(seed).rng('agreed-reads')
    const plan = drawPlan({ seed, nodes: NODES, seconds: LENGTH_MS / 1_000, opsPerSecond: 1, faults: AGREED_FAULTS })
    const [p = '', q = '', r = '', x = ''] = shuffled(rng, nodeNames(NODES))
    const turn = TURNS[seed % TURNS.length] ?? calm
    const voters: Step = { kind: 'voters', atMs: FORMED_MS, forMs: LENGTH_MS, nodes: [p, q, r] }
    // A client connects elsewhere if its own node is not ready at the start.
    const homes = [p, q, r, x].map((node): Step => ({ kind: 'move', atMs: FORMED_MS, client: clientOf(node), node }))
    const own = turn({ rng, p, q, r, x, key: 0, fsync: plan.fsync })
    const usual = turn === swarm ? plan.steps.filter(({ atMs }) => atMs >= NAMED_MS) : []
    const delayMs = turn === swarm ? plan.delayMs : { ...plan.delayMs, regions: [] }
    return {
      ...plan,
      delayMs,
      core: { nodes: [], links: [] },
      steps: [voters, ...homes, ...usual, ...own].sort(byTime),
    }
  },
}

const ms = ({ rng }: Cast, least: number, most: number): number => Math.round(between(rng, least, most))
const anyNode = ({ rng, p, q, r, x }: Cast): string => anyOf(rng, [p, q, r, x])

const clientOf = (node: string): string => node.replace('n', 'c')

function plainWrite(cast: Cast, node: string, atMs: number, ttlMs?: number): Step {
  const write = { atMs, client: clientOf(node), key: AGREED_PREFIX + cast.key }
  if (ttlMs === undefined && cast.rng() < 0.5) return { kind: 'delete', ...write }
  const value = `plain ${Math.floor(cast.rng() * 2 ** 40)}`
  return ttlMs === undefined ? { kind: 'put', ...write, value } : { kind: 'put', ...write, value, ttlMs }
}

function crash(node: string, atMs: number): Step {
  return { kind: 'crash', atMs, forMs: 20, node, isSilent: false }
}

function reads(cast: Cast, nodes: readonly string[], fromMs: number, count: number): readonly Step[] {
  return Array.from({ length: count }, () => call(cast, anyOf(cast.rng, nodes), 'read', ms(cast, fromMs, LENGTH_MS)))
}

/** Plain puts, puts that expire soon, and deletes on all nodes. */
function calm(cast: Cast, ttlShare = 0.3): readonly Step[] {
  const steps: Step[] = []
  for (let atMs = NAMED_MS, key = 0; atMs < LENGTH_MS - WRITTEN_MS; atMs += KEY_EVERY_MS, key++) {
    const ofKey = { ...cast, key }
    for (let count = 0; count < WRITES_PER_KEY; count++) {
      const ttlMs = cast.rng() < ttlShare ? ms(cast, 50, 1_000) : undefined
      steps.push(plainWrite(ofKey, anyNode(cast), ms(cast, atMs, atMs + WRITTEN_MS), ttlMs))
    }
    const untilMs = Math.min(atMs + READ_MS, LENGTH_MS)
    for (let count = 0; count < READS_PER_KEY; count++)
      steps.push(call(ofKey, anyNode(cast), 'read', ms(cast, atMs, untilMs)))
  }
  return steps
}

/** The same under the default faults. */
function swarm(cast: Cast): readonly Step[] {
  return calm(cast)
}

/** One node is cut off, and others restart. */
function restartInPartition(cast: Cast): readonly Step[] {
  const { rng, p, q, r, x } = cast
  const away = anyOf(rng, [r, x])
  const others = [p, q, r, x].filter((node) => node !== away)
  const atMs = ms(cast, SETTLED_MS, SETTLED_MS + 1_000)
  const order = shuffled(rng, others).slice(0, anyOf(rng, [1, 2, 3]))
  const restart = { atMs: atMs + 1_000, forMs: 3_000, order, everyMs: 700, downMs: 100, isOrderly: true }
  return [
    // The removal of an expired value delays collection by itself.
    ...calm(cast, anyOf(rng, [0, 0.3])),
    { kind: 'partition', atMs, forMs: LENGTH_MS - atMs, parts: [[away], others] },
    { kind: 'rollingRestart', ...restart },
    ...reads({ ...cast, key: UNWRITTEN_KEY }, others, atMs, 4),
  ]
}

/** x is cut off while it has ranges for reads of expired values. */
function interruptedReads(cast: Cast): readonly Step[] {
  const { p, q, r, x } = cast
  const cutMs = NAMED_MS + 1_000
  const steps: Step[] = [hold([x], [p, q, r], cutMs, LENGTH_MS)]
  for (let key = 0; key < 20; key++) {
    const ofKey = { ...cast, key }
    steps.push(plainWrite(ofKey, p, NAMED_MS, 300))
    steps.push(call(ofKey, x, 'read', cutMs - ms(cast, 1, 80)))
    steps.push(plainWrite(ofKey, x, cutMs + 1_500))
    steps.push(call(ofKey, q, 'read', ms(cast, cutMs + 2_000, cutMs + 4_000)))
  }
  return steps
}

/** x is cut off while it has ranges for reads of values that it rewrites faster than the voters receive them. */
function busyKeys(cast: Cast): readonly Step[] {
  const { p, q, r, x } = cast
  const voters = [p, q, r]
  const busyMs = NAMED_MS + 3_000
  const cutMs = busyMs + 400
  const steps: Step[] = [
    { kind: 'slow', atMs: busyMs, forMs: cutMs - busyMs, from: [x], to: voters, slowerMs: 20 },
    hold([x], voters, cutMs, LENGTH_MS),
  ]
  for (let key = 0; key < 10; key++) {
    const ofKey = { ...cast, key }
    for (let atMs = busyMs; atMs < cutMs; atMs += 15) steps.push(plainWrite(ofKey, x, atMs, 10 * LENGTH_MS))
    steps.push(call(ofKey, x, 'read', ms(cast, busyMs + 100, cutMs - 50)))
    steps.push(plainWrite(ofKey, x, cutMs + 1_500))
    steps.push(call(ofKey, q, 'read', ms(cast, cutMs + 2_000, cutMs + 4_000)))
  }
  return steps
}

/** Two writes are stalled, and the voters restart. The older one, which may be plain, arrives and is read. */
function twoWrites(cast: Cast): readonly Step[] {
  const { p, q, r, x } = cast
  const restartMs = SETTLED_MS + 1_300
  const plain = [plainWrite(cast, p, SETTLED_MS), hold([p], [q, r, x], SETTLED_MS - 1, restartMs + 50)]
  return [
    call(cast, q, 'put', NAMED_MS),
    ...(cast.rng() < 0.3 ? plain : stalledWrite(cast, p, SETTLED_MS, SETTLED_MS + 30, restartMs + 50)),
    ...stalledWrite(cast, x, SETTLED_MS + 1_100, SETTLED_MS + 1_130, ARRIVED_MS),
    ...[p, q, r].map((node) => crash(node, restartMs)),
    ...reads(cast, [p, q, r], restartMs, 4),
  ]
}

/** A settled value, which may be plain, is renewed by x, the voters restart, and the value is read after its expiry. */
function lateRenewal(cast: Cast): readonly Step[] {
  const { p, q, r, x } = cast
  const expiryMs = SETTLED_MS + ms(cast, 500, 3_000)
  const ttlMs = expiryMs - NAMED_MS
  return [
    cast.rng() < 0.5 ? plainWrite(cast, q, NAMED_MS, ttlMs) : { ...call(cast, q, 'put', NAMED_MS), ttlMs },
    // A plain write joins the order of agreed calls only once one of them has seen it.
    call(cast, q, 'read', NAMED_MS + 1_000),
    ...stalledWrite(cast, x, SETTLED_MS, SETTLED_MS + 30, ARRIVED_MS),
    ...[p, q, r].map((node) => crash(node, SETTLED_MS + 200)),
    ...reads(cast, [p, q, r], expiryMs, 4),
  ]
}

/** As `twoWrites`, but x loses most of its frames, so that the stable time can pass the older write without the newer. */
function withheldWrite(cast: Cast): readonly Step[] {
  const { rng, p, q, r, x } = cast
  const voters = [p, q, r]
  const firstMs = NAMED_MS + 1_000
  const heardMs = firstMs + 2_030
  const restartMs = heardMs + 100
  const lossy = { kind: 'loss', from: [x], to: voters } as const
  return [
    call(cast, q, 'put', NAMED_MS),
    call(cast, p, anyOf(rng, ['swap', 'delete']), firstMs),
    hold([q, r], [p], firstMs - 1, firstMs + 30),
    hold([p], [q, r, x], firstMs + 29, restartMs + 50),
    call(cast, x, 'swap', heardMs - 30),
    hold(voters, [x], heardMs - 31, heardMs),
    { ...lossy, atMs: heardMs - 1, forMs: 200, share: 1 },
    { ...lossy, atMs: heardMs + 199, forMs: LENGTH_MS - heardMs, share: between(rng, 0.6, 0.9) },
    ...voters.map((node) => crash(node, restartMs)),
    ...reads(cast, voters, restartMs + 3_000, 4),
  ]
}
