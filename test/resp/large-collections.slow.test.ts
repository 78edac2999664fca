/** Hashes, sets and sorted sets of any size reply as those of Redis do, also where one command needs several writes. */

import { createClient } from 'redis'
import { describe, expect, it } from 'vitest'
import { anyOf } from '../../sim/faults/family/draw.ts'
import { seededRng } from '../../sim/seeded-rng.ts'
import type { Rng } from '../../src/core/model/rng.ts'
import { atEnd } from '../support/cleanup.ts'
import { depth } from '../support/depth.ts'
import { eventually, startRedisNode } from '../support/nodes.ts'
import { HAS_REDIS, startRealRedis } from './real-redis.ts'
import { redis } from './redis-socket.ts'

type Words = readonly (string | number)[]
type Ask = (words: Words) => Promise<unknown>

/** Redis replies to these in any order. */
const UNORDERED = /^(HKEYS|HVALS|SMEMBERS|SUNION|SINTER|SDIFF|KEYS|SRANDMEMBER|HRANDFIELD|ZRANDMEMBER)$/

const between = (rng: Rng, least: number, most: number): number => least + Math.floor(rng() * (most - least + 1))

/** Errors are their texts. */
async function asking(options: object, version: 2 | 3): Promise<Ask> {
  const client = createClient({ ...options, RESP: version })
  atEnd(() => client.destroy())
  await client.on('error', () => {}).connect()
  const send = (words: Words): Promise<unknown> => client.sendCommand(words.map(String))
  return async (words) => {
    const [name, key] = words.map(String)
    try {
      if (name?.endsWith('SCAN')) return await scanAll(send, words)
      const reply = await send(words)
      if (name === 'TTL') return Math.round(Number(reply) / (Number(reply) > 0 ? 1_000 : 1))
      if (name === 'HGETALL' && Array.isArray(reply)) return reply.map((one, at) => `${reply[at & ~1]} ${one}`).sort()
      return UNORDERED.test(name ?? '') && key !== undefined && Array.isArray(reply) ? reply.toSorted() : reply
    } catch (error) {
      return (error as Error).message
    }
  }
}

async function scanAll(send: Ask, [name = '', key = '', ...options]: Words): Promise<readonly string[]> {
  const found: string[] = []
  let cursor = '0'
  do {
    const [next, page] = (await send([name, key, cursor, ...options])) as [string, string[]]
    found.push(...page.map((one, at) => (name === 'SSCAN' ? one : `${page[at & ~1]} ${one}`)))
    cursor = next
  } while (cursor !== '0')
  return [...new Set(found)].sort()
}

