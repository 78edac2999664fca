/**
 * Applications on all nodes make agreed calls under the default faults. Most seeds run a race from `agreed-races.ts`.
 * The others have a busy key while a voter loses its disk or seat, contended locks with a ttl, or a cluster without
 * voters. At most one disk is lost or rolled back, which is what three voters tolerate.
 */

import type { Rng } from '../../src/core/model/rng.ts'
import { anyOf, between, shuffled } from '../faults/family/draw.ts'
import type { Cast } from '../faults/family/fault-family.ts'
import { familyOf } from '../faults/index.ts'
import { AGREED_PREFIX, agreedCall, voters } from '../faults/node/agreed-calls.ts'
import { drawAgreedCalls } from '../plan/agreed-workload.ts'
import type { Step } from '../plan/plan.ts'
import { clientNames, drawPlan, nodeNames, SWARM_DEFAULTS } from '../plan/swarm.ts'
import { byTime } from '../plan/workload.ts'
import { World } from '../time/world.ts'
import { call, hold, RACES, type Race } from './agreed-races.ts'
import type { StoryFamily } from './scenario.ts'

const LENGTH_MS = 13_000
/** The cluster has formed by this time. Nodes that have not met yet would choose separate voters. */
const FORMED_MS = 1_500
const NAMED_MS = 2_000
/** How long random calls use each key. Short histories keep the linearizability check fast. */
const KEY_MS = 4_000
const PLAIN_WRITES = 9
const FIRST_RACE_KEY = 50
/** How long nodes compete for a lock. They do so in rounds, whose calls begin within a few round trips. */
const LOCK_MS = 1_000
const ROUND_MS = 80
const ROUND_SPREAD_MS = 6
/** The fraction of races that run without the default faults and delays, which often spoil their timing. */
const CALM_SHARE = 0.6
/** Excludes `oldImage`, which could lose more disks than the voters tolerate. */
export const AGREED_FAULTS: typeof SWARM_DEFAULTS.faults = SWARM_DEFAULTS.faults.filter(
  (kind) => kind !== 'leases' && kind !== 'oldImage',
)
const TURNS = [...RACES, 'busy', 'busy', 'busy', 'unnamed', 'locks'] as const
const WORKLOADS = { busy: busyKey, unnamed: noVoters, locks }

export const agreed: StoryFamily = {
  name: 'agreed',
  text: 'All nodes make agreed reads and writes under the default faults, while messages stall and a voter loses its disk or is replaced. The calls on each key are linearizable.',
  draw(seed) {
    const rng = new World(seed).rng('agreed')
    const turn = TURNS[seed % TURNS.length] ?? 'busy'
    const nodes = turn === 'busy' ? anyOf(rng, [3, 4, 5]) : turn === 'unnamed' ? anyOf(rng, [2, 2, 3]) : 4
    const plan = drawPlan({ seed, nodes, seconds: LENGTH_MS / 1_000, opsPerSecond: 1, faults: AGREED_FAULTS })
    const cast = { names: nodeNames(nodes), fsync: plan.fsync }
    const own = typeof turn === 'string' ? WORKLOADS[turn](rng, cast) : races(rng, cast, turn)
    const isCalm = turn !== 'busy' && rng() < CALM_SHARE
    const usual = isCalm ? [] : plan.steps.filter(({ atMs }) => atMs >= NAMED_MS)
    const delayMs = isCalm ? { ...plan.delayMs, regions: [] } : plan.delayMs
    return { ...plan, delayMs, core: { nodes: [], links: [] }, steps: [...usual, ...own].sort(byTime) }
  },
}

function races(rng: Rng, { names, fsync }: Cast, race: Race): readonly Step[] {
  const [p = '', q = '', r = '', x = ''] = shuffled(rng, names)
  const steps: Step[] = [{ kind: 'voters', atMs: FORMED_MS, forMs: LENGTH_MS, nodes: [p, q, r] }]
  for (let atMs = NAMED_MS + 500, key = FIRST_RACE_KEY; atMs < LENGTH_MS - 2_000; atMs += race.forMs, key++) {
    const cast = { rng, p, q, r, x, key, fsync }
    const relative = [call(cast, q, 'put', -400), ...race.draw(cast)]
    steps.push(...relative.map((step) => ({ ...step, atMs: atMs + step.atMs })))
  }
  return [...steps, ...randomCalls(rng, { names, fsync }, 700)]
}

