/** A slip in a call has the effect that its caller meant, or is reported. Calls that were right stay silent. */

// biome-ignore-all lint/suspicious/noExplicitAny: the calls get arguments that their types forbid.

import { expect, it } from 'vitest'
import * as Y from 'yjs'
import { KeyvHearsay } from '../../src/adapters/keyv.ts'
import { HearsayLevel } from '../../src/adapters/level.ts'
import { RateLimitStore } from '../../src/adapters/rate-limit.ts'
import { createAdapter } from '../../src/adapters/socket-io.ts'
import { HearsayProvider } from '../../src/adapters/yjs.ts'
import { startClient, startNode, startVoter } from '../support/nodes.ts'
import { warningsOf } from '../support/warnings.ts'

type Slip = [name: string, call: (kv: any) => unknown]

const secret = 'a-secret-for-this-test-only-0123456789'
const REVOCATION = 'hearsay/revoked/eve'
const CHANGED = { code: 'ERR_VERSION_CHANGED' }
const wrong = (value: unknown): never => value as never
const put = (key: string) => ({ type: 'put', key, value: 1 })

it.each<Slip>([
  ['type Date', (kv) => kv.put('a', 1, new Date())],
  ['type RegExp', (kv) => kv.keys(/a/).toArray()],
  ['type Promise', (kv) => kv.count(Promise.resolve('a'))],
  ['type AbortSignal', (kv) => kv.get('a', new AbortController().signal)],
  ['top({ limit', (kv) => kv.ranking('a').top(3)],
  ['type Number', (kv) => kv.counter('a').set(1, 5_000)],
  ['second argument', (kv) => kv.count({ prefix: 'a' }, { lt: 'ab' })],
  ['not a pattern', (kv) => kv.deletePrefix('a/*')],
  ['write all keys', (kv) => kv.token({ name: 'a', write: '' })],
  ['conflicts ignores the option key', (kv) => kv.conflicts({ key: 'a' })],
  ['backup ignores the option prefix', (kv) => kv.backup({ prefix: 'a' })],
  ['pass it to Keyv', (kv) => new KeyvHearsay(kv, wrong({ ttl: 1 }))],
  ['all keys of the cluster', (kv) => new KeyvHearsay(kv).clear()],
  ['second argument', (kv) => new RateLimitStore(kv, undefined, wrong({ prefix: 'a' }))],
  ['applications apart', (kv) => createAdapter(kv, wrong({ key: 'a' }))],
  ['option ttl', (kv) => new HearsayLevel(kv).put('a', 'b', wrong({ ttl: 1 }))],
  ['select the document', (kv) => new HearsayProvider(kv, new Y.Doc(), wrong({ name: 'a', connect: false })).destroy()],
])('warns once: %s', async (words, call) => {
  const node = await startNode({ secret })
  expect(await warningsOf(() => Promise.all([call(node), call(node)]))).toEqual([expect.stringContaining(words)])
})

it.each<Slip>([
  ['read', (kv) => kv.token({ name: 'a', admin: true, read: 'a/' })],
  ['write', (kv) => kv.token({ name: 'a', admin: true, write: ['a/'] })],
  ['an unset variable', (kv) => kv.token({ name: 'a', admin: true, write: '' })],
  ['a sub-store', (kv) => kv.sub('a/').token({ name: 'a', admin: true })],
])('refuses an admin token that seems limited by %s', async (_, call) => {
  const node = await startNode({ secret })
  for (const kv of [node, startClient(node.url, { secret })])
    await expect(call(kv)).rejects.toMatchObject({
      code: 'ERR_INVALID_ARGUMENT',
      message: expect.stringContaining('omit admin'),
    })
})

it('issues an admin token with empty lists of prefixes', async () => {
  const node = await startNode({ secret })
  expect(await node.token({ name: 'a', admin: true, read: [], write: undefined })).toMatch(/^eyJ/)
})

it('is silent about options and entries that are passed from call to call', async () => {
  const kv: any = await startNode()
  const shared = { prefix: 'a/', ack: 1, maxStaleness: 60_000, agree: false, timeout: 60_000, typo: undefined }
  const calls = async () => {
    await kv.put('a/1', { empty: {} }, shared)
    await kv.batch([{ type: 'put', ...(await kv.getEntry('a/1', shared)) }], shared)
    const keys = await kv.keys(shared).toArray()
    expect([...keys, ...keys].map(kv.hasSync, kv)).toEqual([true, true])
    expect(await kv.deletePrefix('a/', shared)).toBe(1)
  }
  expect(await warningsOf(calls)).toEqual([])
})

