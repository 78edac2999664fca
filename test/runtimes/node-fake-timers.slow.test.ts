/** Nodes and clients keep working if the test of an application has installed fake timers before it imports hearsay. */

import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, it } from 'vitest'
import { spawnProgram } from '../support/programs.ts'
import { applicationFolder, importOf, ROOT } from './programs.ts'

const SCENARIO = `
  const options = { listen: '127.0.0.1:0', logLevel: 'error' }
  const a = await createNode({ ...options, name: 'a', dataDir: 'a', voters: ['a'] })
  const b = await createNode({ ...options, name: 'b', dataDir: 'b', voters: ['a'], seeds: [a.url] })
  const kv = connect(b.url)
  await Promise.all([1, 2, 3, 4].map((count) => kv.put('count', count)))
  await kv.update('agreed', () => 1)
  await kv.close()
  await connect(a.url).close()
  await b.close()
  await a.close()
  // A node that misses a member starts only after a timeout.
  await (await createNode({ ...options, name: 'a', dataDir: 'a', voters: ['a'] })).close()
  console.log('done')`
const IMPORTS = `
  const { createNode } = ${importOf('hearsay')}
  const { connect } = ${importOf('client')}`

async function outputOf(source: string): Promise<string> {
  const options = { cwd: applicationFolder(source), mergesOutput: true }
  const program = spawnProgram(process.execPath, ['--no-warnings', 'app.mjs'], options)
  await program.ended
  return program.stdout.text
}

it('with the mock timers of node:test', async () => {
  const fakes = "import { mock } from 'node:test'\nmock.timers.enable({ now: Date.now() })"
  expect(await outputOf(fakes + IMPORTS + SCENARIO)).toBe('done\n')
})

it('with a frozen `performance.now`, as under Sinon', async () => {
  const fakes = `
    performance.now = function fakePerformanceNow() { return 0 }
    globalThis.performance = { now: performance.now }`
  expect(await outputOf(fakes + IMPORTS + SCENARIO)).toBe('done\n')
})

/** Jest gives the modules of a test, and their packages, their own `process` and globals. Node.js keeps the real ones. */
function likeJest(wsFile: string): string {
  return `
    import { readFileSync } from 'node:fs'
    import { createRequire } from 'node:module'
    const frozen = () => Object.assign(() => {}, { clock: {} })
    const fakeProcess = Object.create(process, { nextTick: { value: frozen() } })
    const modules = new Map()
    function load(path) {
      if (modules.has(path)) return modules.get(path).exports
      const module = { exports: {} }
      modules.set(path, module)
      const real = createRequire(path)
      const require = (id) => {
        if (id === 'ws') return load(${JSON.stringify(join(ROOT, 'node_modules/ws', wsFile))})
        const isOwn = id.endsWith('.cjs') || (id.startsWith('.') && path.endsWith('.js'))
        return isOwn ? load(real.resolve(id)) : real(id)
      }
      const fakes = { process: fakeProcess, queueMicrotask: frozen(), setImmediate: frozen() }
      const scope = { module, exports: module.exports, require, __filename: path, ...fakes }
      // In a block, a module can declare the name of a global again.
      new Function(...Object.keys(scope), '"use strict"; {' + readFileSync(path, 'utf8') + '\\n}')(...Object.values(scope))
      return module.exports
    }
    const { createNode } = load(${JSON.stringify(join(ROOT, 'dist/src/commonjs/hearsay.cjs'))})
    const { connect } = load(${JSON.stringify(join(ROOT, 'dist/src/commonjs/client.cjs'))})`
}

it.each([
  ['Jest', 'index.js'],
  ["Jest's jsdom, which selects the stub of ws for browsers", 'browser.js'],
])('with a frozen `process.nextTick`, as under %s', async (_, wsFile) => {
  expect(await outputOf(likeJest(wsFile) + SCENARIO)).toBe('done\n')
})

it('with a frozen `process.nextTick`, a declined dial ends and leaves no timer', async () => {
  const declined = `
    const node = await createNode({ listen: '127.0.0.1:0', logLevel: 'error' })
    const kv = connect(node.url + '/nowhere', { failFast: true })
    console.log(await kv.get('a').catch(({ code, message }) => code + ' ' + message.includes('404')))
    await kv.close()
    await node.close()
    console.log(process.getActiveResourcesInfo().includes('Timeout'))`
  expect(await outputOf(likeJest('index.js') + declined)).toBe('ERR_UNREACHABLE true\nfalse\n')
})

it.each([
  ['a fake', 'globalThis.setImmediate = Object.assign(() => {}, { clock: {} })'],
  ['no', 'delete globalThis.setImmediate'],
])('simulate runs with %s global `setImmediate`, as under Jest and its jsdom', async (_, fakes) => {
  const simulation = `
    const { simulate } = await import(${JSON.stringify(pathToFileURL(join(ROOT, 'dist/sim/index.js')))})
    const workload = (cluster) => cluster.connect().put('a', 1)
    console.log((await simulate({ nodes: 1, seconds: 0, workload })).ok)`
  expect(await outputOf(fakes + simulation)).toBe('true\n')
})
