/** The node checks the `ifVersion` of a batch, a field or a member in the step that writes. */

// biome-ignore-all lint/suspicious/noExplicitAny: the types of these calls do not declare `ifVersion`.

import { describe, expect, it } from 'vitest'
import { startClient, startNode, startVoter } from '../../support/nodes.ts'
import { hideWarnings } from '../../support/warnings.ts'

const CHANGED = { code: 'ERR_VERSION_CHANGED' }
const FREE = { ifVersion: null }
const put = (key: string, condition?: object) => ({ type: 'put', key, value: 'new', ...condition })

hideWarnings()

it.each(['map', 'ranking'])('lets one of two clients claim an element of a %s', async (type) => {
  const { url } = await startNode()
  const clients: any[] = [startClient(url), startClient(url)]
  await Promise.all(clients.map((kv) => kv[type]('seats').set('taken', 0)))
  const claims = await Promise.allSettled(clients.map((kv, who) => kv[type]('seats').set('7', who, FREE)))
  expect(claims.filter(({ status }) => status === 'rejected')).toMatchObject([{ reason: CHANGED }])
})

it('refuses an agreed batch whose own condition contradicts those of its operations', async () => {
  const kv: any = await startVoter()
  const stale = await kv.put('a', 1, { agree: true })
  const current = await kv.put('a', 2, { agree: true })
  const batch = kv.batch([put('a', { ifVersion: current })], { agree: true, ifVersion: stale })
  await expect(batch).rejects.toMatchObject({ code: 'ERR_INVALID_ARGUMENT' })
})

it('refuses one condition for an agreed batch of several keys, and accepts it for one key', async () => {
  const kv: any = await startVoter()
  const version = await kv.batch([put('a')], { agree: true, ifVersion: null })
  for (const ifVersion of [version, null]) {
    const batch = kv.batch([put('b'), { type: 'del', key: 'a' }], { agree: true, ifVersion })
    await expect(batch).rejects.toThrow('give each operation of an agreed batch its own ifVersion')
  }
  expect(await Array.fromAsync(kv.keys())).toEqual(['a'])
})

describe.each<[string, () => Promise<any>]>([
  ['a node', () => startNode()],
  ['a client', async () => startClient((await startNode()).url)],
])('%s', (_, open) => {
  it.each<[string, (kv: any, condition: object) => Promise<unknown>]>([
    ['put', (kv, condition) => kv.put('a', 'new', condition)],
    ['an agreed put', (kv, condition) => kv.put('a', 'new', { agree: true, ...condition })],
    ['delete', (kv, condition) => kv.delete('a', condition)],
    ['a batch', (kv, condition) => kv.batch([put('a')], condition)],
    ['an operation', (kv, condition) => kv.batch([put('a', condition)])],
    ['the operation of a sub-store', (kv, condition) => kv.batch([kv.sub('').operation(put('a', condition))])],
  ])('refuses the version of a missing entry in %s', async (_, write) => {
    const kv = await open()
    const entry = await kv.getEntry('a')
    await kv.put('a', 'created meanwhile')
    await expect(write(kv, { ifVersion: entry?.version })).rejects.toThrow(/is undefined.+\?\? null.+omit the option/)
    expect(await kv.get('a')).toBe('created meanwhile')
  })

  it('claims a field that was deleted', async () => {
    const seats = (await open()).map('seats')
    await Promise.all([seats.set('1', 'ada'), seats.set('2', 'bob'), seats.delete('1'), seats.set('1', 'cy', FREE)])
    expect(await seats.get('1')).toBe('cy')
  })

  it('cannot claim a field that was only incremented', async () => {
    const stock = (await open()).map('stock')
    await stock.add('milk', 1)
    await expect(stock.set('milk', 5, FREE)).rejects.toMatchObject(CHANGED)
  })

  it('keeps the order of calls after the claim of a field', async () => {
    const kv = await open()
    const [, , read] = await Promise.all([kv.map('seats').set('1', 'ada', FREE), kv.put('a', 1), kv.get('a')])
    expect(read).toBe(1)
  })

  it('keeps the order of calls after a conditional batch', async () => {
    const kv = await open()
    const ifVersion = await kv.put('a', 0)
    await Promise.all([kv.batch([put('a'), put('b')], { ifVersion }), kv.put('x/1', 1), kv.deletePrefix('x/')])
    expect(await kv.has('x/1')).toBe(false)
  })

  it.each([{}, { timeout: 60_000 }, { ack: 'all' }])('checks the version of a batch with %o', async (options) => {
    const kv = await open()
    const ifVersion = await kv.put('a', 0)
    await kv.put('a', 1)
    await expect(kv.batch([put('a'), put('b')], { ...options, ifVersion })).rejects.toMatchObject(CHANGED)
  })

  it('checks the version of a batch whose operation has a condition of its own', async () => {
    const kv = await open()
    const stale = await kv.put('a', 0)
    const current = await kv.put('a', 1)
    await expect(kv.batch([put('a', { ifVersion: current })], { ifVersion: stale })).rejects.toMatchObject(CHANGED)
  })

  it('checks each of two operations that name the same version', async () => {
    const kv = await open()
    const condition = { ifVersion: await kv.put('a', 0) }
    await expect(kv.batch([put('a', condition), put('b', condition)])).rejects.toMatchObject(CHANGED)
  })
})