/** A command by chance. Values grow above 256 elements and shrink again. All members of `names` have one score. */
function drawCommand(rng: Rng): Words {
  const one = <T>(...items: readonly T[]): T => anyOf(rng, items)
  const maybe = (...words: Words): Words => (rng() < 0.5 ? words : [])
  const name = (): string => `${one('', 'm', 'm', 'ä', '\uffee', '😀')}${between(rng, 0, 150)}`
  const some = (item: () => Words): Words => Array.from({ length: one(1, 1, 3, 40, 400) }, item).flat()
  const score = (): string | number => (rng() < 0.03 ? one('+inf', '-inf') : between(rng, -40, 40) / 2)
  const rank = (): number => one(0, -1, between(rng, -600, 600), between(rng, -5, 5))
  const bound = (): string => (rng() < 0.2 ? one('+inf', '-inf', '(+inf', '(-inf') : one('', '(') + score())
  const edge = (): string => (rng() < 0.2 ? one('-', '+') : one('[', '(') + name())
  const limit = (): Words => maybe('LIMIT', between(rng, -1, 30), one(-1, 0, 5, 300))
  const any = (): string => one('h1', 'h2', 's1', 's2', 'z1', 'z2')
  const [h, s, z] = ['h', 's', 'z'].map((type) => (rng() < 0.03 ? any() : type + one(1, 2))) as [string, string, string]
  const [other, scores] = [`${z[0]}${one(1, 2)}`, maybe('WITHSCORES')]
  const sources = [2, z, one(s, other), ...maybe('WEIGHTS', 1, 2), ...maybe('AGGREGATE', one('MIN', 'MAX'))]
  const members = (): Words => some(() => [score(), name()])
  const twins = one([h, `h${one(1, 2)}`], [s, `s${one(1, 2)}`], [z, other])
  return one<() => Words>(
    () => ['HSET', h, ...some(() => [name(), between(rng, 0, 9)])],
    () => ['SADD', s, ...some(() => [name()])],
    () => ['ZADD', z, ...members()],
    () => ['ZADD', z, ...maybe(one('NX', 'XX', 'GT', 'LT')), ...maybe('CH'), ...members()],
    () => ['ZADD', 'names', ...some(() => [0, name()])],
    () => [...one(['HDEL', h], ['SREM', s], ['ZREM', z]), ...some(() => [name()])],
    () => one<Words>(['HINCRBY', h, name(), rank()], ['ZINCRBY', z, score(), name()]),
    () => [...one(['HMGET', h], ['SMISMEMBER', s], ['ZMSCORE', z]), ...some(() => [name()])],
    () => one(['HLEN', h], ['SCARD', s], ['ZCARD', z], [one('HGETALL', 'HKEYS', 'HVALS'), h], ['SMEMBERS', s]),
    () => [
      ...one(['HSCAN', h], ['SSCAN', s], ['ZSCAN', z]),
      ...maybe('MATCH', one('m1*', '*7')),
      ...maybe('COUNT', 200),
    ],
    () => [...one(['HRANDFIELD', h], ['SRANDMEMBER', s], ['ZRANDMEMBER', z]), one(0, 2_000)],
    () => [one('ZRANK', 'ZREVRANK', 'ZSCORE'), z, name()],
    () => ['ZRANGE', z, rank(), rank(), ...maybe('REV'), ...scores],
    () => ['ZRANGE', z, bound(), bound(), 'BYSCORE', ...maybe('REV'), ...limit(), ...scores],
    () => [one('ZRANGEBYSCORE', 'ZREVRANGEBYSCORE'), z, bound(), bound(), ...limit(), ...scores],
    () => [one('ZRANGEBYLEX', 'ZREVRANGEBYLEX'), 'names', edge(), edge(), ...limit()],
    () => [one('ZCOUNT', 'ZREMRANGEBYSCORE'), z, bound(), bound()],
    () => [one('ZLEXCOUNT', 'ZREMRANGEBYLEX'), 'names', edge(), edge()],
    () => [one('ZREVRANGE', 'ZREMRANGEBYRANK'), z, rank(), rank()],
    () => [one('ZPOPMIN', 'ZPOPMAX'), z, ...maybe(one(0, 2, 300))],
    () => ['ZMPOP', 2, z, other, one('MIN', 'MAX'), ...maybe('COUNT', 7)],
    () => one<Words>(['SMOVE', s, `s${one(1, 2)}`, name()], ['HSETNX', h, name(), 1], ['SINTERCARD', 2, s, 's1']),
    () => [one('SUNION', 'SINTER', 'SDIFF') + one('', 'STORE'), s, 's1', 's2'],
    () => one<Words>([one('ZUNION', 'ZINTER'), ...sources, ...scores], ['ZDIFF', 2, z, s, ...scores]),
    () => one<Words>([one('ZUNIONSTORE', 'ZINTERSTORE'), other, ...sources], ['ZRANGESTORE', other, z, rank(), rank()]),
    () => one([one('RENAME', 'RENAMENX'), ...twins], ['COPY', ...twins, ...maybe('REPLACE')]),
    // No two expiries are close, so the order of two does not depend on the clock.
    () => ['EXPIRE', any(), 1_000 * between(rng, 1, 1_000_000), ...maybe(one('NX', 'XX', 'GT', 'LT'))],
    () => [one('TTL', 'TTL', 'PERSIST', 'TYPE', 'EXISTS'), any()],
    () => one<Words>(['DEL', any(), any()], ['UNLINK', any()], ['EXPIRE', any(), 0], ['SET', any(), 1], ['KEYS', '*']),
  )()
}

describe.runIf(HAS_REDIS)('random commands', () => {
  it.each([
    [2, 1],
    [3, 2],
  ] as const)('get the replies of Redis in version %i of the protocol, seed %i', async (version, seed) => {
    const [{ redisUrl }, path] = await Promise.all([startRedisNode({ respAllow: ['local'] }), startRealRedis()])
    const clients = await Promise.all([asking({ url: redisUrl }, version), asking({ socket: { path } }, version)])
    const rng = seededRng(seed)
    for (let round = 0; round < depth(80, 700); round++) {
      const commands = Array.from({ length: between(rng, 1, 4) }, () => drawCommand(rng))
      const ordered = commands.filter(([name]) => !UNORDERED.test(`${name}`) && !/SCAN|TTL|HGETALL/.test(`${name}`))
      for (const words of rng() < 0.2 ? [['MULTI'], ...ordered, ['EXEC']] : commands) {
        const [ours, theirs] = await Promise.all(clients.map((ask) => ask(words)))
        expect(ours, `round ${round}: ${words.slice(0, 12).join(' ')}`).toEqual(theirs)
      }
    }
  })
})

