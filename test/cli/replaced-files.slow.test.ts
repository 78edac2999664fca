/** `hearsay backup` and `hearsay export` keep the files that a slip would destroy, and replace all others. */

import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { describe, expect, it } from 'vitest'
import type { HearsayNode } from '../../src/node/create-node.ts'
import { newFolder } from '../platform/folders.ts'
import { eventually } from '../support/nodes.ts'
import { ends, run, startNode } from './command.ts'
import { startStandaloneNode } from './standalone-node.ts'

const GOOD = 'last night\n'.repeat(1_000)

function goodFile(): string {
  const file = join(newFolder(), 'nightly')
  writeFileSync(file, GOOD)
  return file
}

/** An empty node whose only seed has stopped. */
async function strayNode(): Promise<HearsayNode> {
  const seed = await startNode({ name: 'seed' })
  await seed.close()
  return startNode({ seeds: [seed.url], joinTimeoutMs: 100, startAlone: true })
}

describe.each([
  ['backup', (file: string) => ['backup', file, '--force']],
  ['export', (file: string) => ['export', '--out', file, '--force']],
])('%s', (_, words) => {
  const write = (file: string, { url }: Pick<HearsayNode, 'url'>) => run([...words(file), '--url', url])

  it('keeps a larger file if the node has no keys and has not reached its cluster', async () => {
    const file = goodFile()
    expect(await write(file, await strayNode())).toEqual(ends(4, 'was not replaced, because a has no keys'))
    expect(readFileSync(file, 'utf8')).toBe(GOOD)
  })

  it('keeps it although a program has written to that node', async () => {
    const node = await strayNode()
    await node.put('heartbeat', 1)
    const file = goodFile()
    expect(await write(file, node)).toEqual(ends(4, 'was not replaced, because a began with an empty store'))
    expect(readFileSync(file, 'utf8')).toBe(GOOD)
  })

  it('leaves no partial file to continue, since any key may be missing from it', async () => {
    const node = await strayNode()
    await node.put('heartbeat', 1)
    const file = goodFile()
    await write(file, node)
    expect(existsSync(`${file}.part`)).toBe(false)
  })

  it('keeps a larger file while the node catches up', async () => {
    const { host, url } = await startStandaloneNode()
    const status = { ...host.status(), keys: 1, awaitedMembers: ['n2'] }
    host.status = () => status
    const file = goodFile()
    expect(await write(file, { url })).toEqual(ends(4, 'is still catching up with n2'))
    expect(readFileSync(file, 'utf8')).toBe(GOOD)
  })

  it('only warns if the file of a node that has not reached its cluster is new, or does not shrink', async () => {
    const node = await strayNode()
    const warns = ends(0, 'may be incomplete, because a has not reached its cluster')
    const file = join(newFolder(), 'new')
    expect(await write(file, node)).toEqual(warns)
    await node.put('größe', 1)
    for (const _ of ['larger', 'the same']) expect(await write(file, node)).toEqual(warns)
  })

  it('empties the file of a drained node whose only seed has left the cluster', async () => {
    const seed = await startNode({ name: 'seed' })
    const node = await startNode({ seeds: [seed.url] })
    await seed.leave()
    await eventually(() => node.status().silentSeeds.length === 1)
    expect(await write(goodFile(), node)).toEqual(ends(0, /nightly is now (an )?empty/))
  })

  it('writes no file that a node would take for part of its log', async () => {
    const dataDir = newFolder()
    const node = await startNode({ dataDir })
    const paths = ['00000001.log', '20270103.checkpoint', 'LOCK'].map((name) => join(dataDir, name))
    if (process.platform !== 'win32') {
      const link = join(newFolder(), 'link')
      symlinkSync(join(dataDir, '00000001.log'), link)
      paths.push(link)
    }
    for (const path of paths) expect(await write(path, node)).toEqual(ends(2, 'part of a log'))
    expect(await write(join(dataDir, 'nightly'), node)).toMatchObject({ code: 0 })
  })
})

it.each([
  ['a misspelt prefix', ['order/']],
  ['an empty range', ['--gt', 'z']],
])('export keeps the file if %s matches no key', async (_, words) => {
  const node = await startNode()
  await node.put('orders/1', 1)
  const file = goodFile()
  expect(await run(['export', ...words, '--out', file, '--url', node.url])).toEqual(ends(2, /not replaced.*--force/s))
  expect(readFileSync(file, 'utf8')).toBe(GOOD)
  expect(readdirSync(dirname(file))).toEqual(['nightly'])
})

it('export needs no --force to write a file that is new or empty', async () => {
  const { url } = await startNode()
  const argv = ['export', '--out', join(newFolder(), 'out'), '--url', url]
  for (const _ of ['new', 'empty']) expect(await run(argv)).toEqual(ends(0, 'no key matches'))
})

it('backup warns a script if a node without seeds replaces its file with an empty one', async () => {
  const { url } = await startNode()
  const { stdout } = await run(['backup', goodFile(), '--force', '--json', '--url', url])
  expect(JSON.parse(stdout)).toMatchObject({ keys: 0, warning: expect.stringContaining('is now an empty backup') })
})

it('backup replaces backups that are named like files of a log', async () => {
  const { url } = await startNode()
  const folder = join(newFolder(), 'backups')
  mkdirSync(folder)
  const names = ['00000001.checkpoint', '00000001.log', '20270103.checkpoint']
  for (const name of [...names, ...names])
    expect(await run(['backup', url, join(folder, name), '--force'])).toMatchObject({ code: 0, stderr: '' })
})

it('a node that may be cut off logs a warning for the backup of a program', async () => {
  const node = await strayNode()
  for await (const chunk of node.backup()) expect(chunk.length).toBeGreaterThan(0)
  const texts = node.history().events.map(({ text }) => text)
  expect(texts).toContain('This node has not reached its cluster, so its backup may be incomplete')
})

it('export judges a node by its status once it serves, not by the one during its start', async () => {
  const { host, url } = await startStandaloneNode()
  const serving = host.status()
  const statuses = [{ ...serving, state: 'joining' as const, unmetSeeds: 'n2:7070 (no answer yet)' }]
  host.status = () => statuses.shift() ?? serving
  expect(await run(['export', '--out', goodFile(), '--force', '--url', url])).toEqual(
    ends(0, /^hearsay: no key matches/),
  )
  expect(statuses).toEqual([])
})
