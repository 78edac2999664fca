/** An undo makes nothing worse, and says what it does. The scenario `reverts` covers races and faults. */

import { describe, expect, it } from 'vitest'
import type { Client } from '../../src/client/client.ts'
import { replacement } from '../../src/client/store/elements.ts'
import { bytes } from '../../src/index.ts'
import { eventually, startClient, startNode, startProcesses, startVoter } from '../support/nodes.ts'
import { ends } from './command.ts'
import { at, contents, linesOf, mark, RECORDING } from './history-setup.ts'

const HOUR = { ttl: 3_600_000 }
const secret = 'a7'.repeat(8) + '0123456789abcdef'.repeat(3)

async function withTokens() {
  const node = await startNode({ ...RECORDING, secret })
  const as = async (name: string) => startClient(node.url, { token: await node.token({ name, write: ['shop/'] }) })
  const command = (line: string) => at(node, line, { env: { HEARSAY_SECRET: secret } })
  return { node, as, command }
}

describe('a revert', () => {
  // The key begins as 100. `undo all` omits `--by`.
  it.each([
    ['put ada 1, put bob 2, undo bob, undo ada', 100],
    ['put ada 1, put bob 2, undo all, put bob 3, undo bob', 100],
    ['put ada 1, put bob 100, put bob 3, undo all, undo bob', 100],
    ['put ada 1, put bob 2, undo bob, put bob 3, undo bob', 1],
    ['put ada 1, put bob 2, undo ada', 2],
    ['add cy 5, put ada 1, add cy 5, put bob 2, add cy 5, undo bob, add cy 5, undo ada', 120],
    ['add cy 5, put ada 1, undo ada, add cy 5, put ada 2, add cy 5, undo ada', 115],
    ['put ada 19.99, put bob 5, put bob 1e6, add cy 0, undo bob, undo ada', 100],
    ['put ada 19.99, import bob 5, import bob 1e6, undo bob, undo ada', 100],
    ['put bob 1, put ada 2, import cy 1e18, undo all, undo ada', 100],
  ])('after %s leaves %s, even if each runs twice', async (steps, expected) => {
    const { node, as, command } = await withTokens()
    await node.put('shop/k', 100)
    const since = await mark()
    for (const step of steps.split(', ')) {
      const [verb, name = '', number] = step.split(' ')
      const client = await as(name)
      const by = name === 'all' ? '' : ` --by ${name}`
      if (verb === 'put') await client.put('shop/k', Number(number))
      else if (verb === 'add') await client.counter('shop/k').add(Number(number))
      else if (verb === 'import')
        await client.sub('', bytes).batch(replacement('shop/k', new Map([['', Number(number)]]), {}).flat())
      else for (const _ of [1, 2]) await command(`revert shop/ --since ${since} --yes${by}`)
    }
    expect(await node.get('shop/k')).toBe(expected)
  })

  it.each([
    ['shop/old', 1_500_000, 'cannot keep'],
    ['unrecorded', 10, 'its only copy'],
  ])('keeps a value that was moved from %s', async (source, length, reason) => {
    const node = await startNode({ ...RECORDING, valueBytesMax: 2 ** 21 })
    const value = 'x'.repeat(length)
    await node.put(source, value)
    await node.batch([
      { type: 'put', key: 'shop/new', value },
      { type: 'del', key: source },
    ])
    expect((await at(node, 'revert shop/ --since 1h --yes')).stdout).toContain(reason)
    expect(await node.has('shop/new')).toBe(true)
  })

  it('keeps a lock, but removes a mistaken expiry from an agreed value', async () => {
    const node = await startVoter(RECORDING)
    await node.put('shop/price', 1, { agree: true })
    const since = await mark()
    for (const key of ['shop/lock', 'shop/price']) await node.put(key, 2, { ...HOUR, agree: true })
    await at(node, `revert shop/ --since ${since} --yes`)
    expect(await contents(node)).toEqual({ lock: 2, price: 1 })
  })

  it('keeps a renewed lock, and a value that was moved over another one', async () => {
    const node = await startVoter(RECORDING)
    await node.put('shop/page', 'old')
    await node.put('draft', 'new')
    const since = await mark()
    for (const agree of [true, false]) await node.put('shop/lock', 'ada', { ...HOUR, agree })
    await node.batch([
      { type: 'put', key: 'shop/page', value: 'new' },
      { type: 'del', key: 'draft' },
    ])
    await at(node, `revert shop/ --since ${since} --yes`)
    expect(await contents(node)).toEqual({ lock: 'ada', page: 'new' })
  })

  it('does not leave a counter with an expiry that followed the mistake', async () => {
    const node = await startNode(RECORDING)
    await node.counter('shop/n').add(50)
    await node.put('shop/n', 0)
    await node.touch('shop/n', HOUR)
    expect((await at(node, 'revert shop/ --since 1h --yes')).stdout).toContain('--include-touched')
    await at(node, 'revert shop/ --since 1h --yes --include-touched')
    expect(linesOf(await at(node, 'export'))).toEqual([{ key: 'shop/n', type: 'counter', value: 50 }])
  })

  it('restores a counter after another key was erased', async () => {
    const node = await startNode(RECORDING)
    await node.counter('shop/n').add(50)
    await node.delete('shop/n')
    await node.counter('shop/n').add(5)
    await node.put('shop/zoe', 1)
    await at(node, 'history shop/zoe --erase --yes')
    await at(node, 'revert shop/n --since 1h --yes')
    expect(await node.get('shop/n')).toBe(55)
  })

  it('deletes a Yjs update only together with all later ones', async () => {
    const { node, as, command } = await withTokens()
    for (const name of ['bob', 'ada']) await (await as(name)).put(`shop/text/#${name}.0.1`, 1)
    await command('revert shop/ --since 1h --by bob --yes')
    expect(await node.count('shop/')).toBe(2)
    await command('revert shop/ --since 1h --yes')
    expect(await node.count('shop/')).toBe(0)
  })

  it('restores a counter as a counter, without its mistaken expiry', async () => {
    const node = await startNode(RECORDING)
    await node.counter('shop/n').add(7)
    await node.put('shop/n', 7, HOUR)
    await at(node, 'revert shop/ --since 1h --yes')
    expect(linesOf(await at(node, 'export --codec msgpack'))).toEqual([{ key: 'shop/n', type: 'counter', value: 7 }])
  })

  it('undoes a put that a touch has followed, with the flag that it advises', async () => {
    const node = await startNode(RECORDING)
    await node.put('shop/k', 1)
    await node.touch('shop/k', HOUR)
    const { stdout } = await at(node, 'revert shop/ --since 1h --yes')
    await at(node, `revert shop/ --since 1h --yes ${/--\S+/.exec(stdout)}`)
    expect(await contents(node)).toEqual({})
  })

  it('states its period and its effects before and after', async () => {
    const node = await startNode(RECORDING)
    for (const key of ['shop/a', 'shop/b']) await node.put(key, 1)
    const since = await mark()
    await node.delete('shop/a')
    for (const key of ['shop/b', 'shop/c', 'shop/d']) await node.put(key, 2)
    const { stderr } = await at(node, `revert shop/ --since ${Date.parse(since)}`, { terminal: true, stdin: 'y\n' })
    expect(stderr).toContain(`${since.slice(11, -1)} UTC to `)
    expect(stderr).toContain('(change 1, recreate 1, delete 2, skip 0)?')
    expect(stderr).toContain('1 changed, 1 recreated, 2 deleted, 0 skipped')
    expect(stderr).not.toContain('cannot be undone')
  })

  it('warns before its question if the history has no room for it', async () => {
    const node = await startNode({ ...RECORDING, memoryBytesMax: 32 * 2 ** 20 })
    for (let index = 0; index < 30; index++) await node.put(`shop/${index}`, 'v'.repeat(100_000))
    expect(await at(node, 'revert shop/ --since 1h')).toEqual(ends(2, 'cannot be undone'))
  })

  it('warns that it undoes an earlier revert', async () => {
    const node = await startNode(RECORDING)
    await node.put('shop/k', 1)
    const since = await mark()
    await at(node, 'revert shop/ --since 1h --yes')
    expect(await at(node, `revert shop/ --since ${since}`)).toEqual(ends(2, 'undoes an earlier revert of 1 key'))
  })
})

