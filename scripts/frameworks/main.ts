/**
 * `npm run frameworks -- [names…]`: runs the example applications of docs/frameworks.md with the real frameworks, in
 * development and in production. It installs them outside of the repository, and needs a POSIX shell.
 */

import { readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import yargs from 'yargs'
import { hideBin } from 'yargs/helpers'
import { OutsideProject, type Variables } from '../support/outside-project.ts'
import { messageOf, refuse, say } from '../support/part.ts'
import { Scope } from '../support/scope.ts'
import { Deployment } from './deployment.ts'
import { SETUPS, type Setup } from './setups.ts'

const APPS = join(import.meta.dirname, '../../../scripts/frameworks/apps')
const PRODUCTION_SERVERS = 2
const VISIT_INTERVAL_MS = 100

const argv = yargs(hideBin(process.argv))
  .scriptName('frameworks')
  .usage(`$0 [names…]\n\nNames: ${Object.keys(SETUPS).join(', ')}`)
  .option('folder', { type: 'string', describe: 'a scratch folder that keeps the installation between runs' })
  .option('install', { type: 'boolean', default: true, describe: 'install the frameworks and this build first' })
  .strictOptions()
  .parseSync()
const names = argv._.length === 0 ? Object.keys(SETUPS) : argv._
const chosen = names.map((name) => ({ name, setup: SETUPS[name] ?? refuse(`unknown framework: ${name}`) }))

const project = new OutsideProject(resolve(argv.folder ?? new Scope().folder('frameworks')))
if (argv.install) await project.install(JSON.parse(readFileSync(join(APPS, 'package.json'), 'utf8')).dependencies)
for (const { name, setup } of chosen) {
  say(`${name} ${setup.package === undefined ? process.version : project.versionOf(setup.package)}`)
  for (const check of [checkDevelopment, checkProduction]) {
    try {
      await using scope = new Scope()
      project.copy(join(APPS, setup.folder), setup.folder)
      await check(new Deployment(scope, project, setup), setup)
    } catch (error) {
      say(`  FAILED: ${messageOf(error)}`)
      process.exitCode = 1
    }
  }
}

async function checkDevelopment(deployment: Deployment, { folder, development }: Setup): Promise<void> {
  if (development === undefined) return
  await deployment.plan(1)
  await deployment.start(development.command)
  const page = join(project.path, folder, development.page)
  writeFileSync(page, readFileSync(page, 'utf8').replace('Hello', 'Welcome'))
  await deployment.awaitReload('Welcome')
  say('  development: an edit was reloaded, and the count continued')
}

async function checkProduction(deployment: Deployment, { folder, build, start, reload }: Setup): Promise<void> {
  await deployment.plan(PRODUCTION_SERVERS)
  const [first = {}] = deployment.servers
  if (build !== undefined) {
    const [workers = ''] = / using \d+ workers/.exec(await project.run(folder, build, first)) ?? []
    say(`  build: succeeded without a node${workers}`)
  }
  await deployment.start(start)
  for (const server of deployment.servers) await deployment.visit(server)
  say(`  production: ${PRODUCTION_SERVERS} servers counted ${deployment.visits} visits together`)
  if (reload !== undefined) await visitDuring(project.run(folder, reload, first), deployment, first)
  say(`  SIGTERM: the processes ended with ${(await deployment.stop()).join(', ')}, and the nodes shut down cleanly`)
  await deployment.start(start)
  say(`  restart: the count continued to ${deployment.visits}`)
  await deployment.stop()
}

async function visitDuring(reload: Promise<string>, deployment: Deployment, server: Variables): Promise<void> {
  const visitsBefore = deployment.visits
  const isOver = reload.then(() => true)
  while (!(await Promise.race([isOver, sleep(VISIT_INTERVAL_MS, false)]))) await deployment.visit(server)
  say(`  reload: all ${deployment.visits - visitsBefore} visits during it were counted`)
}
