/** The oracle detects a partly applied batch in the JSON of a merged value. */

import { beforeAll, expect, it } from 'vitest'
import { tornInValues } from '../../sim/oracle/shown-batches.ts'
import { Simulation } from '../../sim/run/simulation.ts'
import { planWith } from '../../sim/scenarios/scenario.ts'

const CHANGE = { kind: 'change', client: 'c1', key: 'map' } as const
const steps = [
  { ...CHANGE, atMs: 2_200, how: 'fill', element: 'f', number: 3 },
  { ...CHANGE, atMs: 2_400, how: 'remove', element: 'f2', number: 0 },
] as const
const simulation = new Simulation(planWith({ seed: 1, nodes: 1, clients: 1, lengthMs: 3_000, steps }))
const tornIn = (fields: object) => tornInValues(simulation, [['map', JSON.stringify(fields)]], () => true)

beforeAll(() => {
  for (const untilMs of simulation.course()) simulation.world.run(untilMs)
})

it('reports a map that lacks a field of its batch', () => {
  expect(tornIn({ 0: 0, 2: 2 })).toMatch(/f1 in the same batch/)
})

it('accepts a map that lacks only a field which a later call has removed', () => {
  expect(tornIn({ 0: 0, 1: 1 })).toBeUndefined()
})