it.each([
  ['revert shop/ --since 1h --by backend --yes', 'related writers, such as backend/job'],
  ['history shop/ --by backend --erase --yes', 'related writers, such as backend/job'],
  ['revert shop/ --since 1h --by bakend --yes', 'whose writers include backend'],
  ['revert shop/ --since 9999999999 --yes', 'in the future'],
  ['history shop/ --by backend --erase --yes', 'in the other revisions of "shop/k"'],
  ['history shop/ --erase --yes', 'may still be stored in "shop/k"'],
])('%s says: %s', async (line, words) => {
  const { as, command } = await withTokens()
  for (const name of ['backend', 'backend/job']) await (await as(name)).put('shop/k', name)
  expect((await command(line)).stderr).toContain(words)
})

it('an erasure names a folder that stays in the gap of dropped revisions', async () => {
  const node = await startNode({ ...RECORDING, memoryBytesMax: 32 * 2 ** 20 })
  for (let index = 0; index < 50; index++) await node.put(`shop/zoe/${index}`, 'v'.repeat(100_000))
  await eventually(() => Number(node.status().counters.revisionsDropped) > 0)
  expect(await at(node, 'history shop/zoe/ --erase --yes')).toEqual(ends(0, '"shop/zoe/" remains in a gap'))
})

