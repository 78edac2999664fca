/** A map, set or ranking with more than 1 MiB of JSON is read whole, or reported. It never reads as `null`. */

import { describe, expect, it } from 'vitest'
import type { Store } from '../../../src/client/store/store.ts'
import type { HearsayNode } from '../../../src/node/create-node.ts'
import { askOf } from '../../http/http-routes-setup.ts'
import { atEnd } from '../../support/cleanup.ts'
import { startClient, startNode } from '../../support/nodes.ts'

const NAMES = Array.from({ length: 1_200 }, (_, at) => String(at).padStart(900, '0'))
const TOO_LARGE = { code: 'ERR_VALUE_TOO_LARGE' }

/** The set `k/b` lies between two plain values, of which one is a real `null`. */
async function withLargeSet(): Promise<HearsayNode> {
  const node = await startNode()
  await node.put('k/a', null)
  await node.set('k/b').add(...NAMES)
  await node.put('k/c', 1)
  return node
}

describe.each<[string, (node: HearsayNode) => Store]>([
  ['an embedded node', (node) => node],
  ['a client', (node) => startClient(node.url)],
])('%s', (_, storeOf) => {
  const open = async (): Promise<Store> => storeOf(await withLargeSet())

  it('gets a large set', async () => {
    expect(await (await open()).get('k/b')).toEqual(NAMES)
  })

  it('gets the entry of a large map', async () => {
    const store = await open()
    await Promise.all(NAMES.map((name, at) => store.map('map').set(name, { at })))
    expect((await store.getEntry('map'))?.value).toEqual(Object.fromEntries(NAMES.map((name, at) => [name, { at }])))
  })

  it('gets a large ranking in the order of its scores', async () => {
    const store = await open()
    await Promise.all(NAMES.map((name, at) => store.ranking('board').set(name, 1 - at)))
    expect(await store.get('board')).toEqual(NAMES.map((name, at) => [name, 1 - at]).reverse())
  })

  it.each<[string, (store: Store) => Promise<unknown>]>([
    ['getMany', (store) => store.getMany(['k/a', 'k/b'])],
    ['scan', (store) => store.scan('k/').toArray()],
    ['update', (store) => store.update('k/b', (members) => members ?? [])],
  ])('fails in %s', async (_, read) => {
    await expect(read(await open())).rejects.toMatchObject(TOO_LARGE)
  })

  it('scans the other values if it may skip one', async () => {
    const scan = (await open()).scan({ prefix: 'k/', onError: () => {} })
    expect((await scan.toArray()).map(({ value }) => value)).toEqual([null, 1])
  })

  it('lists its key', async () => {
    expect(await (await open()).keys('k/').toArray()).toEqual(['k/a', 'k/b', 'k/c'])
  })

  it('reports the key to a mirror, which has the others', async () => {
    const reported: string[] = []
    const mirror = (await open()).mirror({ prefix: 'k/', onError: ({ code }, key) => reported.push(`${key} ${code}`) })
    expect([...(await mirror.ready).keys()]).toEqual(['k/a', 'k/c'])
    expect(reported).toEqual(['k/b ERR_VALUE_TOO_LARGE'])
  })

  it('reports a change to a watch', async () => {
    const store = await open()
    const { promise, resolve } = Promise.withResolvers()
    const watch = store.watch({ prefix: 'k/', changesOnly: true, onError: resolve })
    await watch.next()
    const next = watch.next()
    await store.set('k/b').add('one more')
    expect(await Promise.race([promise, next])).toMatchObject(TOO_LARGE)
    await watch.return()
  })
})

it('getSync reads it whole', async () => {
  expect((await withLargeSet()).getSync('k/b')).toEqual(NAMES)
})

it('a scan fails at it, even if it has been deleted since the snapshot', async () => {
  const node = await withLargeSet()
  await node.batch(Array.from({ length: 300 }, (_, at) => ({ type: 'put', key: `a${at}`, value: at })))
  const scan = node.scan()
  await scan.next()
  await node.delete('k/b')
  await expect(scan.toArray()).rejects.toMatchObject(TOO_LARGE)
})

describe('HTTP', () => {
  it('refuses to get it', async () => {
    expect((await askOf(await withLargeSet())('kv/k/b')).status).toBe(413)
  })

  it('deletes it', async () => {
    expect((await askOf(await withLargeSet())('kv/k/b', { method: 'DELETE' })).status).toBe(204)
  })

  it('aborts a list at it', async () => {
    const answer = await askOf(await withLargeSet())('kv/?prefix=k/')
    await expect(answer.text()).rejects.toThrow()
  })

  it('reports its key to a watch, and continues', async () => {
    const controller = new AbortController()
    atEnd(() => controller.abort())
    const { body } = await askOf(await withLargeSet())('watch?prefix=k/', { signal: controller.signal })
    let text = ''
    for await (const part of body ?? []) {
      text += Buffer.from(part).toString()
      if (text.includes('event: ready')) break
    }
    expect(text).toMatch(/event: put\n[\s\S]*event: error\n.*ERR_VALUE_TOO_LARGE.*"key":"k\/b"[\s\S]*event: put\n/)
  })
})
