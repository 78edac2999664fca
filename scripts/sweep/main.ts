/**
 * `npm run sim:sweep` runs seeds of every scenario of the simulator with all checkers. It fails if an invariant breaks,
 * if counted findings exceed their rates, if a recovery has become slower, if the runs no longer reach the situations
 * that they are meant to test, or if an exemption of a checker has grown.
 */

import { availableParallelism } from 'node:os'
import yargs from 'yargs'
import { hideBin } from 'yargs/helpers'
import { KIND_TEXTS, kindOf } from '../../sim/history/checks.ts'
import { SWARM_DEFAULTS } from '../../sim/plan/swarm.ts'
import { agreedBatches } from '../../sim/scenarios/agreed-batches.ts'
import { brisk } from '../../sim/scenarios/brisk.ts'
import { type SeedReport, soak } from '../../sim/soak/soak.ts'
import { SoakTally } from '../../sim/soak/soak-tally.ts'
import { say } from '../support/part.ts'
import { type Group, judgeCounted, judgeRecovery } from './rates.ts'
import { currentBuild, SavedResults } from './saved-results.ts'
import { isRecipe, seedsOf, TARGETS, type Target } from './targets.ts'
import { grownExemptions, missedCounters, missedFaults, wrongKeys } from './verdict.ts'

const argv = yargs(hideBin(process.argv))
  .scriptName('npm run sim:sweep --')
  .usage('$0\n\nRuns seeds of every scenario, and checks that they reach what they are meant to test.')
  .option('from', { type: 'number', default: 1, describe: 'the first seed of each scenario' })
  .option('times', {
    type: 'number',
    default: 1,
    describe: 'run this many times the usual number of seeds; below 1, coverage and exemptions are not judged',
  })
  .option('brisk-times', { type: 'number', describe: 'the same for the scenario brisk; by default as --times' })
  .option('recipe-times', { type: 'number', describe: 'the same for the scenarios of the recipes' })
  .option('jobs', { type: 'number', default: availableParallelism(), describe: 'number of threads' })
  .option('results', { type: 'string', describe: 'save passed seeds in this folder, and skip those that it has' })
  .option('counts', { type: 'boolean', default: false, describe: 'print the mean of every counter' })
  .strict()
  .parseSync()

/** The means and shares of fewer runs depend too much on their seeds. */
const judgesStatistics = argv.times >= 1
const build = currentBuild()
const total = new SoakTally()
/** Every run of a recipe has a long outage, so their number would shift the shares of exemptions. */
const withoutRecipes = new SoakTally()
/** The many short runs of `brisk` must not dilute the share of the others that need an exemption. */
const fullRuns = new SoakTally()
const briskRuns = new SoakTally()
const batchRuns = new SoakTally()
const recipeRuns = new SoakTally()
const failures: string[] = []
/** Counted check → its first finding, and the command that replays it. */
const examples = new Map<string, string>()

function groupOf(target: Target): SoakTally {
  if (isRecipe(target)) return recipeRuns
  if (target.scenario === agreedBatches.name) return batchRuns
  return target.scenario === brisk.name ? briskRuns : fullRuns
}

