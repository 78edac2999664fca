/**
 * `npm run bench`: runs the named benchmarks, or all. Prints a table for each, or one line of JSON. Compare a figure
 * only with the baseline of the same run.
 */

import yargs from 'yargs'
import { hideBin } from 'yargs/helpers'
import { refuse, say, stackOf } from '../support/part.ts'
import { Scope } from '../support/scope.ts'
import { applications } from './applications/applications.ts'
import { sizes } from './applications/sizes.ts'
import { client } from './client.ts'
import { get } from './get.ts'
import { gossip } from './gossip/gossip.ts'
import { heap } from './heap.ts'
import { conflicts, history } from './history/history.ts'
import { LOG_PARTS, log } from './log/log.ts'
import { type BenchOptions, FLAGS, numbersIn } from './options.ts'
import { page } from './page.ts'
import { peers } from './peers/peers.ts'
import { GROUPS } from './peers/rows.ts'
import { STORE_NAMES } from './peers/stores/list.ts'
import { resp } from './resp.ts'
import { type Bench, report, table } from './rounds.ts'
import { firstSync, recovery } from './scale.ts'
import { sites } from './sites/sites.ts'
import { spread } from './spread.ts'
import { text } from './text.ts'
import { visible } from './visible.ts'

const BENCHES: readonly Bench[] = [
  applications,
  sizes,
  log,
  firstSync,
  recovery,
  visible,
  spread,
  get,
  heap,
  client,
  resp,
  peers,
  gossip,
  sites,
  history,
  conflicts,
  page,
  text,
]

function parseFlags(defaults: Bench['defaults'] = {}): BenchOptions {
  const parser = yargs(hideBin(process.argv))
    .scriptName('npm run bench --')
    .usage(`$0 [names…]\n\n${BENCHES.map(({ name, about }) => `${name.padEnd(12)} ${about}`).join('\n')}`)
    .options(FLAGS)
    .strictOptions()
    .fail((message) => refuse(message))
  parser.default(defaults)
  return parser.parseSync()
}

const argv = parseFlags()
for (const flag of ['writers', 'in-flight', 'nodes', 'typists', 'shops'] as const)
  if (numbersIn(argv[flag]).some((number) => !Number.isSafeInteger(number) || number < 1))
    refuse(`--${flag} takes positive integers, such as 1,64`)
for (const flag of ['rounds', 'watchers'] as const)
  if (!Number.isSafeInteger(argv[flag]) || argv[flag] < 1) refuse(`--${flag} takes a positive integer`)
const CHOICES: Record<'parts' | 'stores' | 'rows', readonly string[]> = {
  parts: LOG_PARTS,
  stores: STORE_NAMES,
  rows: GROUPS,
}
for (const flag of ['parts', 'stores', 'rows'] as const)
  if (argv[flag]?.split(',').some((name) => !CHOICES[flag].includes(name)))
    refuse(`--${flag} takes some of ${CHOICES[flag]}`)
if (argv._.includes('agreed'))
  refuse('agreed was replaced by peers: run `npm run bench -- peers --stores client,etcd --rows swap`')
for (const name of argv._) if (!BENCHES.some((bench) => bench.name === name)) refuse(`unknown benchmark: ${name}`)

for (const bench of BENCHES.filter(({ name }) => argv._.length === 0 || argv._.includes(name))) {
  if (!argv.json) say(`${bench.name}: ${bench.about}`)
  const startMs = performance.now()
  try {
    await using scope = new Scope()
    const said: string[] = []
    const rows = await bench.run(parseFlags(bench.defaults), scope, (line) => {
      said.push(line)
      if (!argv.json) say(line)
    })
    const seconds = ((performance.now() - startMs) / 1_000).toFixed(1)
    if (argv.json) say(JSON.stringify(report(bench, rows, said)))
    else say(`${said.length === 0 ? `${table(rows)}\n` : ''}(${seconds} s)\n`)
  } catch (error) {
    process.stderr.write(`${bench.name} failed: ${stackOf(error)}\n`)
    process.exitCode = 1
  }
}
if (!argv.json)
  say('Median of the rounds (minimum–maximum). Ratio to the baseline or peer: above 1, hearsay is better.')
