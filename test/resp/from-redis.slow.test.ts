/**
 * The program that migrates values from Redis to a node. A second node stands in for Redis, unless a test needs a real
 * one.
 */

import { join } from 'node:path'
import type { Redis } from 'ioredis'
import { expect, it } from 'vitest'
import type { NodeOptions } from '../../src/node/create-node.ts'
import { describeTogether } from '../support/cleanup.ts'
import { startRedisNode } from '../support/nodes.ts'
import { spawnProgram } from '../support/programs.ts'
import { HAS_REDIS, startRealRedis } from './real-redis.ts'
import { redis } from './redis-socket.ts'

const EXAMPLE = join(import.meta.dirname, '../../scripts/examples/from-redis.js')

async function node(options: NodeOptions = {}): Promise<readonly [client: Redis, url: string]> {
  const { redisUrl } = await startRedisNode(options)
  return [redis(redisUrl, { lazyConnect: true }), redisUrl]
}

async function realRedis(): Promise<readonly [client: Redis, url: string]> {
  const socket = await startRealRedis()
  return [redis(socket), socket]
}

async function move(...urls: readonly string[]): Promise<{ code: unknown; stdout: string; lines: readonly string[] }> {
  const { ended, stdout, stderr } = spawnProgram(process.execPath, [EXAMPLE, ...urls])
  return { code: (await ended).code, stdout: stdout.text, lines: stderr.text.split('\n').filter(Boolean).sort() }
}

describeTogether('the move from a Redis', () => {
  it('copies values with their types and times to live, and replaces them in a later run', async () => {
    const [[source, from], [target, to]] = [await node(), await node()]
    await source.set('a', Buffer.from([0, 255]))
    await source.set('b', '1', 'EX', 1_000)
    await source.hset('cart', 'milk', 2, '__proto__', 1)
    await source.expire('cart', 1_000)
    await source.sadd('online', 'ada')
    await source.zadd('board', 1.5, 'ada', 'inf', 'bob')
    await target.multi().sadd('online', 'bob').expire('online', 50).set('board', 'text').sadd('a', 'm').exec()
    await target.hset('cart', 'tea', 1)
    expect(await move(from, to)).toEqual({
      code: 0,
      stdout: 'Copied 5 values. Others, which stay behind: 0\n',
      lines: [],
    })
    expect(await target.keys('*')).toEqual(['a', 'b', 'board', 'cart', 'online'])
    expect(await target.getBuffer('a')).toEqual(Buffer.from([0, 255]))
    expect(await target.hmget('cart', 'milk', '__proto__', 'tea')).toEqual(['2', '1', null])
    expect(await target.smembers('online')).toEqual(['ada'])
    expect(await target.zrange('board', 0, -1, 'WITHSCORES')).toEqual(['ada', '1.5', 'bob', 'inf'])
    const ttls = await Promise.all(['a', 'b', 'cart', 'online'].map((key) => target.ttl(key)))
    expect(ttls).toEqual([-1, expect.closeTo(1_000, -2), expect.closeTo(1_000, -2), -1])
  })

  it('keeps an earlier copy if the node refuses the later one', async () => {
    const [[source, from], [target, to]] = [await node(), await node({ valueBytesMax: 100, respPrefix: 'app/' })]
    await target.multi().set('text', 'old').hset('hash', 'f', 'old').sadd('set', 'old').expire('set', 1_000).exec()
    await source.set('text', 'x'.repeat(101))
    await source.hset('hash', 'f', 'x'.repeat(101))
    await source.sadd('set', 'new', 'x'.repeat(101))
    expect(await move(from, to)).toEqual({
      code: 1,
      stdout: 'Copied 0 values. Others, which stay behind: 3\n',
      lines: ['hash', 'set', 'text'].map((key) =>
        expect.stringMatching(`^${key} stays behind: ERR string exceeds maximum allowed size .*raise valueBytesMax`),
      ),
    })
    const kept = [target.get('text'), target.hget('hash', 'f'), target.smembers('set'), target.ttl('set')]
    expect(await Promise.all(kept)).toEqual(['old', 'old', ['old'], expect.closeTo(1_000, -2)])
  })

  it.runIf(HAS_REDIS)('reports every value that a node cannot store', async () => {
    const [[source, from], [target, to]] = [await realRedis(), await node()]
    const [one, other] = [Buffer.from([0xfe]), Buffer.from([0xff])]
    await target.multi().sadd('grown', 'old').hset('fields', 'f', 'old').exec()
    await source.sadd('grown', ...Array.from({ length: 2_500 }, (_, index) => index))
    await source.multi().mset(one, 1, other, 2).hset('fields', one, 1, other, 2).sadd('members', one, other).exec()
    await source.multi().zadd('scores', 1, one).lpush('jobs', 1).zadd('board', 2, 'ada').select(3).set('a', 1).exec()
    const { code, stdout, lines } = await move(from, to)
    expect(code).toBe(1)
    expect(stdout).toBe('Copied 2 values. Others, which stay behind: 6\n')
    expect(lines).toEqual(
      [
        /^"\\xfe" stays behind: .* UTF-8/,
        /^"\\xff" stays behind: .* UTF-8/,
        /^Database 3 has 1 keys/,
        /^fields stays behind: .* UTF-8/,
        /^jobs stays behind: .* list/,
        /^members stays behind: .* UTF-8/,
        /^scores stays behind: .* UTF-8/,
      ].map((line) => expect.stringMatching(line)),
    )
    const kept = [target.keys('*'), target.scard('grown'), target.hgetall('fields'), target.zscore('board', 'ada')]
    expect(await Promise.all(kept)).toEqual([['board', 'fields', 'grown'], 2_500, { f: 'old' }, '2'])
  })

  it('exits with 2 if it cannot use the node', async () => {
    const [[source, from], [, to]] = [await node(), await node({ secret: 'a-secret-of-at-least-thirty-two-letters' })]
    await source.set('a', '1')
    expect(await move(from, to)).toEqual({ code: 2, stdout: '', lines: [expect.stringMatching(/NOAUTH/)] })
  })
})