it('import --missing-only completes a map as it advises, and keeps newer fields', async () => {
  const node = await startNode({ memoryBytesMax: 32 * 2 ** 20 })
  const value = Object.fromEntries(Array.from({ length: 400 }, (_, index) => [`f${index}`, 'x'.repeat(30_000)]))
  const stdin = JSON.stringify({ key: 'catalog', type: 'map', value })
  const catalog = node.map('catalog')
  for (let index = 0; index < 26; index++) await node.put(`tmp/${index}`, 'x'.repeat(1_000_000))
  const { stderr } = await at(node, 'import --missing-only', { stdin })
  await node.deletePrefix('tmp/')
  await catalog.set('f0', 'newer')
  expect(await at(node, 'import --missing-only', { stdin })).toEqual(ends(0, '--complete catalog'))
  expect(await catalog.size()).toBeLessThan(400)
  await at(node, `import --missing-only ${/continue with (.*)/.exec(stderr)?.[1]}`, { stdin })
  expect(await catalog.size()).toBe(400)
  expect(await catalog.get('f0')).toBe('newer')
})

it.each([3, -5])('a revert skips a counter that a batch has created with 5 + %i, after a touch', async (by) => {
  const node = await startNode(RECORDING)
  const since = await mark()
  await node.batch([
    { type: 'put', key: 'shop/k', value: 5 },
    { type: 'add', key: 'shop/k', by },
  ])
  await node.touch('shop/k', HOUR)
  expect(await at(node, `revert shop/ --since ${since} --yes --include-touched`)).toMatchObject({ code: 1 })
  expect(await node.get('shop/k')).toBe(5 + by)
})

it('a repeated revert does not correct the rounding error of the first', async () => {
  const node = await startNode(RECORDING)
  await node.put('shop/k', 0.1)
  const since = await mark()
  await node.batch([
    { type: 'put', key: 'shop/k', value: -19.99 },
    { type: 'add', key: 'shop/k', by: 1 },
  ])
  await node.touch('shop/k', { ttl: null })
  await at(node, `revert shop/ --since ${since} --yes`)
  const first = await node.getEntry('shop/k')
  expect(first?.value).toBe(0.1)
  await at(node, `revert shop/ --since ${since} --yes`)
  expect((await node.getEntry('shop/k'))?.version).toEqual(first?.version)
})

describe('after a partition, a revert', () => {
  /** The key is a counter of 500 before `act` runs on both sides. Returns its value after two equal reverts of n1. */
  async function revertedAfter(act: (one: Client, other: Client) => Promise<unknown>, flags = '') {
    const cluster = await startProcesses({ nodes: 2, voters: ['n1'], ...RECORDING })
    const [one, other] = [cluster.connect('n1'), cluster.connect('n2')]
    await one.put('shop/k', 499)
    await one.counter('shop/k').add(1)
    await cluster.converged()
    const since = await mark()
    await cluster.partition(['n1'], ['n2'])
    await act(one, other)
    await cluster.heal()
    await cluster.converged()
    const revert = () => at({ url: cluster.urls[0] ?? '' }, `revert shop/ --since ${since} --by n1 --yes${flags}`)
    await revert()
    const { stdout, stderr } = await revert()
    return { value: await one.get('shop/k'), words: stdout + stderr }
  }

  it.each([500, 0])('of a put of %i restores the concurrent put that has lost against it', async (wrong) => {
    const { value } = await revertedAfter(async (one, other) => {
      await other.put('shop/k', 100)
      await mark()
      await one.put('shop/k', wrong)
    })
    expect(value).toBe(100)
  })

  it('does not add a put again that the reverted delete has not defeated', async () => {
    const { value } = await revertedAfter(async (one, other) => {
      await one.delete('shop/k')
      await mark()
      await other.put('shop/k', 1_000)
      await other.counter('shop/k').add(4)
      await mark()
      await one.delete('shop/k')
    })
    expect(value).toBe(1_004)
  })

  it('with --agree keeps the increments that null hides', async () => {
    const sellAndErase = async (one: Client, other: Client) => {
      await other.counter('shop/k').add(-5)
      await one.put('shop/k', null)
    }
    expect(await revertedAfter(sellAndErase, ' --agree')).toEqual({
      value: null,
      words: expect.stringContaining('hides increments of -5'),
    })
  })
})

