/**
 * `npm run sim:search` measures how much CPU time a search through fresh seeds needs to find a bug. It plants one bug
 * after another, ignores their stored plans, and runs seeds until the bug's checker fails or the time for it is over.
 */

import yargs from 'yargs'
import { hideBin } from 'yargs/helpers'
import { BRISK_RUNS_PER_FULL_RUN } from '../scenarios/brisk.ts'
import { MUTANTS } from './bugs/list.ts'
import type { Mutant } from './bugs/mutant.ts'
import { cpuSeconds } from './cpu-time.ts'
import { FRESH_RUNS_MAX, huntWithFreshSeeds } from './hunt.ts'

const argv = yargs(hideBin(process.argv))
  .scriptName('npm run sim:search --')
  .usage('$0\n\nMeasures the CPU time that a search through fresh seeds needs for each planted bug that it finds.')
  .option('scenario', { type: 'string', describe: 'plant the bugs of this scenario, not those of default runs' })
  .option('every', { type: 'number', default: 4, describe: 'plant only every nth bug' })
  .option('from', { type: 'number', default: 1_000_001, describe: 'the first seed' })
  .option('seconds', { type: 'number', default: 15, describe: 'begin no further run for a bug after this CPU time' })
  .option('brisk', { type: 'number', default: BRISK_RUNS_PER_FULL_RUN, describe: 'brisk runs for each full run' })
  .strict()
  .check(({ every, from, seconds, brisk }) => {
    if (!Number.isInteger(every) || every < 1) return '--every must be a whole number, 1 or more'
    if (![from, brisk].every((n) => Number.isInteger(n) && n >= 0)) return '--from and --brisk must be whole numbers'
    return seconds > 0 || '--seconds must be above 0'
  })
  .check(({ scenario }) => mutantsOf(scenario).length > 0 || `the scenario ${scenario} has no planted bugs`)
  .parseSync()

function mutantsOf(scenario: string | undefined): readonly Mutant[] {
  return MUTANTS.filter((mutant) => mutant.scenario === scenario)
}

function say(line: string): void {
  process.stdout.write(`${line}\n`)
}

function sayRow(id: string, runs: string, seconds: string): void {
  say(`${id.padEnd(30)} ${runs.padStart(6)} ${seconds.padStart(7)}`)
}

const sample = mutantsOf(argv.scenario).filter((_, index) => index % argv.every === 0)
let found = 0
let totalSeconds = 0
sayRow('planted bug', 'runs', 'CPU s')
for (const [index, mutant] of sample.entries()) {
  // Each bug gets its own seeds, so that one lucky seed does not favour all of them.
  const from = argv.from + index * FRESH_RUNS_MAX
  const startSeconds = cpuSeconds()
  const exposure = await huntWithFreshSeeds(mutant, { from, briskRuns: argv.brisk, cpuSecondsMax: argv.seconds })
  const seconds = cpuSeconds() - startSeconds
  totalSeconds += seconds
  if (exposure !== undefined) found++
  sayRow(mutant.id, String(exposure?.runs ?? 'missed'), seconds.toFixed(1))
}
say(`\nNode.js ${process.version} found ${found} of ${sample.length} bugs in ${totalSeconds.toFixed(0)} CPU seconds.`)
if (found > 0) say(`CPU seconds for each bug found: ${(totalSeconds / found).toFixed(1)}`)
