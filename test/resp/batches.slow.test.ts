/** The writes of `MSET` or `MULTI` share one log record and one push, so no node and no crash can separate them. */

import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { WriteBatch } from '../../src/core/writes/write-batch.ts'
import { systemClock } from '../../src/platform/clock.ts'
import { eventually, startRedisNode } from '../support/nodes.ts'
import { redis } from './redis-socket.ts'

const KEYS = Array.from({ length: 300 }, (_, at) => `cache/${at}`)
const VALUE = 'x'.repeat(2_000)
const SETS = KEYS.map((key) => ['set', key, VALUE])

/** Returns a function that lists, for each record since this call, how many values of `cache/` it has. */
function followRecords(): () => number[] {
  const spy = vi.spyOn(WriteBatch.prototype, 'pieces')
  onTestFinished(() => spy.mockRestore())
  return () =>
    spy.mock.results
      .flatMap((result) => (result.type === 'return' ? result.value : []))
      .map((entries) => entries.filter(({ kind, key }) => kind === 'live' && key.startsWith('cache/')).length)
      .filter((count) => count > 0)
}

describe('one record holds all writes of', () => {
  it('a large MSET', async () => {
    const client = redis((await startRedisNode()).redisUrl)
    const records = followRecords()
    await client.mset(KEYS.flatMap((key) => [key, VALUE]))
    expect(records()).toEqual([KEYS.length])
  })

  it.each([
    ['only SET', []],
    ['a read of a counter that it has incremented', ['incr n', 'incrby n 2', 'get n']],
    ['reads of all keys', ['incr n', 'incrby n 2', 'dbsize', 'keys n*']],
    ['a message', ['publish news hello']],
    ['a command that fails', ['hset cache/0 field value']],
    ['another database', ['select 1', 'set other 1', 'select 0']],
  ])('a large transaction with %s', async (_, lines: readonly string[]) => {
    const client = redis((await startRedisNode()).redisUrl)
    const records = followRecords()
    await client.multi([...SETS.slice(0, 200), ...lines.map((line) => line.split(' ')), ...SETS.slice(200)]).exec()
    expect(records()).toEqual([KEYS.length])
  })

  it.each([
    ['set future 1', 'set future 2'],
    ['hset future field 1', 'hset future field 2'],
    ['hset future field 1', 'del future'],
  ])('a transaction after "%s" by a clock far ahead, with "%s"', async (first, second) => {
    const early = await startRedisNode({ name: 'early' })
    const clock = vi.spyOn(systemClock, 'wallMs').mockImplementation(() => Date.now() + 3_600_000)
    await redis(early.redisUrl)
      .multi([first.split(' ')])
      .exec()
    clock.mockRestore()
    const node = await startRedisNode({ seeds: [early.url] })
    await eventually(() => node.hasSync('future'))
    const records = followRecords()
    const middle = [second, 'incr n', 'incrby n 2'].map((line) => line.split(' '))
    await redis(node.redisUrl)
      .multi([...SETS.slice(0, 2), ...middle, ...SETS.slice(2, 4)])
      .exec()
    expect(records()).toEqual([4])
  })

  it('each transaction in a full cache', async () => {
    const node = await startRedisNode({ memoryBytesMax: 4 * 2 ** 20, evictPrefixes: ['cache/'] })
    const client = redis(node.redisUrl)
    const records = followRecords()
    const rounds = 40
    for (let round = 0; round < rounds; round++)
      await client.multi(KEYS.slice(0, 80).map((key) => ['set', `${key}/${round}`, VALUE])).exec()
    expect(node.status().counters.keysEvicted).toBeGreaterThan(0)
    expect(records()).toEqual(new Array(rounds).fill(80))
  })
})

it('keeps the rest of a transaction if the result of an APPEND is too long, as Redis does', async () => {
  const client = redis((await startRedisNode({ valueBytesMax: VALUE.length, respAllow: ['local'] })).redisUrl)
  const replies = await client.multi().set('log', VALUE).append('log', 'x').set('after', '1').exec()
  expect(replies?.[1]?.[0]?.message).toContain('string exceeds maximum allowed size')
  expect(await client.mget('log', 'after')).toEqual([VALUE, '1'])
})
