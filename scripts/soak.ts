/**
 * `npm run soak`: runs the tests that `npm test` samples, with all their seeds, crash points and inputs. The last lines
 * name each failed test; the exit code is then 1.
 */

import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import yargs from 'yargs'
import { hideBin } from 'yargs/helpers'
import { say } from './part.ts'
import { Scope } from './scope.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))

const argv = yargs(hideBin(process.argv))
  .scriptName('npm run soak --')
  .usage('$0 [files…]\n\nRuns the tests that `npm test` samples on all their seeds, crash points and inputs.')
  .example('$0 storage/checkpoint', 'only the files whose path contains this text')
  .option('list', { type: 'boolean', default: false, describe: 'list the files without running them' })
  .strictOptions()
  .parseSync()

const wanted = argv._.map(String)
const files = readdirSync(join(root, 'test'), { recursive: true, encoding: 'utf8' })
  .filter((name) => name.endsWith('.test.ts'))
  .map((name) => join('test', name).replaceAll('\\', '/'))
  .filter((file) => /\/suites\/depth\.ts'/.test(readFileSync(join(root, file), 'utf8')))
  .filter((file) => wanted.length === 0 || wanted.some((part) => file.includes(part)))
  .sort()

if (argv.list) {
  for (const file of files) say(file)
} else if (files.length === 0) {
  say(`no sampled test has ${wanted.join(' or ')} in its path: see --list`)
  process.exitCode = 2
} else {
  await using scope = new Scope()
  const report = join(scope.folder('soak'), 'report.json')
  const vitest = join(root, 'node_modules', 'vitest', 'vitest.mjs')
  const flags = ['run', '--reporter=default', '--reporter=json', `--outputFile=${report}`]
  const env = { ...process.env, TEST_DEPTH: 'full' }
  const { status } = spawnSync(process.execPath, [vitest, ...flags, ...files], { cwd: root, env, stdio: 'inherit' })
  if (status === 0) say(`Running at full depth: ${files.join(', ')}`)
  else for (const failure of failuresIn(report)) say(`FAILED: ${failure}`)
  process.exitCode = status === 0 ? 0 : 1
}

/**
 * The fields of vitest's JSON report that this script reads. A file that does not load counts as failed without a
 * failed test.
 */
interface Report {
  readonly testResults: readonly {
    readonly name: string
    readonly status: string
    readonly assertionResults: readonly { readonly fullName: string; readonly status: string }[]
  }[]
}

function failuresIn(path: string): readonly string[] {
  if (!existsSync(path)) return ['the test runner ended without a report']
  const { testResults } = JSON.parse(readFileSync(path, 'utf8')) as Report
  const failures = testResults
    .filter((file) => file.status === 'failed')
    .flatMap(({ name, assertionResults }) => {
      const failed = assertionResults.filter((test) => test.status === 'failed')
      const file = relative(root, name)
      return failed.length === 0 ? [file] : failed.map(({ fullName }) => `${file}: ${fullName}`)
    })
  return failures.length === 0 ? ['an error outside the tests; see the output above'] : failures
}
