/** The sweep covers every scenario, and notices runs that have stopped testing what they are meant to. */

import { expect, it } from 'vitest'
import { TARGETS } from '../../scripts/sweep/targets.ts'
import { grownExemptions, missedCounters, missedFaults } from '../../scripts/sweep/verdict.ts'
import { SWARM_DEFAULTS } from '../../sim/plan/swarm.ts'
import { SCENARIOS, STORY_FAMILIES } from '../../sim/scenarios/index.ts'
import { runSeed } from '../../sim/soak/soak.ts'
import { SoakTally } from '../../sim/soak/soak-tally.ts'

it('has a target for the random runs and for every scenario that nodes survive', () => {
  const names = [...SCENARIOS, ...STORY_FAMILIES].filter(({ off }) => off === undefined).map(({ name }) => name)
  expect(new Set(TARGETS.map(({ scenario }) => scenario))).toEqual(new Set([undefined, ...names]))
})

it('demands something of every scenario', () => {
  expect(TARGETS.filter(({ reaches }) => Object.keys(reaches).length === 0)).toEqual([])
})

it('reports a counter below its target', () => {
  const target = { scenario: 'agreed', seeds: 2, reaches: { crashes: 1, agreedCallsDone: 10 } }
  expect(missedCounters(target, { ran: 2, counts: { crashes: 2, agreedCallsDone: 3 } })).toEqual([
    'agreed reaches agreedCallsDone 1.50 times a run, and must reach 10',
  ])
})

it('reports a fault family that never struck', () => {
  const missed = missedFaults({ ran: 1, counts: { 'strikes of crash': 1 } })
  expect(missed).toContain('no run had the fault powerLoss')
  expect(missed).not.toContain('no run had the fault crash')
})

it('reports an exemption that too many runs need', async () => {
  const tally = new SoakTally()
  const report = await runSeed({ ...SWARM_DEFAULTS, seconds: 0, scenario: undefined }, 1)
  tally.add({ ...report, counts: { 'exempt: deletedCountStays': 1 } })
  expect(grownExemptions(tally)).toEqual(['1 runs needed the exemption deletedCountStays, and the limit is 0'])
})
