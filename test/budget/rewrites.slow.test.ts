/** Requests that delete or touch many small merged values, each of which the node rewrites element by element. */

import { describe, expect, it, vi } from 'vitest'
import { ConnectionBudget } from '../../src/budget/connection-budget.ts'
import { REWRITE_SLICE_BYTES, RewritePacer } from '../../src/budget/rewrite-pacer.ts'
import { connect } from '../../src/client/index.ts'
import { RewriteCost } from '../../src/core/values/rewrite-cost.ts'
import { Transaction } from '../../src/core/values/transaction.ts'
import { WriteBatch } from '../../src/core/writes/write-batch.ts'
import { redis } from '../resp/redis-socket.ts'
import { atEnd } from '../support/cleanup.ts'
import { startRedisNode } from '../support/nodes.ts'

const KEYS = Array.from({ length: 80 }, (_, at) => `set/${at}`)
const DELETES = KEYS.map((key) => ({ type: 'del', key }) as const)
const MEMBERS = Array.from({ length: 250 }, (_, at) => at)

/** A node with room to rewrite a little more than half of its 20,000 members at once. */
async function start() {
  atEnd(() => vi.restoreAllMocks())
  const { redisUrl, url } = await startRedisNode({ respAllow: ['flush'] })
  const client = redis(redisUrl)
  const kv = connect(url)
  atEnd(() => kv.close())
  await Promise.all(KEYS.map((key) => client.sadd(key, MEMBERS)))
  vi.spyOn(ConnectionBudget.prototype, 'turnBytesMax', 'get').mockReturnValue(6_000_000)
  const pieces = vi.spyOn(WriteBatch.prototype, 'pieces')
  const largestTurn = () => Math.max(...pieces.mock.results.map(({ value }) => value.flat().length))
  return { client, kv, url, largestTurn }
}

type Clients = Awaited<ReturnType<typeof start>>

/** The first round opens the connections, so that the deletes arrive together. */
async function deleteOverHttp(url: string) {
  for (const method of ['GET', 'DELETE'])
    await Promise.all(
      KEYS.map((key) => fetch(`${url.replace('ws', 'http')}/kv/${key}`, { method }).then((reply) => reply.text())),
    )
}

