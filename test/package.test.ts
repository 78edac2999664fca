/** The package builds at each kind of install, runs no script for its users, and its lockfile names no host. */

import { expect, it } from 'vitest'
import { ROOT, read, runIn } from './package-setup.ts'
import { describeTogether } from './support/cleanup.ts'

describeTogether('the package', () => {
  it('is compiled by each way of installing it', () => {
    const { scripts } = JSON.parse(read('package.json')) as { scripts: Record<string, string> }
    // npm runs the first for `npm ci` and for a git URL, and the second for `npm pack`.
    expect(scripts).toMatchObject({ postprepare: 'npm run build:product', prepack: 'npm run build:product' })
  })

  it('has none of the scripts that npm warns about when it installs the packed file', () => {
    const { scripts } = JSON.parse(read('package.json')) as { scripts: Record<string, string> }
    expect(['preinstall', 'install', 'postinstall', 'prepare'].filter((name) => name in scripts)).toEqual([])
  })

  it('has one module for pages without a bundler, and a codec that imports only that module', async () => {
    const importsOf = (name: string): unknown =>
      read(`dist/browser/${name}.js`).match(/(?<=\b(from|import) ?\(?["`])\.[^"`]+/g)
    expect(importsOf('hearsay')).toBe(null)
    expect(importsOf('msgpack')).toEqual(['./hearsay.js'])
    const ask = `const all = await import(process.argv[1])
      const { msgpack } = await import('./dist/browser/msgpack.js')
      try { msgpack.encode(() => {}) } catch (error) { console.log(error instanceof all.HearsayError, ...Object.keys(all)) }`
    const { stdout: out } = await runIn(ROOT, process.execPath, '--input-type=module', '-e', ask, 'hearsay/browser')
    expect(out).toBe(
      'true HearsayError bytes connect formatVersion json offline parseVersion readHistory string timeOfVersion withSchema\n',
    )
  })

  it.each([
    [{ node: '8.17.0' }, 1],
    [{ node: '25.9.0' }, 1],
    [{ node: '26.0.0' }, 1],
    [{ node: '26.1.0' }, 0],
    [{ node: '100.0.0' }, 0],
    [{ node: '22.6.0', bun: '1' }, 0],
    [{ node: '20.11.1', deno: '2' }, 0],
  ])('ends the check of the runtime %o with %i, as package.json demands', async (versions, code) => {
    expect(JSON.parse(read('package.json')).engines.node).toBe('>=26.1')
    const pretend = `data:text/javascript,Object.defineProperty(process, 'versions', { value: ${JSON.stringify(versions)} })`
    const check = await runIn(ROOT, process.execPath, '--import', pretend, 'scripts/node-version/check.js')
    expect(check.code).toBe(code)
  })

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
