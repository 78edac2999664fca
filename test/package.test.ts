/** The packed package has the right files, its entries resolve in all module systems, and the lockfile names no host. */

import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { publint } from 'publint'
import { expect, it } from 'vitest'
import { describeTogether, scratchFolder } from './support/cleanup.ts'
import { RUNS_SLOW_TESTS } from './support/depth.ts'
import { spawnProgram } from './support/programs.ts'

const ROOT = join(import.meta.dirname, '..')
const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8')

async function runInRoot(
  program: string,
  ...words: string[]
): Promise<{ code: unknown; stdout: string; stderr: string }> {
  const { ended, stdout, stderr } = spawnProgram(program, words, { cwd: ROOT })
  return { code: (await ended).code, stdout: stdout.text, stderr: stderr.text }
}

describeTogether('the package', () => {
  it.runIf(RUNS_SLOW_TESTS)('holds the built code and its documents, and nothing else', async () => {
    // On Windows npm is a batch file, which only a shell runs.
    const pack = spawnProgram('npm pack --dry-run --json --ignore-scripts', [], { cwd: ROOT, shell: true })
    await pack.ended
    const [{ files = [] } = {}] = JSON.parse(pack.stdout.text) as { files?: { path: string }[] }[]
    const paths = files.map(({ path }) => path)
    expect(paths).toContain('dist/src/index.js')
    expect(paths).toContain('dist/src/client/index.browser.js')
    expect(paths).toContain('dist/browser/hearsay.js')
    expect(paths).toContain('dist/src/program/main.js')
    // Programs start the command by its path, too.
    expect(paths).toContain('dist/src/cli/main.js')
    expect(paths).toContain('src/wire/PROTOCOL.md')
    expect(paths).toContain('dist/sim/index.js')
    expect(paths).toContain('sim/README.md')
    expect(paths).toContain('docs/guarantees.md')
    expect(paths).toContain('docs/monitoring/alerts.yml')
    // To copy from.
    const toCopy =
      /^(sim\/scenarios\/[a-z-]+\.ts|scripts\/examples\/[a-z-]+\.(ts|js|html)|scripts\/frameworks\/apps\/.*\.(ts|c?js|json|html|vue))$/
    expect(paths).toEqual(
      expect.arrayContaining([
        'sim/scenarios/partitions.ts',
        'scripts/examples/partition-test.ts',
        'scripts/examples/presence.html',
      ]),
    )
    const allowed =
      /^(dist\/(src|sim|browser)\/.*\.(js|d\.ts)|dist\/src\/(commonjs\/.*\.c(js|ts)|dashboard\/(page\.(html|json)|text\.html)|commit\.json)|(src|sim|docs)\/.*\.md|docs\/pictures\/[a-z-]+\.(png|svg|json)|docs\/monitoring\/[a-z]+\.(yml|json)|(README|CHANGELOG)\.md|LICENSE|package\.json)$/
    const others = paths.filter((path) => !allowed.test(path) && !toCopy.test(path))
    expect([...others, ...paths.filter((path) => path.includes('/mutants/'))]).toEqual([])
  })

  it('is compiled by each way of installing it', () => {
    const { scripts } = JSON.parse(read('package.json')) as { scripts: Record<string, string> }
    // npm runs `prepare` for `npm ci`, `npm pack` and a git URL, but `prepack` only for `npm pack`.
    expect(scripts.prepare).toBe('npm run build')
    expect(scripts.build).toBe('tsc -b && node dist/scripts/build-program.js')
  })

  it.runIf(RUNS_SLOW_TESTS)('has entries that publint finds no fault with', async () => {
    const { messages } = await publint({ pkgDir: ROOT, strict: true, pack: false })
    expect(messages).toEqual([])
  })

  it.runIf(RUNS_SLOW_TESTS)('has types that compile in a browser project, which has no types of Node.js', async () => {
    const folder = scratchFolder()
    mkdirSync(join(folder, 'node_modules'))
    symlinkSync(ROOT, join(folder, 'node_modules/hearsay'), 'junction')
    writeFileSync(
      join(folder, 'page.ts'),
      `import { connect } from 'hearsay/client'\nimport { msgpack } from 'hearsay/msgpack'\nimport { offline } from 'hearsay/offline'\nexport const kv = connect('a:1', { codec: msgpack })\nexport const notes = offline(kv, { name: 'ada' })\n`,
    )
    const lib = ['ES2022', 'DOM', 'DOM.Iterable']
    const options = { strict: true, noEmit: true, target: 'ES2022', module: 'esnext', moduleResolution: 'bundler' }
    const compilerOptions = { ...options, lib, types: [], skipLibCheck: false }
    writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions, files: ['page.ts'] }))
    const tsc = join(ROOT, 'node_modules/typescript/bin/tsc')
    expect(await runInRoot(process.execPath, tsc, '-p', folder)).toMatchObject({ code: 0, stdout: '' })
  })

  it('loads by import and by require, from all entries', async () => {
    const exported = {
      hearsay: ['HearsayError', 'bytes', 'createNode', 'json', 'string'],
      'hearsay/client': ['HearsayError', 'bytes', 'connect', 'json', 'string'],
      'hearsay/offline': ['offline'],
      'hearsay/level': ['HearsayLevel'],
      'hearsay/keyv': ['KeyvHearsay'],
      'hearsay/rate-limit': ['RateLimitStore'],
      'hearsay/session': ['SessionStore'],
      'hearsay/socket.io': ['createAdapter'],
      'hearsay/yjs': ['HearsayProvider'],
      'hearsay/msgpack': ['msgpack'],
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
    const { stdout } = await runInRoot(process.execPath, '--no-warnings', '-e', ask)
    expect(JSON.parse(stdout)).toEqual([1, 2, 3].flatMap(() => Object.values(exported)))
  })

  it.runIf(RUNS_SLOW_TESTS)('gives a program that requires Yjs a provider for that copy of Yjs', async () => {
    const ask = `require('hearsay').createNode({ listen: '127.0.0.1:0', logLevel: 'error' }).then(async (node) => {
      const provider = new (require('hearsay/yjs').HearsayProvider)(node, new (require('yjs').Doc)())
      provider.doc.getText().insert(0, 'a')
      console.log(await provider.destroy(), await node.count())
      await node.close()
    })`
    expect(await runInRoot(process.execPath, '--no-warnings', '-e', ask)).toEqual({
      code: 0,
      stdout: 'true 1\n',
      stderr: '',
    })
  })

  it('has one module for pages without a bundler, and a codec that imports only that module', async () => {
    const importsOf = (name: string): unknown =>
      read(`dist/browser/${name}.js`).match(/(?<=\b(from|import) ?\(?["`])\.[^"`]+/g)
    expect(importsOf('hearsay')).toBe(null)
    expect(importsOf('msgpack')).toEqual(['./hearsay.js'])
    const ask = `const all = await import(process.argv[1])
      const { msgpack } = await import('./dist/browser/msgpack.js')
      try { msgpack.encode(() => {}) } catch (error) { console.log(error instanceof all.HearsayError, ...Object.keys(all)) }`
    const { stdout: out } = await runInRoot(process.execPath, '--input-type=module', '-e', ask, 'hearsay/browser')
    expect(out).toBe('true HearsayError bytes connect json offline string\n')
  })

  it('refuses the versions of Node.js that package.json excludes, and neither Bun nor Deno', async () => {
    const { refusalOf } = await import(pathToFileURL(join(ROOT, 'scripts/node-version/check.js')).href)
    expect(JSON.parse(read('package.json')).engines.node).toBe('^20.19.0 || >=22.12.0')
    const old = ['8.17.0', '18.20.8', '20.18.3', '21.7.3', '22.11.0']
    const all = [...old, '20.19.0', '22.12.0', '23.0.0', '100.0.0', '']
    expect(all.filter((node) => refusalOf({ node }))).toEqual(old)
    expect(refusalOf({ node: '22.6.0', bun: '1' })).toBeUndefined()
    expect(refusalOf({ node: '20.11.1', deno: '2' })).toBeUndefined()
  })

  it.runIf(RUNS_SLOW_TESTS)(
    'tells an old Node.js in one sentence: by the command, in the clone, by import and by require',
    async () => {
      const sentence = 'hearsay needs Node.js 20.19 or a later 20, or 22.12 or later, but this is Node.js 18.1.0.\n'
      const age = `Object.defineProperty(process.versions, 'node', { value: '18.1.0' })`
      const run = (...words: string[]) =>
        runInRoot(process.execPath, '--import', `data:text/javascript,${age}`, ...words)
      for (const file of ['dist/src/program/main.js', 'scripts/node-version/clone.js'])
        expect(await run(file)).toEqual({ code: 1, stdout: '', stderr: sentence })
      const load = `for (const name of ['hearsay', 'client', 'offline']) {
      const tell = (error) => console.log(error.message)
      import('./dist/src/library/' + name + '.js').catch(tell)
      try { require('./dist/src/commonjs/' + name + '.cjs') } catch (error) { tell(error) }
    }`
      expect((await run('-e', load)).stdout).toBe(sentence.repeat(6))
      // An old Node.js would refuse this import before the check runs.
      expect(read('dist/src/library/hearsay.js')).not.toMatch(/import \{.*crc32.*\} from "node:zlib"/)
    },
  )

  it('brings no package that runs a script at its installation', () => {
    const lock = JSON.parse(read('package-lock.json')) as { packages: Record<string, Record<string, unknown>> }
    const scripted = Object.entries(lock.packages).filter(([, { dev, hasInstallScript }]) => hasInstallScript && !dev)
    expect(scripted).toEqual([])
    expect(read('dist/src/client/store/msgpackr.js')).not.toMatch(/^(import|export) .* from /m)
  })

  it('has a lockfile without addresses, and with the builds of all platforms', () => {
    const lock = JSON.parse(read('package-lock.json')) as { packages: Record<string, Record<string, unknown>> }
    expect(Object.values(lock.packages).filter((entry) => 'resolved' in entry)).toEqual([])
    const names = Object.keys(lock.packages)
    const missing = Object.values(lock.packages).flatMap(({ optionalDependencies = {} }) =>
      Object.keys(optionalDependencies as object).filter((name) => !names.includes(`node_modules/${name}`)),
    )
    expect(missing).toEqual([])
  })
})
