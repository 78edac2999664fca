/** The package builds at each kind of install, runs no script for its users, and its lockfile names no host. */

import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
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
    expect(out).toBe('true HearsayError bytes connect json offline string withSchema\n')
  })

  it('refuses the versions of Node.js that package.json excludes, and neither Bun nor Deno', async () => {
    const { refusalOf } = await import(pathToFileURL(join(ROOT, 'scripts/node-version/check.js')).href)
    expect(JSON.parse(read('package.json')).engines.node).toBe('>=26')
    const old = ['8.17.0', '18.20.8', '20.19.0', '22.12.0', '25.9.0']
    const all = [...old, '26.0.0', '100.0.0', '']
    expect(all.filter((node) => refusalOf({ node }))).toEqual(old)
    expect(refusalOf({ node: '22.6.0', bun: '1' })).toBeUndefined()
    expect(refusalOf({ node: '20.11.1', deno: '2' })).toBeUndefined()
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
