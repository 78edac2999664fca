/**
 * `npm run libraries -- [suites…]`: installs the libraries that the manual names outside of the repository, runs them
 * against real nodes, and prints their versions. Without a name it runs all suites. `scripts/README.md` lists them.
 */

import { join, resolve } from 'node:path'
import yargs from 'yargs'
import { hideBin } from 'yargs/helpers'
import { createNode } from '../../src/index.ts'
import { OutsideProject } from '../support/outside-project.ts'
import { messageOf, refuse, runPart, say } from '../support/part.ts'
import { Scope } from '../support/scope.ts'
import { NPM_SUITES, type NpmSuite } from './npm-suites.ts'

const CHECKS = join(import.meta.dirname, '../../../scripts/libraries/checks')
const NODE_TEST = 'node --test --test-force-exit --test-timeout=300000 --test-concurrency=1 --test-reporter=spec'
const PYTHON_PACKAGES = 'redis-py django django-redis flask-limiter celery'

type Suite = (project: OutsideProject) => Promise<void>

const SUITES: Readonly<Record<string, Suite>> = {
  ...Object.fromEntries(Object.entries(NPM_SUITES).map(([name, suite]) => [name, withNpm(suite)])),
  async python(project) {
    await project.run(
      '.',
      `micromamba create --yes --quiet --prefix ./env --override-channels -c conda-forge ${PYTHON_PACKAGES}`,
    )
    await runAtRedisPort(project, 'env/bin/python checks/libraries.py')
  },
  // These two use Debian's packages, which `.ci/run --release` installs.
  php: (project) => runAtRedisPort(project, 'php -d zend.assertions=1 checks/libraries.php'),
  ruby: (project) => runAtRedisPort(project, 'ruby checks/libraries.rb'),
}

function withNpm({ packages, files }: NpmSuite): Suite {
  return async (project) => {
    await project.install(packages)
    const versions = Object.keys(packages).map((name) => `${name} ${project.versionOf(name)}`)
    say(versions.join(', '))
    const paths = files.map((file) => `checks/${file}`)
    say(await project.run('.', `${NODE_TEST} ${paths.join(' ')}`, { NODE_ENV: 'production' }))
  }
}

async function runAtRedisPort(project: OutsideProject, command: string): Promise<void> {
  await using node = await createNode({ name: 'a', listen: '127.0.0.1:0', resp: '127.0.0.1:0', logLevel: 'error' })
  await node.setVoters(['a'])
  say(await project.run('.', `${command} ${node.redisUrl}`))
}

/** Resolves with the number of suites that have failed. */
async function runSuites(names: readonly string[], keptFolder: string | undefined): Promise<number> {
  await using scope = new Scope()
  const folder = resolve(keptFolder ?? scope.folder('libraries'))
  const suites = names.map((name) => ({ name, run: SUITES[name] ?? refuse(`there is no suite ${name}: see --help`) }))
  let failures = 0
  for (const { name, run } of suites) {
    say(`== ${name}`)
    const project = new OutsideProject(join(folder, name))
    project.copy(CHECKS, 'checks')
    await run(project).catch((error: unknown) => {
      say(`FAILED: ${messageOf(error)}`)
      failures++
    })
  }
  say(`${names.length - failures} passed, ${failures} failed`)
  return failures
}

const flags = yargs(hideBin(process.argv))
  .usage(`npm run libraries -- [${Object.keys(SUITES).join('|')}]…`)
  .option('folder', { type: 'string', describe: 'install here and keep the files, to look into a failure' })
  .strictOptions()
  .version(false)
  .parseSync()
await runPart(runSuites(flags._.length > 0 ? flags._.map(String) : Object.keys(SUITES), flags.folder))
