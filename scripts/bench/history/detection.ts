/** Compares the lost updates that simulated nodes report with those that have really happened. */

import type { Fault } from '../../../sim/faults/index.ts'
import type { Operation } from '../../../sim/history/operation.ts'
import { siteOf } from '../../../sim/network/sites.ts'
import type { MakeChecker } from '../../../sim/oracle/checker.ts'
import { Overwrites } from '../../../sim/oracle/overwrites.ts'
import { versionKey } from '../../../sim/oracle/wiped-writes.ts'
import { isOperation, type Plan } from '../../../sim/plan/plan.ts'
import { drawPlan, nodeNames, SWARM_DEFAULTS } from '../../../sim/plan/swarm.ts'
import { runPlan } from '../../../sim/run/run.ts'
import { planWith } from '../../../sim/scenarios/scenario.ts'
import { seededRng } from '../../../sim/seeded-rng.ts'
import { LOST_UPDATES_MAX } from '../../../src/core/state/lost-updates.ts'

const WRITES = 300
const SHOPS = 3
const DELETE_SHARE = 0.2
const BEGIN_MS = 3_000
const LENGTH_MS = 20_000

/** Clients at random nodes write random keys. */
function writes(seed: number, nodes: number, keys: number, withinMs = 15_000, firstNode = 1): readonly Operation[] {
  const rng = seededRng(seed)
  return Array.from({ length: WRITES }, (_, at): Operation => {
    const atMs = BEGIN_MS + Math.floor((at * withinMs) / WRITES)
    const call = { atMs, client: `c${firstNode + Math.floor(rng() * nodes)}`, key: `k${Math.floor(rng() * keys)}` }
    return rng() < DELETE_SHARE ? { kind: 'delete', ...call } : { kind: 'put', ...call, value: `v${at}` }
  })
}

function partitioned(seed: number, nodes: number, keys: number): Plan {
  const names = nodeNames(nodes)
  const parts = [names.slice(0, nodes >> 1), names.slice(nodes >> 1)]
  const cut: Fault = { kind: 'partition', atMs: BEGIN_MS, forMs: 16_000, parts }
  return planWith({ seed, nodes, lengthMs: LENGTH_MS, steps: [cut, ...writes(seed, nodes, keys)] })
}

/** n1 is a hub, which accepts no writes itself. The lines of the shops in `offline` fail for the whole time. */
function betweenShops(seed: number, offline: readonly string[], keys: number, withinMs?: number): Plan {
  const names = nodeNames(SHOPS + 1)
  const sites = names.slice(1).map((name) => ({ nodes: [name], isUnreachable: true, dialOnly: true, delayMs: 25 }))
  const parts = [names.filter((name) => !offline.includes(name)), ...offline.map((name) => [name])]
  const cuts: Fault[] = offline.length === 0 ? [] : [{ kind: 'partition', atMs: BEGIN_MS, forMs: 16_000, parts }]
  const steps = [...cuts, ...writes(seed, SHOPS, keys, withinMs, 2)]
  return planWith({ seed, nodes: names.length, sites, lengthMs: LENGTH_MS, steps })
}

function underAllFaults(seed: number): Plan {
  const plan = drawPlan({ ...SWARM_DEFAULTS, seed, seconds: LENGTH_MS / 1_000 })
  const faults = plan.steps.filter((step) => !isOperation(step))
  return planWith({ ...plan, steps: [...faults, ...writes(seed, plan.clients, 30)] })
}

export const SITUATIONS: Readonly<Record<string, (seed: number) => Plan>> = {
  'partition of 3 nodes, 2 writes per key': (seed) => partitioned(seed, 3, 150),
  'partition of 3 nodes, 10 writes per key': (seed) => partitioned(seed, 3, 30),
  'partition of 5 nodes, 10 writes per key': (seed) => partitioned(seed, 5, 30),
  'hot keys without a fault': (seed) => planWith({ seed, nodes: 3, lengthMs: 5_000, steps: writes(seed, 3, 3, 300) }),
  'all faults': underAllFaults,
}

/** Here the command can ask only the hub. */
export const SHOP_SITUATIONS: typeof SITUATIONS = {
  'hot keys in connected shops': (seed) => betweenShops(seed, [], 3, 3_000),
  'one shop offline': (seed) => betweenShops(seed, ['n2'], 100),
  'all shops offline': (seed) => betweenShops(seed, ['n2', 'n3', 'n4'], 100),
}

export interface Detection {
  lost: number
  found: number
  /** Reports of two concurrent writes, of which the loser was also replaced knowingly by a third. */
  superseded: number
  /** Reports of writes that were not concurrent, with and without the mark `probable`. */
  falseProbable: number
  falseCertain: number
}

/** Counts what all reachable nodes together list at the end of each run. */
export function detectionIn(plans: readonly Plan[]): Detection {
  const sum: Detection = { lost: 0, found: 0, superseded: 0, falseProbable: 0, falseCertain: 0 }
  const observer: MakeChecker = (scene) => {
    const overwrites = new Overwrites(scene.ledger)
    return {
      id: 'none',
      rule: 'it only observes',
      stepped({ host }, _now, _input, effects) {
        if (host !== undefined) overwrites.stepped(host.replica, effects)
      },
      finish() {
        const truth = new Set(overwrites.losses().map(({ lost }) => versionKey(lost)))
        const asked = scene.nodes.filter(({ name }) => siteOf(scene.plan.sites, name)?.dialOnly !== true)
        const reports = asked.flatMap(({ host }) => host?.replica.conflicts.latest('', LOST_UPDATES_MAX) ?? [])
        const certainLast = reports.sort((one, other) => Number(other.isProbable) - Number(one.isProbable))
        const reported = new Map(certainLast.map((report) => [versionKey(report.lost), report]))
        sum.lost += truth.size
        for (const [write, { lost, kept, isProbable }] of reported) {
          if (truth.has(write)) sum.found++
          else if (!overwrites.follows(kept, lost)) sum.superseded++
          else sum[isProbable ? 'falseProbable' : 'falseCertain']++
        }
      },
    }
  }
  for (const plan of plans) {
    const { violation } = runPlan(plan, { checkers: [observer] })
    if (violation !== undefined) throw new Error(`seed ${plan.seed}: ${violation.finding}`)
  }
  return sum
}
