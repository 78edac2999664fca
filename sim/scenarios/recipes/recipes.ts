/**
 * Clusters that are sized and configured as the guides of the manual say, under the events of ordinary life. I55 judges
 * their data. If a seed fails, correct the product or the guide, but neither the scenario nor its judge.
 */

import type { Rng } from '../../../src/core/model/rng.ts'
import { CLOCK_ERROR_MS } from '../../checkers/clients/journal.ts'
import { anyOf, between, offsetUpTo, shuffled } from '../../faults/family/draw.ts'
import type { Plan } from '../../plan/plan.ts'
import { nodeNames } from '../../plan/swarm.ts'
import { World } from '../../time/world.ts'
import { planWith, type StoryFamily } from '../scenario.ts'
import { runApplication } from './application.ts'
import { BACKLOG_KEEP_MS, CACHE_PREFIX, type Load, limitBytesOf, SLOW_PACE } from './load.ts'
import { drawLife, type Members } from './ordinary-life.ts'

const SLOW_PACE_SHARE = 0.04
const SHOP_DELAY_MS = [5, 40] as const

interface Cluster {
  readonly members: Members
  readonly options: Pick<Plan, 'seedCount' | 'isDiskless' | 'sites' | 'stalenessFrom'>
}

interface Recipe extends Pick<StoryFamily, 'name' | 'text'> {
  loadOf(seed: number): Load
  drawCluster(rng: Rng): Cluster
}

const NO_LOAD: Load = { users: 0, clerks: 0, tills: 0, issuers: 0, renderers: 0 }
/** Sessions are most of the data, so that their expiry on an absent member takes its backlog above the budget. */
const WEB_LOAD: Load = { ...NO_LOAD, users: 30, clerks: 2, tills: 1 }
const RECORD_LOAD: Load = { ...NO_LOAD, clerks: 12, tills: 2, issuers: 3 }

/** `docs/operations.md`: every server has a data folder, and is a seed. */
function threeServers(rng: Rng): Cluster {
  const [absent = '', ...present] = shuffled(rng, nodeNames(3))
  return { members: { present, absent: [absent], deployed: present, arePods: false }, options: { seedCount: 3 } }
}

/** `docs/fleets.md`: a pod starts before another one stops, and none is deployed to a site that is cut off. */
function fleet(rng: Rng): Cluster {
  const pods = nodeNames(anyOf(rng, [3, 3, 4]))
  const present = pods.slice(0, anyOf(rng, [2, pods.length - 1]))
  const absent = pods.slice(present.length)
  // New pods join through the two oldest ones, and must reach one of them.
  const deployed = absent.length > 1 ? present.slice(1) : present
  return { members: { present, absent, deployed, arePods: true }, options: { isDiskless: true } }
}

/** `docs/sites.md`: one hub or three, and two shops that only dial out. */
function hubsWithShops(rng: Rng): Cluster {
  const hubs = nodeNames(anyOf(rng, [1, 1, 3]))
  const shops = nodeNames(hubs.length + 2).slice(hubs.length)
  const sites = shops.map((shop) => {
    return { nodes: [shop], isUnreachable: true, dialOnly: true, delayMs: Math.round(between(rng, ...SHOP_DELAY_MS)) }
  })
  const present = [...hubs, ...shops.slice(1)]
  const members = { present, absent: shops.slice(0, 1), deployed: rng() < 0.7 ? present : hubs, arePods: false }
  return { members, options: { sites, seedCount: hubs.length, stalenessFrom: hubs } }
}

function scenarioOf({ name, text, loadOf, drawCluster }: Recipe): StoryFamily {
  return {
    name,
    text,
    draw(seed) {
      const rng = new World(seed).rng(name)
      const pace = rng() < SLOW_PACE_SHARE ? SLOW_PACE : 1
      const { members, options } = drawCluster(rng)
      const { faults, lengthMs } = drawLife(rng, members, pace)
      const nodes = members.present.length + members.absent.length
      const machines = nodeNames(nodes + faults.filter(({ kind }) => kind === 'join').length)
      const load = loadOf(seed)
      const memory = {
        limitsBytes: machines.map(() => limitBytesOf(load, pace)),
        backlogKeepMs: pace * BACKLOG_KEEP_MS,
        evictPrefixes: load.renderers > 0 ? [CACHE_PREFIX] : [],
      }
      const clocksMs = nodeNames(nodes).map(() => offsetUpTo(rng, CLOCK_ERROR_MS))
      return planWith({ seed, nodes, clients: 0, lengthMs, clocksMs, memory, ...options, steps: faults })
    },
    program(program) {
      const pace = (program.plan.memory?.backlogKeepMs ?? BACKLOG_KEEP_MS) / BACKLOG_KEEP_MS
      return runApplication(program, loadOf(program.seed), pace)
    },
  }
}

export const RECIPES: readonly StoryFamily[] = [
  scenarioOf({
    name: 'recipe-servers',
    text: 'Three servers store records, counters, carts and short-lived codes, with 40 % of spare memory. In odd seeds they store sessions too. One is absent during a deploy, and catches up slowly.',
    loadOf: (seed) => (seed % 2 === 0 ? RECORD_LOAD : { ...WEB_LOAD, issuers: 1 }),
    drawCluster: threeServers,
  }),
  scenarioOf({
    name: 'recipe-fleet',
    text: 'Pods without disks store sessions, records and counters. Some are cut off while the others are replaced under new names, and catch up slowly.',
    loadOf: () => WEB_LOAD,
    drawCluster: fleet,
  }),
  scenarioOf({
    name: 'recipe-shops',
    text: 'Hubs and shops store sessions, records and counters. A shop is closed or offline while the others are deployed, and catches up slowly.',
    loadOf: () => WEB_LOAD,
    drawCluster: hubsWithShops,
  }),
  scenarioOf({
    name: 'recipe-sessions',
    text: 'Sessions fill a third of the memory of three servers. One is absent for longer than they last, misses a deploy, and catches up slowly.',
    loadOf: () => ({ ...NO_LOAD, users: 30 }),
    drawCluster: threeServers,
  }),
  scenarioOf({
    name: 'recipe-cache',
    text: 'Three servers are full of cached pages, and keep sessions, records and counters beside them. One is absent during a deploy, and catches up slowly.',
    loadOf: () => ({ ...WEB_LOAD, renderers: 1 }),
    drawCluster: threeServers,
  }),
]
