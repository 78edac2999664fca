/** On every interface, a batch that exceeds one log record is refused, and deletions that are not atomic still work. */

import { describe, expect, it } from 'vitest'
import { run } from '../cli/command.ts'
import { redis } from '../resp/redis-socket.ts'
import { startRedisNode } from '../support/nodes.ts'

const ROOMY = { memoryBytesMax: 2 ** 30, respAllow: ['flush', 'local'] } as const
const TOO_LARGE = /one atomic write changes at most/
const range = (count: number): number[] => Array.from({ length: count }, (_, at) => at)
const KEYS = range(80).map((at) => `sets/${at}`)
const DELETES = KEYS.map((key) => ({ type: 'del', key }) as const)
const MEMBERS = range(250).map((at) => String(at).padEnd(950, 'x'))
const MIB = 'x'.repeat(2 ** 20)

/** Each set is small, so its delete writes an entry for each member. Together these have 19 MB. */
async function startWithSets() {
  const node = await startRedisNode(ROOMY)
  for (const key of KEYS) await node.set(key).add(...MEMBERS)
  return node
}

async function exec(url: string, commands: string[][]): Promise<unknown[]> {
  const replies = await redis(url).multi(commands).exec()
  return (replies ?? []).map(([error, reply]) => error?.message ?? reply)
}

describe('with many small sets,', () => {
  it('the batch of an embedded node is refused', async () => {
    const node = await startWithSets()
    await expect(node.batch(DELETES)).rejects.toMatchObject({ code: 'ERR_BATCH_TOO_LARGE', maybeApplied: false })
    expect(await node.count()).toBe(KEYS.length)
  })

  it('deletePrefix of an embedded node works', async () => {
    expect(await (await startWithSets()).deletePrefix('sets/')).toBe(KEYS.length)
  })

  it('hearsay del --prefix works', async () => {
    const node = await startWithSets()
    await run(['del', '--prefix', 'sets/', '--yes'], { env: { HEARSAY_URL: node.url } })
    expect(await node.count()).toBe(0)
  })

  it('FLUSHALL works', async () => {
    const node = await startWithSets()
    await redis(node.redisUrl).flushall()
    expect(await node.count()).toBe(0)
  })

  it('a transaction that touches them all is refused', async () => {
    const node = await startWithSets()
    const commands = [['set', 'first', '1'], ...KEYS.map((key) => ['expire', key, '600'])]
    await expect(exec(node.redisUrl, commands)).rejects.toThrow(TOO_LARGE)
    expect(await node.has('first')).toBe(false)
  })
})

