/** What the checkers excuse in a user's program is excused nowhere else, and the verdict admits skipped checks. */

import { afterEach, expect, it, vi } from 'vitest'
import { FailureDetection } from '../../../sim/checkers/members/failure-detection.ts'
import { killNode } from '../../../sim/index.ts'
import { Network } from '../../../sim/network/network.ts'
import { WipedVoters } from '../../../sim/oracle/wiped-voters.ts'
import { Simulation } from '../../../sim/run/simulation.ts'
import { planWith } from '../../../sim/scenarios/scenario.ts'
import { holds } from './simulate-setup.ts'

afterEach(() => vi.restoreAllMocks())

it('does not excuse a false death by a saturated line in a plan', () => {
  vi.spyOn(Network.prototype, 'isSaturated', 'get').mockReturnValue(true)
  const plan = planWith({ seed: 1, nodes: 2, lengthMs: 60_000, steps: [] })
  const simulation = new Simulation(plan, { checkers: [(scene) => new FailureDetection(scene)] })
  const { world, network } = simulation
  // The checker does not know of this fault.
  world.schedule(20_000, () => network.disturb({ between: () => true, hold: true }))
  expect(() => {
    for (const untilMs of simulation.course()) world.run(untilMs)
  }).toThrow('I11 is broken')
})

it('does not count a clean stop as a crash', async () => {
  const noteCrash = vi.spyOn(WipedVoters.prototype, 'noteCrash')
  await holds({ nodes: 2, seconds: 0, workload: (cluster) => cluster.stop('n1') })
  expect(noteCrash.mock.calls.length).toBe(0)
})

it('says that the final checks were skipped after the only hub was removed', async () => {
  const result = await holds({
    seconds: 0,
    sites: ['n2', 'n3'].map((name) => ({ nodes: [name], isUnreachable: true, dialOnly: true })),
    workload: async (cluster) => killNode(cluster, 'n1'),
  })
  expect(result.agreedAfterMs).toBeNaN()
  expect(result.trace()).toMatch(/^Final checks skipped; no violation until/m)
  expect(result.report()).toContain('<title>seed 1: final checks skipped')
})
