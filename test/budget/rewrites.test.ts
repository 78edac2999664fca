/** Requests that delete or touch many small merged values, each of which the node rewrites element by element. */

import { describe, expect, it, vi } from 'vitest'
import { ConnectionBudget } from '../../src/budget/connection-budget.ts'
import { REWRITE_SLICE_BYTES, RewritePacer } from '../../src/budget/rewrite-pacer.ts'
import { connect } from '../../src/client/index.ts'
import { WriteBatch } from '../../src/core/writes/write-batch.ts'
import { redis } from '../resp/redis-socket.ts'
import { atEnd } from '../suites/cleanup.ts'
import { startRedisNode } from '../suites/nodes.ts'

const KEYS = Array.from({ length: 80 }, (_, at) => `set/${at}`)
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
  return { client, kv, largestTurn }
}

type Clients = Awaited<ReturnType<typeof start>>

describe('many small sets', () => {
  it.each<[string, (clients: Clients) => Promise<unknown>]>([
    ['FLUSHALL', ({ client }) => client.flushall()],
    ['a pipeline', ({ client }) => client.pipeline(KEYS.map((key) => ['del', key])).exec()],
    ['concurrent calls', ({ kv }) => Promise.all(KEYS.map((key) => kv.delete(key)))],
    ['deletePrefix', ({ kv }) => kv.deletePrefix('set/')],
  ])('are deleted over several turns by %s', async (_, deleteAll) => {
    const clients = await start()
    await deleteAll(clients)
    expect(await clients.client.dbsize()).toBe(0)
    expect(clients.largestTurn()).toBeGreaterThanOrEqual(MEMBERS.length)
    expect(clients.largestTurn()).toBeLessThanOrEqual(10_000)
  })

  it('are replaced by a pipeline of `SET`', async () => {
    const { client } = await start()
    const replies = await client.pipeline(KEYS.map((key) => ['set', key, 'plain'])).exec()
    expect(replies).toEqual(KEYS.map(() => [null, 'OK']))
  })

  it('count towards the limit of the transaction that creates them', async () => {
    const { client, largestTurn } = await start()
    const expiries = KEYS.map(() => ['expire', 'new', 60])
    const replies = await client.multi([['sadd', 'new', ...MEMBERS], ...expiries]).exec()
    expect(replies?.at(-1)?.[0]?.message).toMatch(/change them in parts/)
    expect(largestTurn()).toBeLessThan(12_000)
    expect(await client.multi(expiries.slice(0, 1)).exec()).toEqual([[null, 1]])
  })

  it('stay unchanged if one request would rewrite too many members', async () => {
    const { client, kv } = await start()
    await expect(client.del(KEYS)).rejects.toThrow(/change them in parts/)
    await expect(client.multi(KEYS.map((key) => ['expire', key, 60])).exec()).rejects.toThrow(/^EXECABORT/)
    const deletes = KEYS.map((key) => ({ type: 'del', key }) as const)
    await expect(kv.batch(deletes)).rejects.toMatchObject({ code: 'ERR_BATCH_TOO_LARGE' })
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
