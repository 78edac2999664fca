/** Turns a plan into a star: the first nodes are hubs, and the others are shops that can only dial out. */

import { AUTOMATIC_VOTERS } from '../../src/core/election/changes/voter-choice.ts'
import type { Rng } from '../../src/core/model/rng.ts'
import { anyOf, between } from '../faults/family/draw.ts'
import type { Site } from '../network/sites.ts'
import { isConnected } from './places.ts'
import type { Plan } from './plan.ts'

/** Two shops are the fewest that need a relay. */
const SHOPS_MIN = 2
const HUBS_MAX = 3
/** The share of stars in which the last two shops are one site. */
const SHARED_SITE_SHARE = 0.2
const LINE_DELAY_MS = [0, 30] as const

/** Returns the plan unchanged if it has too few nodes. */
export function asStar(plan: Plan, rng: Rng): Plan {
  if (plan.nodes <= SHOPS_MIN) return plan
  const drawnHubs = 1 + Math.floor(rng() * Math.min(HUBS_MAX, plan.nodes - SHOPS_MIN))
  const hubs = Math.max(drawnHubs, needsSecondSeed(plan) ? 2 : 1)
  const shops = Array.from({ length: plan.nodes - hubs }, (_, i) => `n${hubs + i + 1}`)
  const hasSharedSite = shops.length > SHOPS_MIN && rng() < SHARED_SITE_SHARE
  const groups = hasSharedSite
    ? [...shops.slice(0, -2).map((name) => [name]), shops.slice(-2)]
    : shops.map((name) => [name])
  // Most stars have shops without the option, because only those can be automatic voters.
  const dialOnlyShare = anyOf(rng, [0, 0, 0.5, 1])
  const eligibleShops = needsThreeVoters(plan) ? shops.slice(0, AUTOMATIC_VOTERS - hubs) : []
  const sites = groups.map((nodes): Site => {
    const delayMs = Math.round(between(rng, ...LINE_DELAY_MS))
    const mustBeEligible = nodes.some((name) => eligibleShops.includes(name))
    return { nodes, isUnreachable: true, dialOnly: rng() < dialOnlyShare && !mustBeEligible, delayMs }
  })
  const links = plan.core.links.filter((pair) => pair.some((name) => !shops.includes(name)))
  const core = { nodes: plan.core.nodes, links }
  return { ...plan, sites, seedCount: hubs, core: isConnected(core) ? core : { nodes: [], links: [] } }
}

/**
 * "One cluster" in `docs/assumptions.md`: a hub that is its own only seed starts a new cluster if it loses its disk
 * while it is cut off. An agreed call then selects a second list of voters.
 */
function needsSecondSeed({ steps }: Plan): boolean {
  const wipesFirstHub = steps.some((step) => step.kind === 'emptyDisk' && step.node === 'n1')
  return wipesFirstHub && steps.some(({ kind }) => kind === 'agreedCall')
}

/**
 * "Voters lose their disks" in `docs/assumptions.md`: only a minority of the voters may be rolled back. There is a single
 * automatic voter unless three members lack the option `dialOnly`.
 */
function needsThreeVoters({ steps }: Plan): boolean {
  const hasAutomaticVoters = steps.some((step) => step.kind === 'voterCommand' && step.voters.length === 0)
  return hasAutomaticVoters && steps.some(({ kind }) => kind === 'oldImage')
}
