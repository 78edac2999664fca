/** What Redis clients see of the memory: the limit and its refusals, the figures of `INFO`, and long replies. */

import type { Redis } from 'ioredis'
import { describe, expect, it } from 'vitest'
import type { NodeOptions } from '../../src/node/create-node.ts'
import { scratchFolder } from '../support/cleanup.ts'
import { FILLER, fill, SMALL } from '../support/full-store.ts'
import { eventually, startRedisNode } from '../support/nodes.ts'
import { redis, redisSocket } from './redis-socket.ts'

const OOM = /^OOM command not allowed when used memory > 'maxmemory'\. Reason: the memory limit of this node/
const TOO_MUCH = /^ERR the reply needs too much memory: .* Read in parts/
/** The script of rate-limit-redis that counts a call. */
const COUNT_SCRIPT = '895b92e1712734e1b464999be23953485475357b'
const MIB = 2 ** 20

async function start(options: NodeOptions = {}) {
  const node = await startRedisNode({ respAllow: ['local', 'flush'], ...options })
  return { node, client: redis(node.redisUrl) }
}

async function startFull() {
  const { node, client } = await start(SMALL)
  await client.set('k', 'v')
  await fill(node)
  return { node, client }
}

async function info(client: Redis, ...sections: string[]): Promise<Record<string, string>> {
  const lines = (await client.info(...sections)).split('\r\n')
  return Object.fromEntries(lines.map((line) => line.split(':')))
}

describe('at the memory limit', () => {
  it.each(['SET new v', 'MSET a 1 b 2', 'INCR n', 'HSET h f v', 'SADD s m', 'ZADD z 1 m', 'APPEND k v', 'SETNX new v'])(
    '%s is refused with OOM',
    async (line) => {
      const { client } = await startFull()
      const [name = '', ...args] = line.split(' ')
      await expect(client.call(name, ...args)).rejects.toThrow(OOM)
    },
  )

  it('a command that the node writes in parts is refused as a whole', async () => {
    const { client } = await start({})
    const members = Array.from({ length: 12_000 }, (_, at) => `m${at}`)
    await client.sadd('source', members)
    await client.config('SET', 'maxmemory', '1000')
    await expect(client.rename('source', 'target')).rejects.toThrow(OOM)
    await expect(client.sadd('other', members)).rejects.toThrow(OOM)
    expect(await client.scard('source')).toBe(12_000)
    expect(await client.exists('target', 'other')).toBe(0)
  })

  it('a script is refused with OOM', async () => {
    const { client } = await startFull()
    await expect(client.evalsha(COUNT_SCRIPT, 1, 'calls', 1_000)).rejects.toThrow(OOM)
  })

  it('each command of a pipeline gets its own reply, and reads and deletes continue', async () => {
    const { client } = await startFull()
    const replies = await client.pipeline().set('a', '1').set('b', '1').get('k').expire('k', 60).del('k').exec()
    const oom = expect.stringMatching(OOM)
    expect(replies?.map(([error, reply]) => error?.message ?? reply)).toEqual([oom, oom, 'v', 1, 1])
  })

  it('a transaction that may add data is discarded as a whole', async () => {
    const { client } = await startFull()
    const failure = await client
      .multi()
      .del('k')
      .set('k', 'longer')
      .exec()
      .catch((error) => error)
    expect(failure.message).toEqual(expect.stringMatching(/^EXECABORT/))
    expect(failure.previousErrors[0].message).toEqual(expect.stringMatching(OOM))
    expect(await client.multi().get('k').del('k').exec()).toEqual([
      [null, 'v'],
      [null, 1],
    ])
  })

  it('a transaction is discarded if the limit was reached after its commands were queued', async () => {
    const { node, client } = await start(SMALL)
    const { ask } = await redisSocket(node.redisUrl)
    await ask('SET k v\nMULTI\nDEL k\nSET k longer\n', '+QUEUED\r\n+QUEUED\r\n')
    await fill(node)
    expect(await ask('EXEC\n', '\r\n')).toMatch(/^-EXECABORT Transaction discarded because of: OOM /)
    expect(await client.get('k')).toBe('v')
  })

  it('a transaction that reaches the limit runs to its end', async () => {
    const { client } = await start(SMALL)
    const replies = await client.multi().set('a', 'x'.repeat(SMALL.memoryBytesMax)).set('b', '1').incr('c').exec()
    expect(replies?.map(([error, reply]) => error ?? reply)).toEqual(['OK', 'OK', 1])
    await expect(client.set('d', '1')).rejects.toThrow(OOM)
  })
})

