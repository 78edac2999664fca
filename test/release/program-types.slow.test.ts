/**
 * A program that uses the names of the latest release compiles against the built package, in a strict project with
 * conservative libraries. `surface.slow.test.ts` checks the names of the other entry points.
 */

import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { folderOf, LATEST_RELEASE } from '../../scripts/proof/release.ts'
import { Subprocess } from '../../scripts/support/subprocess.ts'
import { scratchFolder } from '../support/cleanup.ts'
import { ROOT } from '../support/doc-page.ts'

const PROGRAM = `
  import { type BatchOperation, connect, type HearsayClient, type HearsayMirror } from 'hearsay/client'
  import { offline } from 'hearsay/offline'

  const declared: HearsayClient<number> = connect('ws://n1:7070')
  const stock: HearsayMirror<number> = declared.mirror('stock/')
  declared.onStatus(({ status }) => console.log(status, stock.snapshot().size))

  await using kv = connect<number>('ws://n1:7070')
  kv.onStatus(({ status }) => console.log(status))
  using prices = await kv.mirror('prices/').ready
  console.log(prices.snapshot().get('prices/milk')?.toFixed(), offline(kv, { name: 'ada' }).snapshot())

  await using scan = kv.scan('prices/')
  const operations: BatchOperation<number>[] = []
  for await (const { key, value } of scan) operations.push({ type: 'put', key, value: value + 1 })
  await kv.batch([...operations, { type: 'add', key: 'changes', by: 1 }])
  await kv.set('online').add('ada', 'bob', { ack: 2 })
`

function importsOf(entry: string): string {
  const surface = JSON.parse(readFileSync(join(ROOT, folderOf(LATEST_RELEASE.commit), 'surface.json'), 'utf8'))
  const names = Object.entries(surface.exports[entry]).map(([name, kind]) => (kind === 'type' ? `type ${name}` : name))
  return `export { ${names.join()} } from '${entry}'`
}

it.each([
  { project: 'a page', entries: ['hearsay/client', 'hearsay/offline'], lib: ['es2022', 'dom'], types: [] },
  { project: 'a server', entries: ['hearsay', 'hearsay/local', 'hearsay/sim'], lib: ['es2022'], types: ['node'] },
])('compiles in the project of $project', async ({ entries, lib, types }) => {
  const folder = scratchFolder()
  mkdirSync(join(folder, 'node_modules'))
  symlinkSync(ROOT, join(folder, 'node_modules/hearsay'), 'junction')
  const typeRoots = [join(ROOT, 'node_modules/@types')]
  const compilerOptions = { strict: true, noEmit: true, module: 'nodenext', target: 'es2022', lib, types, typeRoots }
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions }))
  writeFileSync(join(folder, 'main.mts'), PROGRAM)
  for (const [at, entry] of entries.entries()) writeFileSync(join(folder, `names-${at}.mts`), importsOf(entry))
  const compiler = new Subprocess(process.execPath, [join(ROOT, 'node_modules/typescript/bin/tsc'), '-p', folder])
  const { code } = await compiler.ended
  expect({ errors: compiler.stdout.text, code }).toEqual({ errors: '', code: 0 })
})