it.each(['import', 'import --missing-only'])('%s at two nodes at once does not double a counter', async (line) => {
  const cluster = await startProcesses({ nodes: 2 })
  const stdin = JSON.stringify({ key: 'stock', type: 'counter', value: 50 })
  const stock = cluster.connect('n1').counter('stock')
  await cluster.partition(['n1'], ['n2'])
  for (const url of cluster.urls) {
    await at({ url }, line, { stdin })
    await stock.add(-1)
  }
  await cluster.heal()
  await cluster.converged()
  expect(await stock.get()).toBe(48)
})

it.each([
  ...[0, 5, -4, 0.1, Number.MAX_SAFE_INTEGER].map((value) => ({ key: 'stock', type: 'counter', value })),
  { key: 'stock', type: 'map', value: { milk: 5 }, counted: ['milk'] },
])('import with msgpack preserves the type and total of %j', async (record) => {
  const node = await startNode()
  await node.set('stock').add('former')
  await at(node, 'import --codec msgpack', { stdin: JSON.stringify(record) })
  expect(linesOf(await at(node, 'export --codec msgpack'))).toEqual([record])
})

it('a restored counter replaces only the version that the user has seen', async () => {
  const node = await startNode()
  const store = node.sub('', bytes)
  const total = new Map([['', 50]])
  await node.counter('stock').add(1)
  const ifAbsent = replacement('stock', total, { ifVersion: null }).flat()
  await expect(store.batch(ifAbsent)).rejects.toMatchObject({ code: 'ERR_VERSION_CHANGED' })
  const seen = await node.getEntry('stock')
  await store.batch(replacement('stock', total, { ifVersion: seen?.version ?? null }).flat())
  expect(await node.counter('stock').get()).toBe(50)
})

const importCounter = (node: { url: string }, value: number) =>
  at(node, 'import', { stdin: JSON.stringify({ key: 'shop/k', type: 'counter', value }) })

it.each([
  [{ key: 'shop/k', value: 7 }, [100]],
  [{ key: 'shop/k', value: 19.99 }, [100]],
  [{ key: 'shop/k', value: 19.99 }, [5, 1e6]],
  [{ key: 'shop/k', value: 7 }, [100, 1e18]],
  [{ key: 'shop/k', value: 7 }, [1e18, 5]],
  [{ key: 'shop/k', type: 'counter', value: 7 }, [1e18]],
  [{ key: 'shop/k', type: 'counter', value: 7 }, [9e15, 1.8e16]],
])('a revert that runs twice restores %j exactly after imports of the totals %j', async (record, totals) => {
  const node = await startNode(RECORDING)
  await at(node, 'import', { stdin: JSON.stringify(record) })
  const since = await mark()
  for (const total of totals) await importCounter(node, total)
  for (const _ of [1, 2]) {
    expect(await at(node, `revert shop/ --since ${since} --yes`)).toMatchObject({ code: 0 })
    expect(linesOf(await at(node, 'export shop/'))).toEqual([record])
  }
})

it('a revert keeps the increments that a huge total has replaced', async () => {
  const node = await startNode(RECORDING)
  await node.counter('shop/k').add(7)
  const since = await mark()
  await node.put('shop/k', 100)
  await node.counter('shop/k').add(500)
  await importCounter(node, 1e18)
  await at(node, `revert shop/ --since ${since} --yes`)
  expect(await node.get('shop/k')).toBe(507)
})
