/** A plan that keeps the assumptions of the guarantees still keeps them as a star. */

import { expect, it } from 'vitest'
import type { Plan, Step } from '../../sim/plan/plan.ts'
import { asStar } from '../../sim/plan/star.ts'
import { autoVotersCommand } from '../../sim/scenarios/moving-voters.ts'
import { planWith } from '../../sim/scenarios/scenario.ts'
import { World } from '../../sim/time/world.ts'

function starsWith(...steps: readonly Step[]): readonly Plan[] {
  return Array.from({ length: 100 }, (_, seed) => {
    const plan = planWith({ seed, nodes: 3 + (seed % 3), clients: 0, lengthMs: 10_000, steps })
    return asStar(plan, new World(seed).rng('sites'))
  })
}

it('a hub that loses its disk among agreed calls has another seed', () => {
  const stars = starsWith(
    { kind: 'emptyDisk', atMs: 5_000, forMs: 20, node: 'n1' },
    { kind: 'agreedCall', atMs: 6_000, forMs: 0, node: 'n1', how: 'read', key: 0, value: 0 },
  )
  for (const { seedCount } of stars) expect(seedCount).toBeGreaterThan(1)
})

it('three members can be automatic voters if a disk is rolled back', () => {
  const rollback: Step = { kind: 'oldImage', atMs: 5_000, forMs: 2_000, node: 'n1', ageMs: 1_000 }
  for (const { nodes, sites = [] } of starsWith(autoVotersCommand(2_500), rollback)) {
    const dialOnly = sites.filter((site) => site.dialOnly).flatMap((site) => site.nodes)
    expect(nodes - dialOnly.length).toBeGreaterThanOrEqual(3)
  }
})