function busyKey(rng: Rng, cast: Cast): readonly Step[] {
  const kind = anyOf(rng, ['emptyDisk', 'oldImage', 'seat'])
  const atMs = Math.round(between(rng, NAMED_MS + 1_000, LENGTH_MS - 3_000))
  return [
    { kind: 'voters', atMs: FORMED_MS, ...voters.draw(rng, cast) },
    { kind, atMs, ...familyOf(kind).draw(rng, cast) } as Step,
    ...randomCalls(rng, cast, 100),
    ...Array.from({ length: anyOf(rng, [0, PLAIN_WRITES]) }, (_, count) => plainWrite(rng, cast, count)),
  ]
}

/**
 * In each round every node tries to acquire the lock, reads it, or releases it conditionally. Unreleased locks expire.
 */
function locks(rng: Rng, cast: Cast): readonly Step[] {
  const steps: Step[] = [{ kind: 'voters', atMs: FORMED_MS, ...voters.draw(rng, cast) }]
  for (let roundMs = NAMED_MS; roundMs < LENGTH_MS / 2; roundMs += ROUND_MS) {
    for (const node of cast.names) {
      const atMs = roundMs + Math.round(between(rng, 0, ROUND_SPREAD_MS))
      const how = anyOf(rng, ['create', 'create', 'create', 'create', 'create', 'read', 'read', 'delete'] as const)
      const key = Math.floor(atMs / LOCK_MS)
      const ttlMs = Math.round(between(rng, ROUND_MS / 2, 4 * ROUND_MS))
      steps.push({ kind: 'agreedCall', atMs, ...agreedCall.draw(rng, cast), node, how, key, ttlMs })
    }
  }
  return steps
}

/** A put, a delete, or a touch that removes the expiry. */
function plainWrite(rng: Rng, { names }: Cast, count: number): Step {
  const atMs = Math.round(between(rng, NAMED_MS, LENGTH_MS))
  const change = {
    key: AGREED_PREFIX + Math.floor(atMs / KEY_MS),
    ...anyOf(rng, [{ value: `plain ${count}` }, {}, { ttlMs: 0 }]),
  }
  return { kind: 'batch', atMs, client: anyOf(rng, clientNames(names.length)), changes: [change] }
}

/**
 * A node joins during the first agreed calls, possibly unnoticed by n2. Later n1 may lose its disk while it is
 * isolated.
 */
function noVoters(rng: Rng, cast: Cast): readonly Step[] {
  const others = [...cast.names.slice(1), 'j1']
  const everybody = ['n1', ...others]
  const joinMs = Math.round(between(rng, FORMED_MS, NAMED_MS + 100))
  const freeMs = Math.round(between(rng, NAMED_MS + 500, NAMED_MS + 2_000))
  const lost: readonly Step[] = [
    { kind: 'partition', atMs: 6_000, forMs: 7_000, parts: [['n1'], others] },
    { kind: 'emptyDisk', atMs: 6_100, forMs: 20, node: 'n1' },
  ]
  return [
    { kind: 'join', atMs: joinMs, forMs: 0, name: 'j1' },
    ...(rng() < 0.7 ? [hold(['n2'], everybody, joinMs - 1, freeMs), hold(everybody, ['n2'], joinMs - 1, freeMs)] : []),
    ...(rng() < 0.4 ? lost : []),
    ...randomCalls(rng, { ...cast, names: everybody }, 200),
  ]
}

function randomCalls(rng: Rng, cast: Cast, everyMs: number): readonly Step[] {
  return drawAgreedCalls(rng, cast, { fromMs: NAMED_MS, untilMs: LENGTH_MS, everyMs, keyMs: KEY_MS })
}
