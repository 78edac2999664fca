/** Programs read the history of the keys that they may read, revoke tokens, and convert versions. */

import * as fc from 'fast-check'
import { expect, it, vi } from 'vitest'
import { z } from 'zod'
import { mayScan, NO_RIGHTS } from '../../src/access/rights.ts'
import { forgetWarnings } from '../../src/client/calls/warnings.ts'
import {
  formatVersion,
  parseVersion,
  readHistory,
  type Store,
  timeOfVersion,
  withSchema,
} from '../../src/client/index.ts'
import { revisionsOf } from '../../src/core/history/revision.ts'
import { GAP_REPORTS, HISTORY, MANIFESTS, REVISIONS } from '../../src/core/model/history-key.ts'
import { hlcFromUnixMs } from '../../src/core/model/hybrid-clock.ts'
import { inRange, type KeyRange, prefixRange } from '../../src/core/model/key-range.ts'
import { aheadOrigin } from '../../src/core/model/origin.ts'
import { eventually, startClient, startNode } from '../support/nodes.ts'

const SECRET = 'Vq3xJ8mKp2LwN7tRb5YcHd9FgZs4AeU6oXi1MnT0kQE'
const NOT_ALLOWED = { code: 'ERR_NOT_ALLOWED' }

async function shop() {
  const node = await startNode({ secret: SECRET, historyPrefixes: ['shop/', 'pay/'] })
  const kv = startClient(node.url, { token: await node.token({ name: 'ada', write: ['shop/', 'misc/'] }) })
  await node.put('pay/ada', 'private')
  return { node, kv }
}

it('lists the revisions of one key of a sub-store, the newest first', async () => {
  const { node, kv } = await shop()
  await node.put('shop/milk', 100)
  await node.put('shop/milkshake', 300)
  const { time, origin } = await kv.put('shop/milk', 110)
  await kv.delete('shop/milk')
  for (const store of [kv, node] as Store[])
    expect(await readHistory(store.sub('shop/'), { key: 'milk' }).toArray()).toMatchObject([
      { key: 'milk', by: 'ada', node: 'a', before: { type: 'plain', value: 110 }, after: undefined },
      { key: 'milk', version: { time, origin }, before: { value: 100 }, after: { value: 110 } },
      { key: 'milk', by: undefined, before: undefined, after: { value: 100 } },
    ])
})

it('says what a key held if it cannot show the value', async () => {
  const { node } = await shop()
  await node.counter('shop/a').add(5)
  await node.set('shop/b').add('x')
  await node.put('shop/c', 7)
  await node.deletePrefix('shop/')
  const revisions = await readHistory(node.sub('shop/', withSchema(z.string()))).toArray()
  expect(revisions.flatMap(({ before }) => before ?? [])).toEqual([
    { type: 'counter', value: 5 },
    { type: 'set' },
    { type: 'undecodable' },
  ])
})

it('reads many pages with the right to one prefix, even while the client closes', async () => {
  const { kv } = await shop()
  await Promise.all(Array.from({ length: 1_100 }, (_, at) => kv.put(`shop/${at}`, at)))
  const [revisions] = await Promise.all([readHistory(kv, 'shop/').toArray(), kv.close()])
  expect(revisions).toHaveLength(1_100)
})

it.each(['', 'shop', 'pay/', { key: 'pay/ada' }])('refuses the history of %j to a token for shop/', async (keys) => {
  const { kv } = await shop()
  await expect(readHistory(kv, keys).toArray()).rejects.toMatchObject(NOT_ALLOWED)
  await expect(readHistory(kv, keys).gaps()).rejects.toMatchObject(NOT_ALLOWED)
})

it('reports keys without a history as a gap', async () => {
  const { kv } = await shop()
  await eventually(async () => (await readHistory(kv, 'shop/').gaps()).length === 0)
  expect(await readHistory(kv, 'misc/').gaps()).toMatchObject([{ cause: 'unrecorded', fromMs: 0 }])
})

