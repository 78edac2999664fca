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

it.each(['library', 'commonjs/chunks'])('states the version and the licence of the copy of ws in %s', (name) => {
  const folder = join(ROOT, 'dist/src', name)
  const files = readdirSync(folder).filter((file) => file.endsWith('js'))
  const notices = files.filter((file) => /\/\*! ws [\d.]+\nCopyright/.test(readFileSync(join(folder, file), 'utf8')))
  expect(notices).toHaveLength(1)
})