describe('maxmemory', () => {
  it('is the limit of the node, for all its clients', async () => {
    const { node, client } = await start(SMALL)
    expect(await client.config('GET', 'maxmemory')).toEqual(['maxmemory', String(SMALL.memoryBytesMax)])
    await client.config('SET', 'maxmemory', '100kb')
    expect(await client.config('GET', 'maxmemory')).toEqual(['maxmemory', '102400'])
    expect(await fill(node)).toMatchObject({ code: 'ERR_MEMORY_FULL', message: expect.stringContaining('100 KiB') })
    await client.config('SET', 'maxmemory', '0')
    expect(await client.set('new', 'v')).toBe('OK')
    expect(node.status().memory?.limitBytes).toBeUndefined()
  })

  it('accepts writes again after FLUSHALL', async () => {
    const { client } = await startFull()
    await client.flushall()
    expect(await client.set('new', 'v')).toBe('OK')
  })

  it('stays within what a node can announce to its peers', async () => {
    const { node, client } = await start()
    const other = await startRedisNode({ name: 'b', seeds: [node.url], memoryBytesMax: 0 })
    await client.config('SET', 'maxmemory', '999999999999999gb')
    await eventually(() => other.status().memory?.limitBytes === 2 ** 50)
  })

  it.each([
    [[], 'noeviction'],
    [['other/'], 'noeviction'],
    [['app/cache:'], 'prefixes-lrm'],
    [['app/'], 'allkeys-lrm'],
  ])('with the evictPrefixes %j has the policy %s, and refuses any other', async (evictPrefixes, policy) => {
    const { client } = await start({ respPrefix: 'app/', evictPrefixes })
    expect(await client.config('GET', 'maxmemory-policy')).toEqual(['maxmemory-policy', policy])
    expect((await info(client, 'memory')).maxmemory_policy).toBe(policy === 'noeviction' ? policy : 'volatile-lrm')
    expect(await client.config('SET', 'maxmemory-policy', policy)).toBe('OK')
    await expect(client.config('SET', 'maxmemory-policy', 'allkeys-lru')).rejects.toThrow('evictPrefixes')
  })
})

describe('eviction', () => {
  it.each(['\0tags\0', '\x01tags\x01'])('spares the tags of Symfony, which are marked by %j', async (mark) => {
    const { client } = await start({ ...SMALL, evictPrefixes: ['app:'] })
    for (const key of [`app:${mark}news`, 'app:other']) await client.sadd(key, 'app:page')
    for (let at = 0; await client.exists('app:other'); at++) await client.set(`app:${at}`, 'x'.repeat(5_000))
    expect(await client.smembers(`app:${mark}news`)).toEqual(['app:page'])
  })
})

describe('CONFIG SET', () => {
  it('accepts all that CONFIG GET shows, in one command', async () => {
    const { client } = await start(SMALL)
    expect(await client.call('CONFIG', 'SET', ...((await client.config('GET', '*')) as string[]))).toBe('OK')
  })

  it.each(['appendonly yes', 'notify-keyspace-events ?', 'maxmemory 2gb', 'timeout'])(
    'changes nothing if it refuses %s',
    async (words) => {
      const { client } = await start(SMALL)
      const before = await client.config('GET', '*')
      await expect(client.call('CONFIG', 'SET', 'maxmemory', '1gb', ...words.split(' '))).rejects.toThrow('ERR')
      expect(await client.config('GET', '*')).toEqual(before)
    },
  )
})

describe('a transaction that is larger than the memory limit', () => {
  it('is refused as a whole by an empty node', async () => {
    const { client } = await start(SMALL)
    const transaction = client.multi()
    for (let at = 0; at < 50; at++) transaction.set(`${at}`, 'x'.repeat(10_000))
    await expect(transaction.exec()).rejects.toThrow('OOM')
    expect(await client.dbsize()).toBe(0)
  })
})

