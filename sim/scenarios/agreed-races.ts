/**
 * Races that random faults rarely produce, since each needs a fault between two messages of one agreed call. The nodes
 * p, q and r are voters, and x is not. The key has a value when a race begins, and all times are ms from that moment.
 */

import type { Rng } from '../../src/core/model/rng.ts'
import { anyOf, between } from '../faults/family/draw.ts'
import { AGREED_PREFIX, type AgreedCallFault } from '../faults/node/agreed-calls.ts'
import type { Plan, Step } from '../plan/plan.ts'

export interface Cast extends Readonly<Record<'p' | 'q' | 'r' | 'x', string>> {
  readonly rng: Rng
  readonly key: number
  readonly fsync: Plan['fsync']
}

/** A race that takes `forMs` may run several times, each with another key. */
export interface Race {
  readonly forMs: number
  draw(cast: Cast): readonly Step[]
}

/** The `forMs` of races that lose a disk or are slow. It exceeds the length of a run, so they are not repeated. */
const ONCE_MS = 60_000
/** More keys than a simulated voter remembers. */
const OTHER_KEYS = [101, 102, 103, 104, 105, 106, 107]

const ms = (rng: Rng, least: number, most: number): number => Math.round(between(rng, least, most))

export function call({ rng, key }: Cast, node: string, how: AgreedCallFault['how'], atMs: number): AgreedCallFault {
  return { kind: 'agreedCall', atMs, forMs: 0, node, how, key, value: Math.floor(rng() * 2 ** 40) }
}

export function hold(from: readonly string[], to: readonly string[], atMs: number, untilMs: number): Step {
  const links = from.flatMap((one) => to.filter((other) => other !== one).map((other) => [one, other] as const))
  return { kind: 'hold', atMs, forMs: untilMs - atMs, links }
}

/** The node receives its grants at `heardMs`. Its write reaches no other node before `untilMs`. */
export function stalledWrite(
  cast: Cast,
  node: string,
  atMs: number,
  heardMs: number,
  untilMs: number,
): readonly Step[] {
  const all = [cast.p, cast.q, cast.r, cast.x]
  return [call(cast, node, 'swap', atMs), hold(all, [node], atMs - 1, heardMs), hold([node], all, heardMs - 1, untilMs)]
}

/** In half of the races, writes other keys so that the voters evict this key's timestamp ranges. */
function otherWrites(cast: Cast, node: string, atMs: number): readonly Step[] {
  return cast.rng() < 0.5 ? [] : OTHER_KEYS.map((key) => call({ ...cast, key }, node, 'put', atMs))
}

/** The disk is lost, or rolled back to the beginning of the race. */
function lostDisk(rng: Rng, node: string, atMs: number): Step {
  return rng() < 0.5
    ? { kind: 'emptyDisk', atMs, forMs: 20, node }
    : { kind: 'oldImage', atMs: -50, forMs: atMs + 70, node, ageMs: atMs + 50 }
}

/** x gets its grants late, while p wants to write. Then x pauses, or its write is slow. */
function lateGrants(cast: Cast): readonly Step[] {
  const { rng, p, q, r, x } = cast
  const heardMs = ms(rng, 600, 950)
  const paused: Step = { kind: 'pause', atMs: heardMs - 1, forMs: ms(rng, 600, 1_500), node: x }
  return [
    call(cast, x, anyOf(rng, ['swap', 'swap', 'swap', 'read']), 0),
    hold([p, q, r], [x], -1, heardMs),
    ...otherWrites(cast, p, 30),
    call(cast, p, 'swap', 150),
    call(cast, x, 'read', heardMs - 10),
    ...anyOf(rng, [[paused], [hold([x], [p, q, r], heardMs - 1, heardMs + ms(rng, 600, 990))], []]),
  ]
}

/** While x waits for its grants, its clock jumps past the end of its timestamp range or the expiry of the value. */
function leapingClock(cast: Cast): readonly Step[] {
  const { rng, p, q, r, x } = cast
  const leap = (node: string, atMs: number, offMs: number): Step => ({
    kind: 'skew',
    atMs,
    forMs: 400,
    node,
    offMs,
    isBelieved: true,
  })
  const late = [hold([p, q, r], [x], -1, 300), leap(x, 290, 4_000), hold([x], [p, q, r], 280, 600)]
  if (rng() < 0.5) return [call(cast, x, 'swap', 0), leap(p, 50, 2_000), call(cast, p, 'swap', 60), ...late]
  return [
    { ...call(cast, p, 'put', -200), ttlMs: 1_500 },
    call(cast, x, 'read', 0),
    call(cast, p, 'read', 400),
    ...late,
  ]
}

/** Two writes that expect the same version are stalled. The older one arrives first. */
function twoStalledWrites(cast: Cast): readonly Step[] {
  const freeMs = ms(cast.rng, 2_200, 2_700)
  return [
    ...stalledWrite(cast, cast.p, 0, 30, freeMs),
    ...stalledWrite(cast, cast.x, 1_100, 1_130, freeMs + ms(cast.rng, 500, 1_000)),
    ...otherWrites(cast, cast.q, 1_200),
    // A voter can forget the second range only after its end.
    ...otherWrites(cast, cast.q, 2_150),
  ]
}

