/** Nodes of a plan imitate an earlier release until they restart, and refuse what that release does not know. */

import { describe, expect, it } from 'vitest'
import type { OlderNodes } from '../../sim/cluster/older-release.ts'
import type { Step } from '../../sim/plan/plan.ts'
import { checkPlan } from '../../sim/plan/plan-text.ts'
import { runPlan } from '../../sim/run/run.ts'
import type { Simulation } from '../../sim/run/simulation.ts'
import { olderPeers } from '../../sim/scenarios/older-peers.ts'
import { planWith } from '../../sim/scenarios/scenario.ts'
import { FEATURES, type Feature, isKnownTo, RELEASE_NAMES } from '../../src/core/protocol/features.ts'
import { replicaOf, sceneAt } from './running-scene.ts'

/** By this time the nodes have met. */
const MET_MS = 3_000
const RESTART: Step = { kind: 'crash', atMs: MET_MS, forMs: 100, node: 'n2', isSilent: false }

function featuresSeenBy(scene: Simulation, name: string, peer: string): readonly Feature[] {
  return FEATURES.filter((feature) => replicaOf(scene, name).featureSupport.has(peer, feature))
}

describe('a node of an earlier release', () => {
  it.each(RELEASE_NAMES)('shares exactly the features of %s with its peers', (release) => {
    const scene = sceneAt(MET_MS, { older: [{ nodes: ['n2'], release }] })
    const known = FEATURES.filter((feature) => isKnownTo(release, feature))
    expect(featuresSeenBy(scene, 'n1', 'n2')).toEqual(known)
    expect(featuresSeenBy(scene, 'n2', 'n1')).toEqual(known)
    expect(featuresSeenBy(scene, 'n1', 'n3')).toEqual(FEATURES)
  })

  it('is upgraded by a restart', () => {
    const scene = sceneAt(2 * MET_MS, { older: [{ nodes: ['n2'], release: '0.5.0' }], steps: [RESTART] })
    expect(featuresSeenBy(scene, 'n1', 'n2')).toEqual(FEATURES)
  })

  it('keeps its release in a restart before untilMs', () => {
    const older: OlderNodes[] = [{ nodes: ['n2'], release: '0.5.0', untilMs: 2 * MET_MS }]
    const scene = sceneAt(2 * MET_MS, { older, steps: [RESTART] })
    expect(scene.node('n2').starts).toBe(2)
    expect(featuresSeenBy(scene, 'n1', 'n2')).not.toContain('relay')
  })

  it('fails the run if a client sends it a change that it does not know', () => {
    const steps: Step[] = [{ kind: 'batch', atMs: MET_MS, client: 'c1', changes: [{ key: 'k', ttlMs: 1_000 }] }]
    const plan = planWith({ seed: 1, nodes: 1, lengthMs: 2 * MET_MS, steps })
    expect(runPlan({ ...plan, older: [{ nodes: ['n1'], release: '0.1.0, second' }] }).violation).toBeUndefined()
    const { violation } = runPlan({ ...plan, older: [{ nodes: ['n1'], release: '0.1.0' }] })
    expect(violation).toMatchObject({ id: 'I54', finding: expect.stringContaining('receives a touch from c1') })
  })
})

it('the scenario lets merged values expire only beside releases that record such a request', () => {
  const plans = Array.from({ length: 200 }, (_, seed) => olderPeers.draw(seed))
  const expiring = plans.filter(({ steps }) => steps.some((step) => step.kind === 'change' && step.how === 'expire'))
  const releases = expiring.flatMap(({ older = [] }) => older.map(({ release }) => release))
  expect(releases).toContain('0.5.0')
  expect(releases.filter((release) => !isKnownTo(release, 'requests'))).toEqual([])
})

it.each([
  ['an unknown release', [{ nodes: ['n1'], release: '0.6' }], /older\[0\]\.release/],
  ['an unknown node', [{ nodes: ['n4'], release: '0.6.0' }], /older\[0\]\.nodes/],
  ['a node with two releases', ['0.5.0', '0.6.0'].map((release) => ({ nodes: ['n1'], release })), /"n1" twice/],
])('a plan is refused for %s', (_, older, message) => {
  const plan = planWith({ seed: 1, nodes: 3, lengthMs: 1_000, steps: [] })
  expect(() => checkPlan({ ...plan, older })).toThrow(message)
})