describe('INFO', () => {
  it('counts the keys with an expiry, and averages their time to live', async () => {
    const { client } = await start()
    await client.pipeline().set('a', 1, 'EX', 3_600).sadd('s', 'm').expire('s', 7_200).set('b', 1).exec()
    const [, averageMs] = /^keys=3,expires=2,avg_ttl=(\d+)$/.exec((await info(client, 'keyspace')).db0 ?? '') ?? []
    expect(Math.round(Number(averageMs) / 600_000)).toBe(9)
  })

  it('reports the memory that the limit counts, and its ratio to the resident memory', async () => {
    const { node, client } = await startFull()
    const figures = await info(client, 'memory')
    expect(Number(figures.used_memory)).toBe(node.status().memory?.usedBytes)
    expect(Number(figures.maxmemory)).toBe(SMALL.memoryBytesMax)
    const ratio = Number(figures.used_memory_rss) / Number(figures.used_memory)
    expect(figures.mem_fragmentation_ratio).toBe(ratio.toFixed(2))
  })

  it('counts evicted keys until CONFIG RESETSTAT', async () => {
    const { client } = await start({ ...SMALL, evictPrefixes: [FILLER] })
    for (let at = 0; at < 50; at++) await client.set(`${FILLER}${at}`, 'x'.repeat(10_000))
    const [evicted, kept] = (await client.multi().info('stats').dbsize().exec())?.map(([, reply]) => reply) ?? []
    expect(kept).toBeLessThan(30)
    expect(evicted).toContain(`evicted_keys:${50 - Number(kept)}\r\n`)
    await client.config('RESETSTAT')
    expect((await info(client, 'stats')).evicted_keys).toBe('0')
  })

  it('reports a log only if the node has one', async () => {
    const nodes = [await start(), await start({ dataDir: scratchFolder() })]
    const enabled = nodes.map(async ({ client }) => (await info(client, 'persistence')).aof_enabled)
    expect(await Promise.all(enabled)).toEqual(['0', '1'])
  })

  it('counts a client that waits as blocked', async () => {
    const { node, client } = await start()
    const { socket } = await redisSocket(node.redisUrl)
    // WAIT keeps waiting for a member that has stopped.
    await startRedisNode({ name: 'b', seeds: [node.url] }).then((other) => other.close())
    socket.write('SET k v\nWAIT 1 0\n')
    await eventually(async () => (await info(client, 'clients')).blocked_clients === '1')
  })
})

describe('DBSIZE and RANDOMKEY', () => {
  it('cover only the keys of their database and prefix, even after a restart', async () => {
    const options = { respPrefix: 'app/', dataDir: scratchFolder() }
    const { node } = await start(options)
    await node.batch(Array.from({ length: 3_000 }, (_, at) => ({ type: 'put', key: `app/${at}`, value: 1 })))
    await node.put('outside', 1)
    await node.put('app/@db/99/none', 1)
    await node.put('app/@db/1/plain', 1)
    await node.counter('app/@db/1/counter').add(1)
    await node.close()
    const { node: next, client } = await start(options)
    const one = redis(`${next.redisUrl}/1`)
    expect(await client.dbsize()).toBe(3_000)
    expect(await one.dbsize()).toBe(2)
    const picked = await Promise.all(Array.from({ length: 64 }, () => one.randomkey()))
    expect(new Set(picked)).toEqual(new Set(['plain', 'counter']))
  })
})

describe('a long reply', () => {
  async function startWithLargeField() {
    const { node, client } = await start({ memoryBytesMax: 64 * MIB })
    await client.hset('h', 'f', 'x'.repeat(MIB))
    const read = (times: number): Promise<unknown[]> => client.hmget('h', ...Array<string>(times).fill('f'))
    return { node, client, read }
  }

  it('is refused above the budget, and the connection stays usable', async () => {
    const { client, read } = await startWithLargeField()
    await expect(read(10_000)).rejects.toThrow(TOO_MUCH)
    expect((await read(20)).length).toBe(20)
    expect(await client.ping()).toBe('PONG')
  })

  it('waits until a client whose unread replies fill the budget is disconnected', async () => {
    const { node, client, read } = await startWithLargeField()
    const { socket } = await redisSocket(node.redisUrl)
    socket.pause()
    socket.write(`HMGET h${' f'.repeat(30)}\n`)
    await eventually(async () => (await client.info('commandstats')).includes('cmdstat_hmget'))
    expect(await read(20)).toHaveLength(20)
    expect(await client.info('clients')).toContain('connected_clients:1')
  })

  it('that is built in slices is refused in the same way', async () => {
    const { client } = await start()
    for (let at = 0; at < 11_000; at += 500)
      await client.hset('h', ...Array.from({ length: 500 }, (_, field) => [at + field, 'x'.repeat(3_200)]).flat())
    await client.config('SET', 'maxmemory', '64mb')
    await expect(client.hgetall('h')).rejects.toThrow(TOO_MUCH)
    expect(await client.hkeys('h')).toHaveLength(11_000)
  })
})
