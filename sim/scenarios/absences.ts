/** Members are absent for longer than the others wait, or leave while another one lags. */

import { anyOf, between, shuffled } from '../faults/family/draw.ts'
import type { Step } from '../plan/plan.ts'
import { clientNames, nodeNames } from '../plan/swarm.ts'
import { drawValueOperations } from '../plan/value-workload.ts'
import { World } from '../time/world.ts'
import { planWith, type Scenario, type StoryFamily } from './scenario.ts'

const FORGET_AFTER_MS = 8_000
const CUT_MS = 10_000
const HEAL_MS = 55_000
const RESTART_EVERY_MS = 9_000
const COUNT_EVERY_MS = 400
/** The first two nodes are the seeds, through which the site finds the cluster again. */
const SEEDS = 2

export const cutOffSite: StoryFamily = {
  name: 'cut-off-site',
  text: 'Up to half of the nodes are cut off until both sides have forgotten each other, while nodes restart and clients count. The site never claims to be fresh, and no increment counts twice, even without disks.',
  draw(seed) {
    const rng = new World(seed).rng('cut-off site')
    const nodes = anyOf(rng, [3, 4, 5, 6])
    const names = nodeNames(nodes)
    const isDiskless = rng() < 0.5
    const site = shuffled(rng, names.slice(SEEDS)).slice(0, 1 + Math.floor(rng() * Math.floor(nodes / 2)))
    const rest = names.filter((name) => !site.includes(name))
    const steps: Step[] = [{ kind: 'partition', atMs: CUT_MS, forMs: HEAL_MS - CUT_MS, parts: [rest, site] }]
    for (let atMs = CUT_MS / 2; atMs < HEAL_MS; atMs += Math.round(between(rng, 0.5, 1.5) * RESTART_EVERY_MS)) {
      // Without a disk, a node of the site would find no seed, and found a cluster of its own.
      const order = [anyOf(rng, isDiskless ? rest : names)]
      steps.push({ kind: 'rollingRestart', atMs, forMs: 3_500, order, everyMs: 0, downMs: 200, isOrderly: true })
    }
    const lengthMs = HEAL_MS + 5_000
    const counts = drawValueOperations(rng, clientNames(nodes), lengthMs, COUNT_EVERY_MS, () => ({
      how: rng() < 0.02 ? 'set' : 'add',
      key: anyOf(rng, ['hits', 'misses']),
      element: '',
    }))
    steps.push(...counts.filter(({ atMs }) => atMs > CUT_MS / 4))
    return planWith({ seed, nodes, lengthMs, isDiskless, forgetAfterMs: FORGET_AFTER_MS, steps })
  },
}

const REPLACE_EVERY_MS = 2_500
const FIRST_CHANGE_MS = 6_000
/** A node must have noticed its full disk before the last write, or it would never lag. */
const NOTICE_FULL_MS = 2_500

export const laggingDeploy: StoryFamily = {
  name: 'lagging-deploy',
  text: 'Nodes without disks write and are replaced, while another node cannot store their writes, or starts far behind. It never underestimates its staleness, even after the authors are forgotten.',
  draw(seed) {
    const rng = new World(seed).rng('lagging deploy')
    const nodes = anyOf(rng, [4, 5, 6])
    const [lagging = '', ...replaced] = shuffled(rng, nodeNames(nodes).slice(SEEDS))
    const lengthMs = FIRST_CHANGE_MS + nodes * REPLACE_EVERY_MS + 6_000
    const steps: Step[] = []
    for (const [i, node] of replaced.entries()) {
      const atMs = FIRST_CHANGE_MS + i * REPLACE_EVERY_MS
      const client = `c${node.slice(1)}`
      steps.push({ kind: 'put', atMs: atMs - 50, client, key: `pod/${node}`, value: node })
      steps.push({ kind: 'remove', atMs, forMs: 0, node, how: 'stop', isUnattended: true })
      steps.push({ kind: 'join', atMs: atMs + 100, forMs: 0, name: `n${nodes + i + 1}` })
    }
    const lastChangeMs = FIRST_CHANGE_MS + (replaced.length - 1) * REPLACE_EVERY_MS
    const atMs = Math.round(between(rng, FIRST_CHANGE_MS / 2, lastChangeMs - NOTICE_FULL_MS))
    steps.push({ kind: 'fullDisk', atMs, forMs: lengthMs - atMs, node: lagging, leftBytes: 0 })
    const stalenessFrom = rng() < 0.25 ? { stalenessFrom: ['n1'] } : {}
    return planWith({ seed, nodes, lengthMs, isDiskless: true, ...stalenessFrom, steps })
  },
}

const FLEET = nodeNames(40)

export const returningPod: Scenario = {
  name: 'returning-pod',
  text: 'One of forty nodes is cut off for twenty seconds, and declares many members dead. When it returns, no other node adopts these verdicts.',
  nodes: FLEET.length,
  seconds: 45,
  opsPerSecond: 1,
  faults: [{ kind: 'partition', atMs: 18_000, forMs: 20_000, parts: [FLEET.slice(0, -1), FLEET.slice(-1)] }],
}
