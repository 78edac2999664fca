/** The staleness of shops stays within what the manual says, and I47 tells a single peak from a lasting one. */

import { expect, it, vi } from 'vitest'
import { Relays } from '../../sim/checkers/members/relays.ts'
import type { Plan, Step } from '../../sim/plan/plan.ts'
import type { Simulation } from '../../sim/run/simulation.ts'
import { replicaOf, sceneAt } from './running-scene.ts'

const SETTLED_MS = 15_000
const SHOPS = ['n2', 'n3', 'n4']

function starAt(atMs: number, delayMs: number, plan: Partial<Plan> = {}): Simulation {
  const sites = SHOPS.map((name) => ({ nodes: [name], isUnreachable: true, dialOnly: true, delayMs }))
  return sceneAt(atMs, { nodes: 4, seedCount: 1, sites, ...plan })
}

it.each([
  [4_500, {}],
  [2_000, { stalenessFrom: ['n1'] }],
])('stays below %i ms with %j, while all sites write over lines with a round trip of 400 ms', (limitMs, options) => {
  const steps = Array.from({ length: 190 }, (_, i): Step => {
    return { kind: 'put', atMs: 3_000 + 300 * i, client: `c${1 + (i % 4)}`, key: `k${i % 10}`, value: `${i}` }
  })
  const scene = starAt(SETTLED_MS, 200, { clients: 4, steps, ...options })
  for (let atMs = SETTLED_MS; atMs < scene.plan.lengthMs; atMs += 50) {
    scene.world.run(atMs)
    for (const name of SHOPS) expect(replicaOf(scene, name).stalenessMs(scene.node(name).now())).toBeLessThan(limitMs)
  }
})

/** Runs the probe of I47 while a shop reports 5.7 s at the given times since its start. Returns the time waited. */
function probeWithPeaks(isPeak: (sinceMs: number) => boolean): number | undefined {
  const scene = starAt(SETTLED_MS, 10)
  const { world, ledger } = scene
  for (const node of scene.nodes) node.stopObserving()
  vi.spyOn(replicaOf(scene, 'n2'), 'stalenessMs').mockImplementation(() =>
    isPeak(world.nowMs - SETTLED_MS) ? 5_700 : 3_000,
  )
  for (const untilMs of new Relays(scene).probe()) world.run(untilMs)
  return ledger.waits.counts['ms until shops are steadily fresh']
}

it('I47 waits for the end of a single peak, and reports that time', () => {
  expect(probeWithPeaks((sinceMs) => sinceMs === 6_000)).toBe(14_000)
})

it('I47 fails if the peaks keep coming', () => {
  expect(() => probeWithPeaks((sinceMs) => sinceMs % 6_000 === 0)).toThrow(/n2 still reaches 5700 ms/)
})
