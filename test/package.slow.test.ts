/** The packed package has the right files, and works without the rest of the clone. */

import { execSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, relative, sep } from 'node:path'
import { publint } from 'publint'
import { beforeAll, expect, it } from 'vitest'
import { ROOT, read, runIn } from './package-setup.ts'
import { describeTogether, scratchFolder } from './support/cleanup.ts'
import { allPages, DocPage } from './support/doc-page.ts'
import { spawnProgram, urlOf } from './support/programs.ts'

const COMMAND = 'dist/src/program/main.js'
const TSC = join(ROOT, 'node_modules/typescript/bin/tsc')

/** The unpacked package. Programs that run there import it by its name. */
let packed = ''
const runInPackage = (program: string, ...words: string[]) => runIn(packed, program, ...words)

beforeAll(() => {
  // Below `node_modules`, the package finds its dependencies.
  const folder = mkdtempSync(join(ROOT, 'node_modules/.packed-'))
  const file = execSync(`npm pack --ignore-scripts --silent "${ROOT}"`, { cwd: folder, encoding: 'utf8' }).trim()
  execSync(`tar -xzf ${file}`, { cwd: folder })
  packed = join(folder, 'package')
  return () => rmSync(folder, { recursive: true })
})

function packedPaths(): string[] {
  return pathsBelow(packed, '.')
}

/** The files in a folder of `root`, relative to `root`. */
function pathsBelow(root: string, folder: string): string[] {
  return readdirSync(join(root, folder), { recursive: true, withFileTypes: true })
    .filter((file) => file.isFile())
    .map((file) => relative(root, join(file.parentPath, file.name)).replaceAll(sep, '/'))
}

function missingInPackage(paths: readonly string[]): string[] {
  const present = new Set(packedPaths())
  return paths.filter((path) => !present.has(path))
}

