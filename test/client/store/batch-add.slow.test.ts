/** Increments in a batch, on embedded nodes and clients. */

import { describe, expect, it } from 'vitest'
import { type BatchAdd, type Store, string } from '../../../src/client/index.ts'
import { msgpack } from '../../../src/client/store/msgpack-codec.ts'
import { startClient, startCluster, startNode } from '../../support/nodes.ts'

const SALE = { type: 'put', key: 'sale', value: 1 } as const
const TAKE: BatchAdd = { type: 'add', key: 'stock', by: -1 }
const HOUR_MS = 3_600_000

describe.each(['embedded', 'client'])('an add in a batch, %s', (kind) => {
  const storeOf = (node: Store & { readonly url: string }): Store => (kind === 'client' ? startClient(node.url) : node)
  const open = async (): Promise<Store> => storeOf(await startNode())

  it('counts each of several concurrent batches and increments', async () => {
    const kv = await open()
    await Promise.all([kv.batch([TAKE]), kv.batch([TAKE]), kv.batch([TAKE, SALE, TAKE]), kv.counter('stock').add(10)])
    expect(await kv.getMany(['sale', 'stock'])).toEqual([1, 6])
  })

  it('uses the prefix of a sub-store, but not its codec', async () => {
    const kv = await open()
    await kv.sub('shop/', string).batch([{ ...SALE, value: 'tea' }, TAKE])
    expect(await kv.counter('shop/stock').get()).toBe(-1)
  })

  it('applies a ttl only when it creates the counter', async () => {
    const kv = await open()
    await kv.batch([SALE, { ...TAKE, ttl: HOUR_MS }])
    const { expiresAt = 0 } = (await kv.getEntry('stock')) ?? {}
    await kv.batch([SALE, { ...TAKE, ttl: 2 * HOUR_MS }])
    expect(await kv.getEntry('stock')).toMatchObject({ value: -2, expiresAt })
  })

  it.each([
    { by: undefined },
    { by: undefined, value: 1 },
    { value: 5 },
    { by: '1' },
    { by: 1n },
    { by: 0.5 },
    { by: Number.NaN },
    { by: 2 ** 53 },
    { ttl: 0 },
    { field: 'tea' },
    { min: 0 },
  ])('refuses the whole batch for %o', async (slip) => {
    const kv = await open()
    const refusal = { code: 'ERR_INVALID_ARGUMENT', message: expect.stringContaining(`${Object.keys(slip)[0]}`) }
    await expect(kv.batch([SALE, { ...TAKE, ...slip } as BatchAdd])).rejects.toMatchObject(refusal)
    expect(await kv.count()).toBe(0)
  })

  it.each<[string, (kv: Store) => Promise<unknown>]>([
    ['not a number', (kv) => kv.put('stock', 'plenty')],
    ['holds a map', (kv) => kv.map('stock').add('tea', 1)],
    ['too large', (kv) => kv.counter('stock').add(Number.MIN_SAFE_INTEGER + 1)],
  ])('refuses the whole batch with "%s"', async (reason, prepare) => {
    const kv = await open()
    await prepare(kv)
    const before = await kv.scan().toArray()
    await expect(kv.batch([SALE, TAKE, TAKE])).rejects.toThrow(reason)
    expect(await kv.scan().toArray()).toEqual(before)
  })

  it('keeps the ifVersion of the whole batch when it comes first', async () => {
    const kv = await open()
    await kv.put('sale', 'original')
    await expect(kv.batch([TAKE, SALE], { ifVersion: null } as object)).rejects.toMatchObject({
      code: 'ERR_VERSION_CHANGED',
    })
    expect(await kv.getMany(['sale', 'stock'])).toEqual(['original', undefined])
  })

  it('never mistakes a number of msgpack for a digit', async () => {
    const kv = (await open()).sub('', msgpack)
    for (let stock = 0; stock < 128; stock++) {
      await kv.put('stock', stock)
      await expect(kv.batch([TAKE]), `${stock}`).rejects.toThrow('not a number')
      expect(await kv.get('stock')).toBe(stock)
    }
  })

  it('cannot be agreed', async () => {
    await expect((await open()).batch([TAKE], { agree: true })).rejects.toThrow('only puts, deletes and checks')
  })

  it.each(['its own', "a neighbour's"])('depends on %s ifVersion', async (whose) => {
    const kv = await open()
    await kv.counter('stock').add(5)
    const ifVersion = (await kv.getEntry('stock'))?.version ?? null
    const batch = whose === 'its own' ? [SALE, { ...TAKE, ifVersion }] : [TAKE, { ...SALE, ifVersion: null }]
    await kv.batch(batch)
    await expect(kv.batch(batch)).rejects.toMatchObject({ code: 'ERR_VERSION_CHANGED' })
    expect(await kv.get('stock')).toBe(4)
  })

  it('is refused with its batch by a full node', async () => {
    const kv = storeOf(await startNode({ memoryBytesMax: 1 }))
    await expect(kv.batch([TAKE, SALE])).rejects.toMatchObject({ code: 'ERR_MEMORY_FULL' })
    expect(await kv.count()).toBe(0)
  })

  it('reaches a mirror on another node together with its batch', async () => {
    const [a, b] = await startCluster('ab')
    using mirror = await storeOf(b).mirror().ready
    const shown = new Promise((resolve) => mirror.subscribe(() => resolve(Object.fromEntries(mirror))))
    expect(await storeOf(a).batch([SALE, TAKE], { ack: 'all' })).toMatchObject({ acks: 2 })
    expect(await shown).toEqual({ sale: 1, stock: -1 })
  })
})

it('refuses the whole batch if the token may not write the counter', async () => {
  const node = await startNode({ secret: 'a-secret-for-this-test-only-0123456789' })
  const kv = startClient(node.url, { token: await node.token({ name: 'till', write: ['sale'], ttl: HOUR_MS }) })
  await expect(kv.batch([SALE, TAKE])).rejects.toMatchObject({ code: 'ERR_NOT_ALLOWED' })
  expect(await node.has('sale')).toBe(false)
})