it.each<Slip>([
  ['an unset bound', (kv) => kv.deletePrefix('a/', { lt: undefined })],
  ['a date for a bound', (kv) => kv.deletePrefix('a/', new Date())],
  ['an ignored namespace', (kv) => new KeyvHearsay(kv, wrong({ namespace: 'cache' })).clear()],
  ['an ignored prefix', (kv) => new KeyvHearsay(kv, wrong('cache/')).clear()],
  ['a relative bound', (kv) => kv.deletePrefix('a/', { gt: '2' })],
  ['a prefix for Level', (kv) => new HearsayLevel(kv, wrong({ prefix: 'b/' })).clear()],
  ['a dry run', (kv) => kv.leave({ dryRun: true })],
])('refuses to destroy data despite %s', async (_, call) => {
  const node = await startNode()
  await node.put('a/1', 1)
  await warningsOf(() => expect(call(node)).rejects.toMatchObject({ code: 'ERR_INVALID_ARGUMENT' }))
  expect(await node.has('a/1')).toBe(true)
})

it.each<Slip>([
  ['deletePrefix', (kv) => kv.deletePrefix('h')],
  ['a sub-store', (kv) => kv.sub('hear').deletePrefix('say')],
  ['Keyv', (kv) => new KeyvHearsay(kv).clear()],
  [
    'an iteration',
    async (kv) => {
      const cache = new KeyvHearsay(kv)
      for await (const [key] of cache.iterator()) await cache.delete(key)
    },
  ],
  ['Keyv below hearsay/', (kv) => new KeyvHearsay(kv.sub('hearsay/')).clear()],
  ['Level', (kv) => new HearsayLevel(kv).clear({ gte: 'hearsay/', reverse: true, limit: 1 })],
])('a broad delete spares revocations: %s', async (_, call) => {
  const node: any = await startNode()
  await node.batch([put(REVOCATION), put('hearsay/mine')])
  await warningsOf(() => call(node))
  expect(await node.keys().toArray()).toEqual([REVOCATION])
})

it.each(['hearsay/', 'hearsay/revoked/', REVOCATION])('deletes revocations on purpose: %s', async (prefix) => {
  const node = await startNode()
  await node.put(REVOCATION, 1)
  expect(await node.deletePrefix(prefix)).toBe(1)
})

it('lets one of two agreed batches claim a key', async () => {
  const kv: any = await startVoter()
  const claim = () => kv.batch([put('seat')], { agree: true, ifVersion: null })
  expect(await Promise.allSettled([claim(), claim()])).toMatchObject([{ status: 'fulfilled' }, { reason: CHANGED }])
})

it('applies a batch of several keys while its condition holds', async () => {
  const kv: any = await startNode()
  const ifVersion = await kv.put('b', 0)
  await warningsOf(() => Promise.all([kv.batch([put('a'), put('b')], { ifVersion }), kv.sub('').put('a', 'later')]))
  expect(await kv.get('a')).toBe('later')
  await expect(kv.batch([put('a'), put('b')], { ifVersion })).rejects.toMatchObject(CHANGED)
  await kv.batch([{ type: 'del', key: 'a' }, put('c')], { ifVersion: null })
  await expect(kv.batch([put('a'), put('c')], { ifVersion: null })).rejects.toMatchObject(CHANGED)
})

it('writes a field while its condition holds', async () => {
  const kv: any = await startNode()
  const cart = kv.map('cart')
  await cart.set('milk', 1)
  await cart.set('milk', 2, { ifVersion: (await kv.getEntry('cart')).version })
  await warningsOf(async () => {
    await cart.set('tea', 1, { ifVersion: null })
    await expect(cart.set('milk', 3, { ifVersion: null })).rejects.toMatchObject(CHANGED)
  })
  expect(await kv.get('cart')).toEqual({ milk: 2, tea: 1 })
})

it('refuses a field in a batch only for a collection', async () => {
  const kv: any = startClient((await startNode()).url)
  await kv.map('cart').set('tea', 1)
  await warningsOf(async () => {
    await expect(kv.batch([{ type: 'del', key: 'cart', field: 'milk' }])).rejects.toThrow('all of the map')
    await kv.batch([{ ...put('a'), member: 'ada' }])
  })
  expect(await kv.getMany(['cart', 'a'])).toEqual([{ tea: 1 }, 1])
})

it('connects to the address of the dashboard, also as a URL', async () => {
  const dashboard = `${(await startNode()).url.replace('ws', 'http')}/#keys`
  for (const address of [dashboard, new URL(dashboard)]) expect(await startClient(wrong(address)).count()).toBe(0)
})
