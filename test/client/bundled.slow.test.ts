/** The built client works inside the bundle of an application, far from any node_modules. */

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build } from 'rolldown'
import { expect, it } from 'vitest'
import { scratchFolder } from '../support/cleanup.ts'
import { ROOT } from '../support/doc-page.ts'
import { startNode } from '../support/nodes.ts'
import { spawnProgram } from '../support/programs.ts'

it.each([
  ['library/client.js', 'esm', 'bundle.mjs'],
  ['commonjs/client.cjs', 'cjs', 'bundle.cjs'],
] as const)('writes from a minified bundle of %s', async (entry, format, name) => {
  const node = await startNode()
  const file = join(scratchFolder(), name)
  // Like esbuild, this gives an ES module no `require`.
  const output = { file, format, minify: true, polyfillRequire: false }
  await build({ input: join(ROOT, 'dist/src', entry), platform: 'node', output })
  expect(readFileSync(file, 'utf8').match(/bufferutil|utf-8-validate|createRequire/)?.[0]).toBeUndefined()
  const program = `import { connect } from '${pathToFileURL(file)}'
    const kv = connect('${node.url}')
    await kv.put('note', 'x'.repeat(500))
    await kv.close()`
  const { ended, stderr } = spawnProgram(process.execPath, ['--input-type=module', '-e', program])
  await ended
  expect(stderr.text).toBe('')
  expect(await node.get('note')).toHaveLength(500)
})

it.each([
  ['library', ['client.js']],
  ['commonjs', ['client.cjs']],
  ['program', []],
])(
  'in %s, only the client has a copy of ws, with its version and licence, and nothing has one of yargs',
  (name, expected) => {
    const folder = join(ROOT, 'dist/src', name)
    const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('js'))
    const notice = /\/\*! (ws [\d.]+\nCopyright|yargs)/
    expect(files.filter((file) => notice.test(readFileSync(join(folder, file), 'utf8')))).toEqual(expected)
  },
)

it.each([
  ['library/client.js', 'library/hearsay.js'],
  ['commonjs/client.cjs', 'commonjs/hearsay.cjs'],
])('%s masks, and %s unmasks, with the functions of `node:http` if it has them', async (client, hearsay) => {
  const program = `
    const used = new Set()
    const mask = (source, key, output, offset, length) => {
      for (let at = 0; at < length; at++) output[offset + at] = source[at] ^ key[at & 3]
    }
    http.websocketMask = (...args) => (used.add('mask'), mask(...args))
    http.websocketUnmask = (bytes, key) => (used.add('unmask'), mask(bytes, key, bytes, 0, bytes.length))
    const { connect } = require(${JSON.stringify(join(ROOT, 'dist/src', client))})
    const { createNode } = require(${JSON.stringify(join(ROOT, 'dist/src', hearsay))})
    createNode({ listen: '127.0.0.1:0', logLevel: 'error' }).then(async (node) => {
      const kv = connect(node.url)
      await kv.put('note', 'x'.repeat(500))
      console.log((await node.get('note')).length, ...used)
      await kv.close()
      await node.close()
    })`
  const { ended, stdout } = spawnProgram(process.execPath, ['-e', program])
  await ended
  expect(stdout.text).toBe('500 mask unmask\n')
})
