/**
 * `npm run reverts -- [options]`: compares `hearsay revert` with a model, on random histories of a real node. The exit
 * code is 1 if a key gets a wrong value.
 */

import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import yargs from 'yargs'
import { hideBin } from 'yargs/helpers'
import { LATEST_RELEASE, unpackRelease } from '../proof/release.ts'
import { refuse, runPart, say } from '../support/part.ts'
import { Scope } from '../support/scope.ts'
import { type Judgement, playRound } from './round.ts'

const STORIES_MAX = 5

const argv = yargs(hideBin(process.argv))
  .scriptName('npm run reverts --')
  .usage(`$0 [options]\n\nA build is the folder of a built checkout, or ${LATEST_RELEASE.name} for the latest release.`)
  .option('keys', { type: 'number', default: 10_000, describe: 'play rounds until this many keys were reverted' })
  .option('round-keys', { type: 'number', default: 2_000, describe: 'number of keys in each round' })
  .option('seed', { type: 'number', default: 1, describe: 'seed of the first round' })
  .option('build', { type: 'string', default: '.', describe: 'the build of the node and the command' })
  .option('node', { type: 'string', describe: 'another build for the node' })
  .option('against', { type: 'string', describe: 'play each round with this build too, and compare the skipped keys' })
  .strict()
  .parseSync()

class Tally {
  reverted = 0
  wrong = 0
  skipped = 0
  readonly #reasons = new Map<string, number>()

  add(judgements: readonly Judgement[]): void {
    this.reverted += judgements.length
    for (const { kind, words } of judgements) {
      if (kind !== 'right') this[kind]++
      if (kind === 'skipped') this.#reasons.set(words, (this.#reasons.get(words) ?? 0) + 1)
    }
  }

  print(build: string): void {
    const percent = ((100 * this.skipped) / this.reverted).toFixed(1)
    say(`${build}: ${this.reverted} reverted keys, ${this.wrong} wrong, ${this.skipped} skipped (${percent} %)`)
    this.printReasons()
  }

  printReasons(): void {
    for (const [reason, keys] of [...this.#reasons].sort(([, a], [, b]) => b - a)) say(`  ${keys} ${reason}`)
  }
}

async function programOf(build: string, scope: Scope): Promise<string> {
  if (build !== LATEST_RELEASE.name) {
    const main = resolve(build, 'dist/src/program/main.js')
    return existsSync(main) ? main : refuse(`${build} is neither the latest release nor a built checkout`)
  }
  const { main, remove } = await unpackRelease(LATEST_RELEASE)
  scope.defer(remove)
  return main
}

/** The keys that are skipped here and right there. Once the builds differ on a key, their histories are not comparable. */
function lostAmong(judgements: readonly Judgement[], others: readonly Judgement[]): readonly Judgement[] {
  const kinds = new Map(others.map(({ key, step, kind }) => [`${step} ${key}`, kind]))
  const differing = new Set<string>()
  return judgements.filter(({ key, step, kind }) => {
    const other = kinds.get(`${step} ${key}`)
    if (differing.has(key) || other === kind) return false
    differing.add(key)
    return kind === 'skipped' && other === 'right'
  })
}

async function compare(): Promise<number> {
  await using scope = new Scope()
  const command = await programOf(argv.build, scope)
  const node = argv.node === undefined ? command : await programOf(argv.node, scope)
  const against = argv.against === undefined ? undefined : await programOf(argv.against, scope)
  const tally = new Tally()
  const otherTally = new Tally()
  const lost = new Tally()
  let seed = argv.seed
  for (; tally.reverted < argv.keys; seed++) {
    const round = { seed, keys: argv.roundKeys }
    const judgements = await playRound({ ...round, node, command })
    const wrong = judgements.filter(({ kind }) => kind === 'wrong')
    for (const { key, step, words } of wrong.slice(0, Math.max(0, STORIES_MAX - tally.wrong)))
      say(`seed ${seed}, step ${step}: ${key} is wrong: ${words}`)
    tally.add(judgements)
    if (against === undefined) continue
    const others = await playRound({ ...round, node: against, command: against })
    otherTally.add(others)
    lost.add(lostAmong(judgements, others))
  }
  say(`seeds ${argv.seed} to ${seed - 1}`)
  tally.print(argv.build)
  if (argv.against !== undefined) {
    otherTally.print(argv.against)
    say(`${lost.skipped} skipped although ${argv.against} was right`)
    lost.printReasons()
  }
  return tally.wrong
}

await runPart(compare())
