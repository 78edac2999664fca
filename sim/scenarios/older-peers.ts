/**
 * Some or all nodes imitate an earlier release, and most seeds upgrade them one after another. Clients use only what
 * that release has, as `docs/compatibility.md` lists it.
 */

import type { Rng } from '../../src/core/model/rng.ts'
import { type FeatureWord, isKnownTo, RELEASE_NAMES, type ReleaseName } from '../../src/core/protocol/features.ts'
import { anyOf, between, shuffled } from '../faults/family/draw.ts'
import { LENGTH_MS_MAX } from '../limits.ts'
import { drawFeatures, type Feature } from '../plan/features.ts'
import type { Plan, Step } from '../plan/plan.ts'
import { asStar } from '../plan/star.ts'
import { asOld, nodeNames } from '../plan/swarm.ts'
import { World } from '../time/world.ts'
import { combinedPlan } from './combined.ts'
import { planWith, type StoryFamily } from './scenario.ts'
import { FAULTS_WITHIN_ASSUMPTIONS } from './strict.ts'

const EARLIER_RELEASES = RELEASE_NAMES.slice(0, -1)

/**
 * The feature that all nodes need before a workload has the guarantees that its checkers expect. For example, a node
 * without `agreedFlag` evicts agreed values, and one without `serials` can repeat a message after a failover.
 */
const NEEDED: Readonly<Record<Feature, FeatureWord>> = {
  memoryLimit: 'memory',
  eviction: 'agreedFlag',
  expiry: 'touch',
  mergedValues: 'values',
  agreedCalls: 'agree',
  leases: 'election',
  movingVoters: 'reconfigure',
  devices: 'boundaries',
  mirrors: 'boundaries',
  messages: 'serials',
  invalidators: 'changesOnly',
}

const UPGRADE_SHARE = 0.7
const STAR_SHARE = 0.4
const OLD_SHARE = 0.5
/** The voters exist by then. */
const UPGRADE_FROM_MS = 5_000

export const olderPeers: StoryFamily = {
  name: 'older-peers',
  text: 'Nodes have only the features of an earlier release, and most seeds upgrade them one after another. No such node receives a message that it has not announced.',
  draw(seed) {
    const world = new World(seed)
    const rng = world.rng('releases')
    const release = anyOf(rng, EARLIER_RELEASES)
    const features = drawFeatures(world.rng('features')).filter((feature) => isKnownTo(release, NEEDED[feature]))
    const combined = combinedPlan(seed, features, FAULTS_WITHIN_ASSUMPTIONS)
    const plan = isKnownTo(release, 'requests') ? combined : withoutExpiringMergedValues(combined)
    const aged = rng() < OLD_SHARE ? asOld(plan) : plan
    const isUpgraded = rng() < UPGRADE_SHARE
    // The final checks expect shops to reach each other, which needs relays.
    const mayHaveShops = isUpgraded || isKnownTo(release, 'relay')
    const shaped = mayHaveShops && rng() < STAR_SHARE ? withShops(aged, release, rng) : aged
    return isUpgraded ? withRollingUpgrade(shaped, release, rng) : withLastingMix(shaped, release, rng)
  },
}

/** Beside a node without `requests`, a concurrent change can cancel the expiry of a merged value. */
function withoutExpiringMergedValues(plan: Plan): Plan {
  return { ...plan, steps: plan.steps.filter((step) => step.kind !== 'change' || step.how !== 'expire') }
}

/** The option `dialOnly` came with the relays. */
function withShops(plan: Plan, release: ReleaseName, rng: Rng): Plan {
  const star = asStar(plan, rng)
  if (isKnownTo(release, 'relay')) return star
  return { ...star, sites: star.sites?.map((site) => ({ ...site, dialOnly: false })) ?? [] }
}

/** Other faults may restart a node before its turn, and so upgrade it. */
function withRollingUpgrade(plan: Plan, release: ReleaseName, rng: Rng): Plan {
  const order = shuffled(rng, nodeNames(plan.nodes)).slice(anyOf(rng, [0, 0, 1]))
  const everyMs = Math.round(between(rng, 1_000, 2_400))
  const downMs = Math.round(between(rng, 100, 1_000))
  const forMs = order.length * everyMs + downMs
  const atMs = Math.round(between(rng, UPGRADE_FROM_MS, plan.lengthMs - forMs))
  const upgrade: Step = { kind: 'rollingRestart', atMs, forMs, order, everyMs, downMs, isOrderly: rng() < 0.8 }
  return planWith({ ...plan, older: [{ nodes: order, release, untilMs: atMs }], steps: [...plan.steps, upgrade] })
}

/** The nodes keep their release, so that the final checks meet a mixed cluster. */
function withLastingMix(plan: Plan, release: ReleaseName, rng: Rng): Plan {
  const count = 1 + Math.floor(rng() * (plan.nodes - 1))
  const nodes = shuffled(rng, nodeNames(plan.nodes)).slice(0, count)
  return { ...plan, older: [{ nodes, release, untilMs: LENGTH_MS_MAX }] }
}
