/**
 * A shop is absent while the hubs renew its values and are deployed. The values expire on the shop, whose backlog is
 * above its budget, and it hears of the new runs long before it has the writes of the old ones.
 */

import type { Rng } from '../../src/core/model/rng.ts'
import { anyOf, between } from '../faults/family/draw.ts'
import type { Step } from '../plan/plan.ts'
import { drawRenewals } from '../plan/renewal-workload.ts'
import { clientNames, nodeNames } from '../plan/swarm.ts'
import { World } from '../time/world.ts'
import { planWith, type StoryFamily } from './scenario.ts'

const CUT_MS = 8_000
const DEPLOYS_MS = [11_000, 16_000, 21_000] as const
const VISIT_ENDS_MS = 21_000
const BACK_MS = 25_000
/** The time for which the catch-up is hindered. */
const CATCH_UP_MS = 18_000
const MEMORY = { limitsBytes: [], backlogBytesMax: 1, backlogKeepMs: 3_000, evictPrefixes: [] }
/** The shop misses this many values of 1 kB, which its slow line needs most of `CATCH_UP_MS` for. */
const BULK_VALUES = 60
const SLOW_BYTES_PER_SECOND = 4_000

interface Sides {
  /** The last one renews the values. */
  readonly hubs: readonly string[]
  readonly shop: readonly string[]
}

export const missedDeploys: StoryFamily = {
  name: 'missed-deploys',
  text: 'A shop is switched off or cut off, while the hubs renew sessions, and restart or are replaced under new names. Its catch-up is slow or breaks off, and it may restart meanwhile. The sessions survive.',
  draw(seed) {
    const rng = new World(seed).rng('missed deploys')
    const hubCount = anyOf(rng, [1, 2, 3])
    const nodes = hubCount + anyOf(rng, [1, 1, 2])
    const hubs = nodeNames(hubCount)
    const shop = nodeNames(nodes).slice(hubCount)
    const renewer = `c${hubCount}`
    const isVisit = rng() < 0.2
    const deployed = isVisit ? visitOf(`n${nodes + 1}`, renewer) : drawDeploys(rng, { hubs, shop }, renewer)
    const untilMs = isVisit ? VISIT_ENDS_MS - 1_000 : BACK_MS
    const allHubs = [...hubs, ...deployed.flatMap((step) => (step.kind === 'join' ? [step.name] : []))]
    const steps: Step[] = [
      { kind: 'move', atMs: CUT_MS / 4, client: renewer, node: `n${hubCount}` },
      ...drawRenewals(rng, { authors: clientNames(nodes), renewers: [renewer], cutMs: CUT_MS, untilMs }),
      ...bulkOf(renewer),
      ...deployed,
      ...drawAbsence(rng, { hubs: allHubs, shop }),
      ...drawCatchUp(rng, { hubs: allHubs, shop }),
    ]
    return planWith({ seed, nodes, lengthMs: BACK_MS + CATCH_UP_MS, memory: MEMORY, steps })
  },
}

function bulkOf(client: string): Step[] {
  return Array.from({ length: BULK_VALUES }, (_, at) => {
    return { kind: 'put', atMs: CUT_MS + 1_500 + 20 * at, client, key: `bulk/${at}`, value: `${at}`.padEnd(1_000, '.') }
  })
}

/** A pod that the shop never meets makes all writes, and leaves again. The hubs stay idle. */
function visitOf(pod: string, client: string): Step[] {
  return [
    { kind: 'join', atMs: CUT_MS + 50, forMs: 0, name: pod },
    { kind: 'move', atMs: CUT_MS + 1_300, client, node: pod },
    { kind: 'remove', atMs: VISIT_ENDS_MS, forMs: 0, node: pod, how: 'leave' },
  ]
}

/** One to three deploys. The first hub is the seed through which the shop returns, so it keeps its name. */
function drawDeploys(rng: Rng, { hubs, shop }: Sides, client: string): Step[] {
  const isRenamed = hubs.length > 1 && rng() < 0.5
  const steps: Step[] = []
  let node = `n${hubs.length}`
  for (const [index, atMs] of DEPLOYS_MS.slice(anyOf(rng, [0, 1, 2])).entries()) {
    if (isRenamed) {
      const name = `n${hubs.length + shop.length + index + 1}`
      steps.push({ kind: 'join', atMs, forMs: 0, name })
      steps.push({ kind: 'remove', atMs: atMs + 1_500, forMs: 0, node, how: 'leave' })
      node = name
    } else {
      const isOrderly = rng() < 0.7
      steps.push({ kind: 'rollingRestart', atMs, forMs: 3_000, order: hubs, everyMs: 600, downMs: 200, isOrderly })
    }
    steps.push({ kind: 'move', atMs: atMs + 3_200, client, node })
  }
  return steps
}

function drawAbsence(rng: Rng, { hubs, shop }: Sides): Step[] {
  const period = { atMs: CUT_MS, forMs: BACK_MS - CUT_MS }
  if (rng() < 0.5) return [{ kind: 'partition', ...period, parts: [hubs, shop] }]
  return shop.map((node) => ({ kind: 'crash', ...period, node, isSilent: true }))
}

function drawCatchUp(rng: Rng, { hubs, shop }: Sides): Step[] {
  const endMs = BACK_MS + CATCH_UP_MS
  const steps: Step[] = [
    { kind: 'bandwidth', atMs: BACK_MS, forMs: CATCH_UP_MS, nodes: hubs, bytesPerSecond: SLOW_BYTES_PER_SECOND },
  ]
  const brokenMs = BACK_MS + Math.round(between(rng, 2_000, 6_000))
  if (rng() < 0.5) steps.push({ kind: 'partition', atMs: brokenMs, forMs: endMs - brokenMs, parts: [hubs, shop] })
  const restartMs = brokenMs + Math.round(between(rng, 0, 3_000))
  if (rng() < 0.5) steps.push({ kind: 'crash', atMs: restartMs, forMs: 300, node: anyOf(rng, shop), isSilent: false })
  return steps
}