describeTogether('the package', () => {
  it('contains only built code and the manual', () => {
    const allowed = [
      /^dist\/(src|sim|browser)\/.*\.(c?js|d\.c?ts)$/,
      /^dist\/src\/(dashboard\/(page\.(html|json)|text\.html)|commit\.json)$/,
      /^(docs|scripts|sim|src)\/.*\.md$/,
      /^docs\/(pictures\/[a-z-]+\.png|monitoring\/[a-z]+\.(yml|json))$/,
      /^scripts\/(deploy|examples|frameworks\/apps)\//,
      /^sim\/scenarios\/partitions\.ts$/,
      /^((README|CHANGELOG|SECURITY)\.md|LICENSE|package\.json)$/,
    ]
    expect(packedPaths().filter((path) => !allowed.some((pattern) => pattern.test(path)))).toEqual([])
  })

  it('leaves out the compiled modules that only the bundles need', () => {
    const bundled = /^dist\/(src\/(host|node|resp|server)|sim\/(mutants|checkers))\/.*\.js$/
    expect(packedPaths().filter((path) => bundled.test(path))).toEqual([])
  })

  it('contains every page of the manual', () => {
    expect(missingInPackage(allPages().map(({ path }) => path))).toEqual([])
  })

  it('has no page with a dead link, picture or anchor', () => {
    const pages = packedPaths().filter((path) => path.endsWith('.md'))
    const dead = pages.flatMap((path) => new DocPage(path, packed).brokenLinks().map((link) => `${path}: ${link}`))
    expect(dead).toEqual([])
  })

  it('contains the files that the manual tells users to copy', () => {
    const folders = ['docs/monitoring', 'scripts/deploy', 'scripts/examples', 'scripts/frameworks/apps']
    const files = folders.flatMap((folder) => pathsBelow(ROOT, folder))
    // Whoever has followed docs/deploy.md has a secret in one of these files.
    const toCopy = files.filter((path) => !/\/(\.\w+|secret)$/.test(path))
    expect(missingInPackage([...toCopy, 'dist/browser/hearsay.js', 'dist/browser/msgpack.js'])).toEqual([])
  })

  it('serves a node and its dashboard', async () => {
    const { stdout } = spawnProgram(process.execPath, [COMMAND, 'serve', '--in-memory', '--listen', '127.0.0.1:0'], {
      cwd: packed,
    })
    const url = (await urlOf(stdout)).replace('ws:', 'http:')
    const page = await fetch(url, { headers: { accept: 'text/html' } })
    expect(await page.text()).toContain('<script type="module">')
  })

  it('runs the simulator in threads', async () => {
    const words = 'sim run --scenario brisk --seeds 2 --jobs 2'.split(' ')
    expect(await runInPackage(process.execPath, COMMAND, ...words)).toMatchObject({ code: 0 })
  })

  it.each([
    ['an ES module', "import('hearsay/local')"],
    ['CommonJS', "Promise.resolve(require('./dist/src/commonjs/local.cjs'))"],
  ])('starts a local cluster from %s', async (_, load) => {
    const use = 'async (cluster) => { console.log(await cluster.connect().count()); await cluster.close() }'
    const program = `${load}.then(({ startCluster }) => startCluster({ nodes: 1 })).then(${use})`
    expect((await runInPackage(process.execPath, '-e', program)).stdout).toContain('0')
  })

  it("writes the simulator's report", async () => {
    const report = join(scratchFolder(), 'run.html')
    await runInPackage(process.execPath, COMMAND, 'sim', 'replay', '1', '--scenario', 'brisk', '--report', report)
    expect(readFileSync(report, 'utf8')).toContain('/* preact')
  })

  it('has all declarations that the types of its entries import', async () => {
    const { exports } = JSON.parse(read('package.json'))
    const files = JSON.stringify(exports).match(/dist\/[^"]+\.d\.c?ts/g) ?? []
    const options = '--ignoreConfig --noEmit --strict --module nodenext --types node --lib esnext,dom'.split(' ')
    const { stdout } = await runInPackage(process.execPath, TSC, ...options, ...files)
    expect(stdout.split('\n').filter((line) => /^(dist|error)/.test(line))).toEqual([])
  })

  it('has entries that publint finds no fault with', async () => {
    const { messages } = await publint({ pkgDir: packed, strict: true, pack: false })
    expect(messages).toEqual([])
  })

  it('has types that compile in a browser project, which has no types of Node.js', async () => {
    const folder = scratchFolder()
    mkdirSync(join(folder, 'node_modules'))
    symlinkSync(packed, join(folder, 'node_modules/hearsay'), 'junction')
    writeFileSync(
      join(folder, 'page.ts'),
      `import { connect } from 'hearsay/client'\nimport { msgpack } from 'hearsay/msgpack'\nimport { offline } from 'hearsay/offline'\nexport const kv = connect('a:1', { codec: msgpack })\nexport const notes = offline(kv, { name: 'ada' })\n`,
    )
    const lib = ['ES2022', 'DOM', 'DOM.Iterable']
    const options = { strict: true, noEmit: true, target: 'ES2022', module: 'esnext', moduleResolution: 'bundler' }
    const compilerOptions = { ...options, lib, types: [], skipLibCheck: false }
    writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions, files: ['page.ts'] }))
    expect(await runInPackage(process.execPath, TSC, '-p', folder)).toMatchObject({ code: 0, stdout: '' })
  })

  it('loads by import and by require, from all entries', async () => {
    const exported = {
      hearsay: [
        'HearsayError',
        'bytes',
        'createNode',
        'formatVersion',
        'json',
        'parseVersion',
        'readHistory',
        'string',
        'timeOfVersion',
        'withSchema',
      ],
      'hearsay/client': [
        'HearsayError',
        'bytes',
        'connect',
        'formatVersion',
        'json',
        'parseVersion',
        'readHistory',
        'string',
        'timeOfVersion',
        'withSchema',
      ],
      'hearsay/offline': ['offline'],
      'hearsay/level': ['HearsayLevel'],
      'hearsay/keyv': ['KeyvHearsay'],
      'hearsay/rate-limit': ['RateLimitStore'],
      'hearsay/session': ['SessionStore'],
      'hearsay/socket.io': ['createAdapter'],
      'hearsay/yjs': ['HearsayProvider'],
      'hearsay/msgpack': ['msgpack'],
      'hearsay/local': ['startCluster'],
      'hearsay/sim': Object.keys(await import('../sim/index.ts')).sort(),
    }
    const names = JSON.stringify(Object.keys(exported))
    // Jest knows neither ES modules nor the condition for Node.js that can require them.
    const ask = `Promise.all(${names}.map((name) => import(name))).then(async (byImport) => {
      const byRequire = ${names}.map((name) => require(name))
      const files = Object.values(require('./package.json').exports).flatMap((entry) => entry.require?.default ?? [])
      const byJest = files.map((file) => require(file))
      const node = await byJest[0].createNode({ listen: '127.0.0.1:0', logLevel: 'error' })
      await node.close()
      console.log(JSON.stringify([...byImport, ...byRequire, ...byJest].map((entry) => Object.keys(entry).sort())))
    })`
    const { stdout } = await runInPackage(process.execPath, '--no-warnings', '-e', ask)
    expect(JSON.parse(stdout)).toEqual([1, 2, 3].flatMap(() => Object.values(exported)))
  })

  it('gives a program that requires Yjs a provider for that copy of Yjs', async () => {
    const ask = `require('hearsay').createNode({ listen: '127.0.0.1:0', logLevel: 'error' }).then(async (node) => {
      const provider = new (require('hearsay/yjs').HearsayProvider)(node, new (require('yjs').Doc)())
      provider.doc.getText().insert(0, 'a')
      console.log(await provider.destroy(), await node.count())
      await node.close()
    })`
    expect(await runInPackage(process.execPath, '--no-warnings', '-e', ask)).toEqual({
      code: 0,
      stdout: 'true 1\n',
      stderr: '',
    })
  })

  it.each(['24.16.0', '26.0.0'])('tells Node.js %s in one sentence that the command needs a newer one', async (old) => {
    const pretend = `data:text/javascript,Object.defineProperty(process.versions, 'node', { value: '${old}' })`
    expect(await runInPackage(process.execPath, '--import', pretend, COMMAND)).toEqual({
      code: 1,
      stdout: '',
      stderr: `hearsay needs Node.js 26.1 or later, but this is Node.js ${old}.\n`,
    })
  })
})
