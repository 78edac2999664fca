/** The sweep covers every scenario, and notices runs that have stopped testing what they are meant to. */

import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { judgeCounted, judgeRecovery } from '../../scripts/sweep/rates.ts'
import { SavedResults } from '../../scripts/sweep/saved-results.ts'
import { isRecipe, seedsOf, TARGETS } from '../../scripts/sweep/targets.ts'
import { grownExemptions, missedCounters, missedFaults } from '../../scripts/sweep/verdict.ts'
import { SWARM_DEFAULTS } from '../../sim/plan/swarm.ts'
import { SCENARIOS, STORY_FAMILIES } from '../../sim/scenarios/index.ts'
import { runSeed, soak } from '../../sim/soak/soak.ts'
import { SoakTally } from '../../sim/soak/soak-tally.ts'

it('has a target for the random runs and for every scenario that nodes survive', () => {
  const names = [...SCENARIOS, ...STORY_FAMILIES].filter(({ off }) => off === undefined).map(({ name }) => name)
  expect(new Set(TARGETS.map(({ scenario }) => scenario))).toEqual(new Set([undefined, ...names]))
})

it("gives a quarter of a release's seeds to the recipes and the strict scenario", () => {
  const script = readFileSync(new URL('../../.ci/run', import.meta.url), 'utf8')
  const flags = /sweep=\(--times (\S+) --recipe-times (\S+)\)/.exec(script) ?? []
  const [times = 0, recipeTimes] = flags.slice(1).map(Number)
  const sumOf = (targets: typeof TARGETS) =>
    targets.reduce((sum, target) => sum + seedsOf(target, { times, recipeTimes }), 0)
  const literal = TARGETS.filter((target) => isRecipe(target) || target.scenario === 'strict')
  expect(sumOf(literal) / sumOf(TARGETS)).toBeGreaterThanOrEqual(0.25)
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

it('judges the counter of a feature by the runs that have it', () => {
  const target = { scenario: 'combined', seeds: 10, reaches: {}, reachesWith: { leases: { leasesGranted: 10 } } }
  const missed = (runs: number) =>
    missedCounters(target, { ran: 10, counts: { leasesGranted: 40, 'feature leases': runs } })
  expect(missed(4)).toEqual([])
  expect(missed(5)).toEqual(['combined with leases reaches leasesGranted 8.00 times a run, and must reach 10'])
  expect(missed(0)).toHaveLength(1)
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

function limitOf(check: string, ran: number): { readonly expectedRuns: number; readonly runsMax: number } {
  return judgeCounted('full', { ran, counted: () => [] }).find((one) => one.check === check) ?? expect.unreachable()
}

it('allows a rare counted finding in a few runs of a release, but not in 1 % of the runs of CI', () => {
  expect(limitOf('I17', 4_000).runsMax).toBeGreaterThan(3)
  expect(limitOf('I17', 350).runsMax).toBeLessThan(3.5)
})

it.each([350, 4_000, 100_000])(
  'limits a frequent counted finding to less than 2.5 times its rate in %i runs',
  (ran) => {
    const { expectedRuns, runsMax } = limitOf('I3 wait', ran)
    expect(runsMax).toBeGreaterThan(1.25 * expectedRuns)
    expect(runsMax).toBeLessThan(2.5 * expectedRuns)
  },
)

it('judges what checkers report in runs of the recipes, but not their waits', () => {
  const counted = ['I11 verdicts', 'I3 wait'].map((check) => ({ check, finding: '', seed: 1, runs: 5 }))
  const excessive = judgeCounted('recipe', { ran: 20, counted: () => counted }).filter((one) => one.runs > one.runsMax)
  expect(excessive.map(({ check }) => check)).toEqual(['I11 verdicts'])
})

it.each(TARGETS.filter(({ recovery }) => recovery !== undefined))(
  'notices in CI if $scenario takes half as long again',
  (target) => {
    const usual = target.recovery ?? expect.unreachable()
    const ran = seedsOf(target, { times: 0.3 })
    const counts = { 'ms until all nodes agree': 1.5 * usual.meanMs * ran }
    const { meanMs, meanMsMax } = judgeRecovery(usual, { ran, counts })
    expect(meanMs).toBeGreaterThan(meanMsMax)
    expect(meanMsMax).toBeGreaterThan(usual.meanMs)
  },
)

it('resumes with the saved seeds that have passed, and repeats one that has failed', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-sweep-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const shape = { ...SWARM_DEFAULTS, scenario: 'agreed' }
  const target = { scenario: 'agreed', seeds: 2, reaches: {} }
  const earlier = new SavedResults(folder, target, 'old build')
  const results = new SavedResults(folder, target, 'new build')
  const [first, second] = [await runSeed(shape, 1), await runSeed(shape, 2)]
  earlier.save(first)
  earlier.save({ ...second, violation: { id: 'I0', rule: 'no node stops', finding: 'n1 has stopped' } })

  const reports: object[] = []
  const saved = (seed: number) => results.find(seed)
  await soak({ shape, from: 1, seeds: 2, jobs: 1, saved, report: (one) => reports.push(one) > 0 })
  expect(results.found).toBe(1)
  expect(results.foundOfOtherBuilds).toBe(1)
  expect(reports).toEqual([first, second])
})
