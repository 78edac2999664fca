/** A node under the permission model of Node.js, with the flags that docs/compatibility.md lists. */

import { realpathSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { spawnProgram } from '../support/programs.ts'
import { IS_WINDOWS } from '../support/system.ts'
import { applicationFolder, importOf, ROOT } from './programs.ts'

function outputWith(dataDir: string | undefined): Promise<string> {
  return outputOf(`
      const { createNode } = ${importOf('hearsay')}
      const { connect } = ${importOf('client')}
      const node = await createNode({ listen: '127.0.0.1:0', logLevel: 'error', ...${JSON.stringify({ dataDir })} })
      const kv = connect(node.url)
      await kv.put('greeting', 'hello')
      console.log(await node.get('greeting'))
      await kv.close()
      await node.close()`)
}

async function outputOf(source: string): Promise<string> {
  const folder = realpathSync(applicationFolder(source))
  const flags = [
    '--permission',
    '--allow-net',
    ...[ROOT, realpathSync(join(ROOT, 'node_modules')), folder].map((path) => `--allow-fs-read=${join(path, '*')}`),
    `--allow-fs-write=${join(folder, '*')}`,
  ]
  const program = spawnProgram(process.execPath, ['--no-warnings', ...flags, 'app.mjs'], {
    cwd: folder,
    mergesOutput: true,
  })
  await program.ended
  return program.stdout.text
}

it('a node without a data folder serves a client', async () => {
  expect(await outputWith(undefined)).toBe('hello\n')
})

it('a data folder is refused at the start, because Node.js disables fsync', async () => {
  // Windows syncs no folders, so there the first sync of a file fails instead.
  const refusal = IS_WINDOWS ? /ERR_DISK_FAILED/ : /The data folder .* cannot be used: fsync API is disabled/
  expect(await outputWith('data')).toMatch(refusal)
})