describe('a transaction', () => {
  it.each([
    ['strings', range(18).map((at) => ['set', `k${at}`, MIB])],
    ['fields', range(18).map((at) => ['hset', 'k', `f${at}`, MIB])],
    ['renamed fields', [...range(9).map((at) => ['hset', 'k', `f${at}`, MIB]), ['rename', 'k', 'other']]],
    ['copies', [['set', 'k', MIB], ...range(17).map((at) => ['copy', 'k', `k${at}`])]],
    [
      'new sets and their expiries',
      KEYS.slice(0, 40).flatMap((key) => [
        ['sadd', key, ...MEMBERS],
        ['expire', key, '600'],
      ]),
    ],
  ])('with too many %s is refused as a whole', async (_, commands) => {
    const node = await startRedisNode(ROOMY)
    await expect(exec(node.redisUrl, commands)).rejects.toThrow(TOO_LARGE)
    expect(await node.count()).toBe(0)
  })

  it.each([
    [
      '16 MiB of strings and their expiries',
      range(16).flatMap((at) => [
        ['set', `k${at}`, MIB],
        ['expire', `k${at}`, '600'],
      ]),
    ],
    [
      'many renewals of one counter',
      range(5_000).flatMap(() => [
        ['hincrby', 'k', 'f', '1'],
        ['expire', 'k', '600'],
      ]),
    ],
    [
      'many renewals of a growing set',
      range(5_000).flatMap((at) => [
        ['sadd', 'k', `${at}`],
        ['expire', 'k', '600'],
      ]),
    ],
  ])('with %s is applied', async (_, commands) => {
    const node = await startRedisNode(ROOMY)
    expect((await exec(node.redisUrl, commands)).at(-1)).toBe(1)
  })

  it.each([
    [['zunionstore', 'copy', '1', 'source']],
    [['zrangestore', 'copy', 'source', '0', '-1']],
    [['zpopmin', 'source', '3000']],
    [['zremrangebyscore', 'source', '-inf', '+inf']],
    [['zremrangebyrank', 'source', '0', '-1']],
    [['spop', 'set', '3000']],
    [['sinterstore', 'copy', 'set']],
  ])('is refused as a whole if %j exceeds the rest', async (command) => {
    const node = await startRedisNode(ROOMY)
    const names = range(3_000).map((at) => String(at).padEnd(900, 'x'))
    await redis(node.redisUrl).zadd('source', ...names.flatMap((name, at) => [at, name]))
    await redis(node.redisUrl).sadd('set', names)
    const commands = [command, ...range(16).map((at) => ['set', `k${at}`, MIB])]
    await expect(exec(node.redisUrl, commands)).rejects.toThrow(TOO_LARGE)
    expect(await node.count()).toBe(2)
  })

  it('is refused as a whole if a marker must take the expiry from its new fields', async () => {
    const node = await startRedisNode(ROOMY)
    await exec(node.redisUrl, [
      ['sadd', 'k', 'first'],
      ['expire', 'k', '600'],
    ])
    const names = range(10_000).map((at) => String(at).padEnd(900, 'x'))
    await expect(
      exec(node.redisUrl, [
        ['sadd', 'k', ...names],
        ['expire', 'k', '900'],
      ]),
    ).rejects.toThrow(TOO_LARGE)
    expect(await redis(node.redisUrl).scard('k')).toBe(1)
  })

  it.each<[string, string[][]]>([
    ['an intersection', [['zinterstore', 'few', '2', 'all', 'odd']]],
    ['a difference', [['zdiffstore', 'few', '2', 'all', 'all']]],
    [
      'the best',
      [
        ['zadd', 'all', '1e9', 'new'],
        ['zrangestore', 'few', 'all', '0', '9', 'rev'],
      ],
    ],
    [
      'a window',
      range(2_000).flatMap((at) => [
        ['zadd', 'all', `${at}`, `n${at}`],
        ['zremrangebyscore', 'all', '0', '99'],
      ]),
    ],
    [
      'a trim',
      range(2_000).flatMap((at) => [
        ['zadd', 'all', `${at}`, `n${at}`],
        ['zremrangebyrank', 'all', '0', '-20001'],
      ]),
    ],
    ['pops', range(2_000).map(() => ['zpopmin', 'all'])],
  ])('takes %s from a sorted set that it could not rewrite', async (_, commands) => {
    const node = await startRedisNode(ROOMY)
    const client = redis(node.redisUrl)
    for (const part of range(4))
      await client.zadd('all', ...range(5_000).flatMap((at) => [at, `${part}/${at}`.padEnd(900, 'x')]))
    await client.zadd('odd', 1, '0/1'.padEnd(900, 'x'))
    expect((await exec(node.redisUrl, commands)).filter((reply) => typeof reply === 'string')).toEqual([])
  })
})

describe('a transaction that renews a small hash after each increment', () => {
  async function countAfter(length: number, options: readonly string[]): Promise<string | null> {
    const client = redis((await startRedisNode()).redisUrl)
    await client.hset('stats', Object.fromEntries(Array.from({ length: 20 }, (_, at) => [`f${at}`, 0])))
    const commands = Array.from({ length }, (_, at) => [
      ['hincrby', 'stats', `f${at % 20}`, 1],
      ['expire', 'stats', 100, ...options],
    ])
    await client
      .multi(commands.flat())
      .exec()
      .catch((error) => expect(error.message).toContain('EXECABORT'))
    return client.hget('stats', 'f0')
  }

  it('runs 1,500 times', async () => expect(await countAfter(1_500, [])).toBe('75'))
  it('runs 5,000 times with NX', async () => expect(await countAfter(5_000, ['nx'])).toBe('250'))
  it('is refused whole if it would rewrite too many fields', async () => expect(await countAfter(5_000, [])).toBe('0'))
})

describe('a command in several writes', () => {
  it('is refused as a whole', async () => {
    const node = await startRedisNode(ROOMY)
    const fields = range(18).flatMap((at) => [`f${at}`, MIB])
    await expect(redis(node.redisUrl).hset('k', ...fields)).rejects.toThrow(TOO_LARGE)
    expect(await node.has('k')).toBe(false)
  })

  it('leaves the source of a refused RENAME', async () => {
    const client = redis((await startRedisNode(ROOMY)).redisUrl)
    for (const at of range(18)) await client.hset('k', `f${at}`, MIB)
    await expect(client.rename('k', 'other')).rejects.toThrow(TOO_LARGE)
    expect(await client.keys('*')).toEqual(['k'])
  })
})
