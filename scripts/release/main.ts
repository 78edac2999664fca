/**
 * `npm run release:keep -- [CLONE]`: saves the code, the surface and simulator plans of a built clone
 * in a new folder of `test/release`. Tests then run that release without the history of git.
 */

import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build } from 'rolldown'
import yargs from 'yargs'
import { hideBin } from 'yargs/helpers'
import { folderOf } from '../proof/release.ts'
import { refuse, say } from '../support/part.ts'
import { Scope } from '../support/scope.ts'
import { commandOf, surfaceOf } from '../surface/command-surface.ts'
import { guardedEntries, readManifest } from '../surface/package-entries.ts'
import { exportsByEntry, readPublicTypes } from '../surface/public-types.ts'
import { samplePlans } from './sample-plans.ts'

/** The modules of the archive, by their names in it. */
const MODULES = {
  index: 'dist/src/index.js',
  client: 'dist/src/client/index.js',
  offline: 'dist/src/offline/index.js',
  yjs: 'dist/src/adapters/yjs.js',
  main: 'dist/src/cli/program.js',
}
/** Packages stay outside. In particular, a provider must use the same copy of Yjs as its document. */
const PACKAGES = /^[@\w][\w/-]*$/
/** These flags of GNU tar make the archive depend on the contents of its files alone. */
const REPRODUCIBLE = ['--sort=name', '--owner=0', '--group=0', '--numeric-owner', '--mtime=2000-01-01 UTC']

const argv = yargs(hideBin(process.argv))
  .scriptName('release:keep')
  .usage('$0 [CLONE]\n\nSaves a release in test/release. CLONE is a built clone without changes; default: this one.')
  .strictOptions()
  .parseSync()

const clone = resolve(String(argv._[0] ?? '.'))
const commit = builtCommit()
const folder = folderOf(commit)
if (existsSync(folder)) refuse(`${folder} exists, and the files of a release never change`)
const manifest = readManifest(clone)
const types = readPublicTypes(clone, guardedEntries(manifest))
const surface = await commandSurface()
const plans = await samplePlans(clone)

mkdirSync(folder)
await writeArchive(join(folder, 'package.tar.gz'))
writeFileSync(join(folder, 'surface.json'), JSON.stringify(surface, null, 2))
writeFileSync(join(folder, 'plans.jsonl'), plans.map((plan) => `${JSON.stringify(plan)}\n`).join(''))
execFileSync('npx', ['biome', 'check', '--write', folder], { stdio: 'inherit' })
say(`saved ${folder}; test/release/README.md lists the remaining steps`)

function builtCommit(): string {
  const file = join(clone, 'dist/src/commit.json')
  if (!existsSync(file)) refuse(`${clone} is not a built clone: run "npm ci" there`)
  const { commit }: { readonly commit: string } = JSON.parse(readFileSync(file, 'utf8'))
  if (commit.endsWith('-dirty')) refuse(`${clone} was built with uncommitted changes`)
  return commit
}

async function commandSurface(): Promise<object> {
  const exitCodes = await import(pathToFileURL(join(clone, 'dist/src/cli/io/exit-codes.js')).href)
  const ofCommand = await surfaceOf(commandOf(join(clone, MODULES.main)))
  return { ...ofCommand, errors: exitCodes.EXIT_OF_ERROR, exports: exportsByEntry(types.exports) }
}

async function writeArchive(file: string): Promise<void> {
  await using scope = new Scope()
  const staging = scope.folder('release')
  await build({
    cwd: clone,
    input: MODULES,
    platform: 'node',
    external: [PACKAGES],
    treeshake: { moduleSideEffects: false },
    checks: { ineffectiveDynamicImport: false },
    output: { dir: join(staging, 'package/dist/src'), minify: true, chunkFileNames: '[name].js' },
  })
  const released = { name: manifest.name, version: `${manifest.version}+${commit}`, type: 'module' }
  writeFileSync(join(staging, 'package/package.json'), JSON.stringify(released))
  execFileSync('tar', [...REPRODUCIBLE, '-czf', file, '-C', staging, 'package'])
}