async function sweep(target: Target): Promise<void> {
  const { scenario, shortMemory } = target
  const flag = (scenario === undefined ? '' : ` --scenario ${scenario}`) + (shortMemory ? ' --short-memory' : '')
  const replayOf = (seed: number): string => `npm run sim -- replay ${seed}${flag}`
  const group = groupOf(target)
  const tally = new SoakTally()
  const results = argv.results === undefined ? undefined : new SavedResults(argv.results, target, build)
  const startedMs = performance.now()
  const report = (one: SeedReport): boolean => {
    results?.save(one)
    if (one.violation !== undefined) say(`${one.violation.id} is broken: ${replayOf(one.seed)}`)
    tally.add(one)
    total.add(one)
    failures.push(...wrongKeys(one).map((text) => `${text}\n  ${replayOf(one.seed)}`))
    if (target.recovery !== undefined) return true
    group.add(one)
    if (!isRecipe(target)) withoutRecipes.add(one)
    return true
  }
  const seeds = seedsOf(target, argv)
  const shape = { ...SWARM_DEFAULTS, scenario, shortMemory }
  await soak({ shape, from: argv.from, seeds, jobs: argv.jobs, saved: (seed) => results?.find(seed), report })
  const seconds = Math.round((performance.now() - startedMs) / 1_000)
  const meanOf = (name: string): string => `${name} ${((tally.counts[name] ?? 0) / tally.ran).toFixed(1)}`
  const shown = argv.counts ? [tally.counts] : [target.reaches, ...Object.values(target.reachesWith ?? {})]
  const means = shown.flatMap(Object.keys).map(meanOf)
  const name = `${scenario ?? 'random'}${shortMemory ? ' with short memory' : ''}`
  const resumed =
    results === undefined
      ? ''
      : ` (${results.found} saved earlier, ${results.foundOfOtherBuilds} of them by other builds)`
  say(
    `${name}: ${seeds} seeds${resumed}, ${tally.failed.length} failed, ${seconds} s; mean of all runs: ${means.join(', ')}`,
  )
  for (const { seed, violation } of tally.failed) {
    if (violation === undefined) continue
    failures.push(
      `${violation.id} is broken: ${violation.finding}\n  kind: ${KIND_TEXTS[kindOf(violation)]}\n  ${replayOf(seed)}`,
    )
  }
  for (const { check, finding, seed } of tally.counted())
    if (!examples.has(check)) examples.set(check, `${finding}\n  ${replayOf(seed)}`)
  failures.push(...missedCounters({ scenario, seeds, reaches: target.strikes ?? {} }, tally))
  if (judgesStatistics) failures.push(...missedCounters(target, tally))
  if (target.recovery === undefined) return
  const { meanMs, meanMsMax } = judgeRecovery(target.recovery, tally)
  const verdict = `${name}: the nodes agree after ${meanMs} ms on average, and the limit is ${meanMsMax} ms`
  say(verdict)
  if (meanMs > meanMsMax) failures.push(`${verdict}\n  ${replayOf(argv.from)}`)
}

function judgeRates(group: Group, tally: SoakTally): void {
  say(`\nCounted findings in ${tally.ran} ${group} runs (found, expected, limit):`)
  for (const { check, runs, expectedRuns, runsMax } of judgeCounted(group, tally)) {
    const figures = [runs, expectedRuns.toFixed(1), runsMax].map((figure) => String(figure).padStart(6))
    say(`${figures.join(' ')}  ${check}`)
    if (runs <= runsMax) continue
    failures.push(`${check} was counted in ${runs} ${group} runs, and the limit is ${runsMax}: ${examples.get(check)}`)
  }
}

for (const target of TARGETS) await sweep(target)
if (judgesStatistics)
  failures.push(...missedFaults(total), ...new Set([...grownExemptions(fullRuns), ...grownExemptions(withoutRecipes)]))

say(`\nRuns that needed an exemption of a checker, out of ${total.ran}:`)
for (const { name, text, runs } of total.exemptions()) say(`${String(runs).padStart(5)}  ${name}: ${text}`)
say('\nClean-up and recovery after the last fault:')
for (const line of total.waitLines()) say(`  ${line}`)
judgeRates('full', fullRuns)
judgeRates('brisk', briskRuns)
judgeRates('batch', batchRuns)
judgeRates('recipe', recipeRuns)
say('\nAn example of each counted finding:')
for (const [check, example] of examples) say(`${check}: ${example}`)
say(`\n${total.ran} runs from seed ${argv.from}, trace ${total.trace}`)
for (const failure of failures) say(`FAILED: ${failure}`)
process.exitCode = failures.length === 0 ? 0 : 1