it('no range that a token may scan has a revision or a gap report of another key', async () => {
  const text = fc.string({ unit: fc.constantFrom('a', 'b', '\0', '\u0001', '\u0002', '\u{10ffff}'), maxLength: 2 })
  const start = fc.tuple(fc.constantFrom(REVISIONS, GAP_REPORTS, MANIFESTS, HISTORY), text).map((both) => both.join(''))
  const lower = fc.oneof(fc.record({ gt: start }), fc.record({ gte: start }))
  const upper = fc.oneof(fc.record({ lt: start }), fc.record({ lte: start }))
  const anyRange = fc.tuple(lower, upper).map(([from, to]): KeyRange => ({ ...from, ...to }))
  const range = fc.oneof(start.map(prefixRange), anyRange)
  let allowed = 0
  await fc.assert(
    fc.property(text.filter(Boolean), range, text, (prefix, range, key) => {
      if (!mayScan({ ...NO_RIGHTS, read: [prefix] }, range)) return
      allowed++
      if (range.gte?.startsWith(GAP_REPORTS)) expect(range.gte.startsWith(GAP_REPORTS + prefix)).toBe(true)
      if (!key.startsWith(prefix)) expect(inRange(`${revisionsOf(key)}0`, range)).toBe(false)
      expect(inRange(`${MANIFESTS}a`, range)).toBe(false)
    }),
    { numRuns: 10_000 },
  )
  expect(allowed).toBeGreaterThan(20)
})

it.each(['a node', 'a client'])('%s revokes the tokens of a name, and can issue new ones', async (who) => {
  const { node, kv } = await shop()
  await kv.put('shop/a', 1)
  const admin = who === 'a node' ? node : startClient(node.url, { secret: SECRET }).admin
  expect(await admin.revoke('ada', { ack: 'all' })).toEqual({ acks: 1, validFromMs: expect.any(Number) })
  await expect(kv.get('shop/a')).rejects.toMatchObject(NOT_ALLOWED)
  const again = startClient(node.url, { token: await node.token({ name: 'ada', read: 'shop/' }) })
  expect(await again.get('shop/a')).toBe(1)
})

it.each(['shop/', 'shop/*', '*', 'eyJh.eyJz.c2ln'])('revoking %s fails, but covers that literal name', async (name) => {
  const { node } = await shop()
  const literal = startClient(node.url, { token: await node.token({ name, read: 'shop/' }) })
  await literal.get('shop/a')
  await expect(node.revoke(name)).rejects.toMatchObject({ code: 'ERR_INVALID_ARGUMENT' })
  await expect(literal.get('shop/a')).rejects.toMatchObject(NOT_ALLOWED)
})

it.each(['ada,bob', 'shop ', 'a*b'])('only warns about revoking "%s", which may be a real name', async (name) => {
  const { node } = await shop()
  forgetWarnings()
  using emit = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  await node.revoke('shop/ada')
  await node.revoke(name)
  expect(emit).toHaveBeenCalledExactlyOnceWith(expect.stringContaining('revoke'))
})

it('revoking needs the right admin, and a name', async () => {
  const { node } = await shop()
  const viewer = startClient(node.url, { token: await node.token({ name: 'viewer', read: '', status: true }) })
  await expect(viewer.admin.revoke('ada')).rejects.toMatchObject(NOT_ALLOWED)
  await expect(node.revoke('')).rejects.toMatchObject({ code: 'ERR_INVALID_ARGUMENT' })
})

it('a version survives as text, which is also its ETag', async () => {
  const node = await startNode()
  const text = formatVersion(await node.put('a', 1))
  const { headers } = await fetch(`${node.url.replace('ws', 'http')}/kv/a`, { method: 'HEAD' })
  expect(headers.get('etag')).toBe(`"${text}"`)
  await expect(node.put('a', 2, { ifVersion: parseVersion(text) })).resolves.toHaveProperty('acks')
})

it.each(['', '7', '/a/1/0/0123456789', '1e3/a/1/0/0123456789', '7/a', `${2 ** 53}/a/1/0/0123456789`, undefined, null])(
  'parseVersion refuses %j',
  (text) => {
    expect(() => parseVersion(text as string)).toThrow('parseVersion needs')
  },
)

it('the time of a version is that of its write, even if its timestamp is ahead', () => {
  const atMs = Date.UTC(2026, 2, 1)
  const origin = aheadOrigin({ name: 'a', run: 1, birth: 0, random: '0123456789' }, 2 ** 40)
  expect(timeOfVersion({ time: hlcFromUnixMs(atMs) + 2 ** 40 + 5, origin })).toBe(atMs)
})
