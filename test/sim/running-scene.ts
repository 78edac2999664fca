/** Simulations that a test stops in the middle, to look at the nodes or to call a checker. */

import { expect } from 'vitest'
import type { Violation } from '../../sim/history/violation.ts'
import type { Plan } from '../../sim/plan/plan.ts'
import { Simulation } from '../../sim/run/simulation.ts'
import { planWith } from '../../sim/scenarios/scenario.ts'
import type { Replica } from '../../src/core/replica.ts'

/** As the listener for counted findings, this makes them fail the run too. */
export function endRun(violation: Violation): never {
  throw violation
}

/**
 * Runs a plan, by default of three idle nodes, until `atMs`. The checkers see each step, but take no samples. Counted
 * findings throw too.
 */
export function sceneAt(atMs: number, plan: Partial<Plan> = {}): Simulation {
  const scene = new Simulation(planWith({ seed: 1, nodes: 3, clients: 0, lengthMs: 60_000, steps: [], ...plan }), {
    counted: endRun,
  })
  scene.course().next()
  scene.world.run(atMs)
  return scene
}

export function replicaOf(scene: Simulation, name: string): Replica {
  return scene.node(name).host?.replica ?? expect.unreachable(`${name} is down`)
}