/** A plain write reaches only q, which reads it. Then p reads without q. */
function writeOfMinority(cast: Cast): readonly Step[] {
  const { rng, key, p, q, r, x } = cast
  const plain = { atMs: 0, client: x.replace('n', 'c'), key: AGREED_PREFIX + key }
  return [
    rng() < 0.7 ? { kind: 'put', ...plain, value: `plain ${key}` } : { kind: 'delete', ...plain },
    hold([x], [p, r], -1, 800),
    call(cast, q, 'read', 50),
    hold([q], [p, r], 200, 800),
    call(cast, p, 'read', ms(rng, 200, 400)),
  ]
}

/** All nodes lose power before a write is synced. With `fsync: 'never'` that could lose data, so they only crash. */
function powerCut(cast: Cast): readonly Step[] {
  const { rng, p, q, r, x, fsync } = cast
  const atMs = ms(rng, 110, 600)
  const cut = [p, q, r, x].flatMap((node): readonly Step[] => {
    const fall = { atMs, forMs: ms(rng, 10, 200), node }
    const slow = { kind: 'slowSync', atMs: 0, forMs: atMs, node, byMs: 400 } as const
    return [slow, fsync === 'never' ? { kind: 'crash', ...fall, isSilent: false } : { kind: 'powerLoss', ...fall }]
  })
  return [call(cast, anyOf(rng, [p, x]), 'swap', 100), ...cut]
}

/**
 * x has a fast clock and timestamps a write late in its range. Before the write arrives, voters restart or lose a disk.
 */
function forgottenRange(cast: Cast): readonly Step[] {
  const { rng, p, q, r, x } = cast
  const heardMs = ms(rng, 500, 900)
  const crash = (node: string): Step => ({ kind: 'crash', atMs: heardMs + 50, forMs: 20, node, isSilent: false })
  return [
    { kind: 'skew', atMs: -100, forMs: 2_000, node: x, offMs: ms(rng, 3_000, 7_000), isBelieved: true },
    ...stalledWrite(cast, x, 0, heardMs, 5_000),
    hold([x], [p], -1, 5_000),
    ...(rng() < 0.5 ? [p, q, r].map(crash) : [{ kind: 'emptyDisk', atMs: heardMs + 50, forMs: 20, node: q } as const]),
    ...[600, 1_500, 2_500].map((afterMs) => call(cast, p, 'swap', heardMs + afterMs)),
  ]
}

/** Only q and r have a write, and q loses it. Their link is lossy, so r's reply may reach q before the write does. */
function lostWrite(cast: Cast): readonly Step[] {
  const { rng, p, q, r, x } = cast
  return [
    hold([r, x], [p], 0, 7_000),
    hold([x], [q], 0, 7_000),
    hold([q], [p], 0, 300),
    call(cast, r, 'swap', 50),
    lostDisk(rng, q, 290),
    { kind: 'loss', atMs: 300, forMs: 6_700, from: [r], to: [q], share: between(rng, 0.3, 0.6) },
    ...[1_000, 3_500].map((atMs) => call(cast, p, 'read', atMs)),
  ]
}

/**
 * q confirms a write and then loses it. r confirms it only after q has recovered. A slow clock keeps x from timing out.
 */
function formerVote(cast: Cast): readonly Step[] {
  const { rng, p, q, r, x } = cast
  const freeMs = ms(rng, 3_500, 4_500)
  return [
    { kind: 'drift', atMs: -100, forMs: 5_000, node: x, rate: 0.2 },
    call(cast, x, 'swap', 0),
    hold([q, r], [x], -1, 30),
    hold([x], [p], -1, 7_000),
    hold([x], [r], 29, freeMs),
    hold([q], [p, r], 29, 210),
    lostDisk(rng, q, 200),
    hold([x], [q], 199, 7_000),
    hold([r], [p, q], freeMs - 1, 7_000),
    call(cast, p, 'read', freeMs + 100),
  ]
}

/** x misses a delete and is forgotten, so the others collect the tombstone. When x returns, its links are slow. */
function collectedDelete(cast: Cast): readonly Step[] {
  const { rng, p, q, r, x } = cast
  const backMs = ms(rng, 6_000, 7_500)
  return [
    { kind: 'partition', atMs: 0, forMs: backMs, parts: [[x], [p, q, r]] },
    call(cast, p, 'delete', 100),
    { kind: 'forget', atMs: 500, forMs: 0, node: p, member: x },
    { kind: 'slow', atMs: backMs - 1, forMs: 4_000, from: [], to: [x], slowerMs: ms(rng, 50, 250) },
    call(cast, x, anyOf(rng, ['read', 'swap']), backMs - 100),
  ]
}

export const RACES: readonly Race[] = [
  { forMs: 2_500, draw: lateGrants },
  { forMs: 4_000, draw: twoStalledWrites },
  { forMs: 2_500, draw: writeOfMinority },
  { forMs: 5_000, draw: powerCut },
  { forMs: ONCE_MS, draw: forgottenRange },
  { forMs: ONCE_MS, draw: lostWrite },
  { forMs: ONCE_MS, draw: formerVote },
  { forMs: ONCE_MS, draw: collectedDelete },
  { forMs: 5_000, draw: leapingClock },
]