const namesOf = (count: number): string[] => Array.from({ length: count }, (_, index) => `m${index}`)

describe('a command that needs several writes', () => {
  it('moves a hash of more than 4 MiB, with its expiry', async () => {
    const client = redis((await startRedisNode({ respAllow: ['local'] })).redisUrl)
    const fields = namesOf(60).flatMap((name) => [name, name.padEnd(100_000)])
    const calls = client.multi().hset('a', fields).expire('a', 1_000).rename('a', 'b').hlen('b').exists('a')
    expect((await calls.exec())?.map(([error, reply]) => error ?? reply)).toEqual([60, 1, 'OK', 60, 0])
    expect(await client.ttl('b')).toBeGreaterThan(900)
    expect(await client.memory('USAGE', 'b')).toBeGreaterThan(6_000_000)
  })

  it('changes nothing if one name is too long', async () => {
    const client = redis((await startRedisNode({ respAllow: ['local'] })).redisUrl)
    const members = [...namesOf(10_000), 'm5'.padEnd(990)]
    await client.sadd('a', members)
    await expect(client.rename('a', 'a-key-with-a-longer-name')).rejects.toThrow(/999 bytes together/)
    expect(await client.keys('*')).toEqual(['a'])
    expect(await client.scard('a')).toBe(10_001)
  })

  it('removes a long range of scores, and notifies subscribers when the last member is removed', async () => {
    const { redisUrl } = await startRedisNode()
    const [client, listener] = [redis(redisUrl), redis(redisUrl)]
    const events: string[] = []
    await client.zadd('window', ...namesOf(10_500).flatMap((name, index) => [index, name]))
    await client.config('SET', 'notify-keyspace-events', 'KA')
    await listener.on('message', (_, event) => events.push(event)).subscribe('__keyspace@0__:window')
    const calls = [client.zremrangebyscore('window', '(0', 10_100), client.zrange('window', 0, 1)]
    expect(await Promise.all(calls)).toEqual([10_100, ['m0', 'm10101']])
    expect(await client.zremrangebyrank('window', 0, -1)).toBe(400)
    await eventually(() => events.at(-1) === 'del')
  })
})

describe('the scripts of tagged caches', () => {
  it("delete the entries of a tag of Symfony, and return an entry's tags", async () => {
    const client = redis((await startRedisNode()).redisUrl)
    const names = namesOf(1_200)
    const entry = Buffer.from('\x9d1234\x00567_\x00\x00\x04tagsvalue', 'latin1')
    await client
      .multi()
      .mset(names.flatMap((name) => [`app:${name}`, 1]))
      .sadd('app:tag', names)
      .mset('a', entry, 'b', 1)
      .exec()
    expect(await client.evalsha('8d501ee1932d8b9efcf364cab02077d7d2aa8cd2', 1, 'app:tag', 'app:')).toEqual(['0', []])
    const takeTags = (key: string): Promise<unknown> =>
      client.evalsha('d3be9c40ae630314866a179ee35033b1bcb26f6c', 1, key)
    expect(await Promise.all(['a', 'b', 'c'].map(takeTags))).toEqual(['tags', '', ''])
    expect(await client.keys('*')).toEqual([])
  })

  it('delete entries of Laravel, and remove them from their tags', async () => {
    const client = redis((await startRedisNode()).redisUrl)
    await client
      .multi()
      .mset('my-app:a', 1, 'my-app:b', 1, 'my-app:c', 1)
      .zadd('one', 1, 'a', 1, 'c')
      .zadd('two', 1, 'b')
      .exec()
    const args = ['my-app:a', 'my-app:b', 'my%-app:', 'one', 'two']
    expect(await client.evalsha('0ac91c2441693ed2eff8962098e732d5260e19c7', 2, ...args)).toBeNull()
    expect(await client.keys('*')).toEqual(['my-app:c', 'one'])
    expect(await client.zrange('one', 0, -1)).toEqual(['c'])
    expect(await client.zadd('my-app:tag:one:entries', 'NX', -1, 'counter')).toBe(1)
  })
})