describe('many small sets', () => {
  it.each<[string, (clients: Clients) => Promise<unknown>]>([
    ['FLUSHALL', ({ client }) => client.flushall()],
    ['a pipeline', ({ client }) => client.pipeline(KEYS.map((key) => ['del', key])).exec()],
    ['concurrent calls', ({ kv }) => Promise.all(KEYS.map((key) => kv.delete(key)))],
    ['concurrent HTTP requests', ({ url }) => deleteOverHttp(url)],
  ])('are deleted over several turns by %s', async (_, deleteAll) => {
    const clients = await start()
    await deleteAll(clients)
    expect(await clients.client.dbsize()).toBe(0)
    expect(clients.largestTurn()).toBeGreaterThanOrEqual(MEMBERS.length)
    expect(clients.largestTurn()).toBeLessThanOrEqual(10_000)
  })

  it.each<[string, (clients: Clients) => Promise<unknown>]>([
    ['DEL', ({ client }) => client.del(KEYS)],
    ['a transaction', ({ client }) => client.multi(KEYS.map((key) => ['del', key])).exec()],
    ['a batch', ({ kv }) => kv.batch(DELETES)],
    ['deletePrefix', ({ kv }) => kv.deletePrefix('set/')],
  ])('are deleted with markers by %s', async (_, deleteAll) => {
    const clients = await start()
    const markers = vi.spyOn(Transaction.prototype, 'hide')
    await deleteAll(clients)
    expect(markers).toHaveBeenCalledTimes(KEYS.length)
    expect(await clients.client.dbsize()).toBe(0)
    expect(clients.largestTurn()).toBeLessThanOrEqual(10_000)
    await clients.client.sadd('set/0', 'new')
    expect(await clients.client.smembers('set/0')).toEqual(['new'])
  })

  it('are deleted in smaller batches by `deletePrefix` where markers are not possible', async () => {
    const { client, kv } = await start()
    vi.spyOn(RewriteCost.prototype, 'isWorthMarker').mockReturnValue(false)
    await expect(client.del(KEYS)).rejects.toThrow(/change them in parts/)
    await expect(kv.batch(DELETES)).rejects.toMatchObject({ code: 'ERR_BATCH_TOO_LARGE' })
    expect(await kv.deletePrefix('set/')).toBe(KEYS.length)
  })

  it('are replaced by expiring sets in one transaction', async () => {
    const { client } = await start()
    const commands = KEYS.flatMap((key) => [
      ['del', key],
      ['sadd', key, 'new'],
      ['expire', key, 60],
    ])
    expect(await client.multi(commands).exec()).toEqual(commands.map(() => [null, 1]))
    expect(await client.smembers('set/79')).toEqual(['new'])
  })

  it('do not hold up reads and plain writes while they are rewritten', async () => {
    const { client, kv } = await start()
    vi.spyOn(RewritePacer.prototype, 'isPaused', 'get').mockReturnValue(true)
    await kv.put('a', 1)
    await client.set('b', 2)
    expect(await client.mget('a', 'b')).toEqual(['1', '2'])
    expect(await client.scard('set/0')).toBe(MEMBERS.length)
  })

  it('are replaced with markers by `MSET`', async () => {
    const { client, largestTurn } = await start()
    await client.mset(KEYS.flatMap((key) => [key, key]))
    expect(await client.mget(KEYS)).toEqual(KEYS)
    expect(largestTurn()).toBeLessThanOrEqual(10_000)
  })

  it('are replaced by a pipeline of `SET`', async () => {
    const { client } = await start()
    const replies = await client.pipeline(KEYS.map((key) => ['set', key, 'plain'])).exec()
    expect(replies).toEqual(KEYS.map(() => [null, 'OK']))
  })

  it('count towards the limit of the transaction that creates them', async () => {
    const { client, largestTurn } = await start()
    // A set with more members would be renewed by a marker, without rewriting them.
    const members = MEMBERS.slice(0, 60)
    const expiries = Array.from({ length: 320 }, () => ['expire', 'new', 60])
    const replies = await client.multi([['sadd', 'new', ...members], ...expiries]).exec()
    expect(replies?.at(-1)?.[0]?.message).toMatch(/change them in parts/)
    expect(largestTurn()).toBeLessThan(12_000)
    expect(await client.multi(expiries.slice(0, 1)).exec()).toEqual([[null, 1]])
  })

  it('stay unchanged if one request would touch too many members', async () => {
    const { client, kv } = await start()
    await expect(client.multi(KEYS.map((key) => ['expire', key, 60])).exec()).rejects.toThrow(/^EXECABORT/)
    const touches = KEYS.map((key) => ({ type: 'touch', key, ttl: 60_000 }) as const)
    await expect(kv.batch(touches)).rejects.toMatchObject({ code: 'ERR_BATCH_TOO_LARGE' })
    expect(await client.dbsize()).toBe(KEYS.length)
    expect(await client.ttl('set/0')).toBe(-1)
  })
})

it('a session that fills every turn lets the others go first', () => {
  const turnEnds: (() => void)[] = []
  const pacer = new RewritePacer({ afterTurn: (call) => void turnEnds.push(call) })
  const served: string[] = []
  const serveGreedy = () => {
    served.push('greedy')
    pacer.add(REWRITE_SLICE_BYTES)
    pacer.wait(serveGreedy)
  }
  serveGreedy()
  pacer.wait(() => served.push('modest'))
  turnEnds.shift()?.()
  turnEnds.shift()?.()
  expect(served).toEqual(['greedy', 'greedy', 'modest', 'greedy'])
})
