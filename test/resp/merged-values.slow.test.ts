/** Counters, hashes, sets and sorted sets of Redis clients: two nodes change one at the same time, and lose nothing. */

import { Redis } from 'ioredis'
import { createClient } from 'redis'
import { afterEach, describe, expect, it } from 'vitest'
import { connect } from '../../src/client/index.ts'
import { createNode, type HearsayNode, type NodeOptions } from '../../src/node/create-node.ts'

const cleanups: (() => unknown)[] = []

afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup()
})

interface TestNode {
  readonly made: HearsayNode
  readonly client: Redis
}

async function node(options: NodeOptions = {}): Promise<TestNode> {
  const common: NodeOptions = {
    name: 'n1',
    listen: '127.0.0.1:0',
    resp: '127.0.0.1:0',
    logLevel: 'silent',
    faults: true,
  }
  const made = await createNode({ ...common, ...options })
  const client = new Redis(made.redisUrl ?? '', { maxRetriesPerRequest: 0, retryStrategy: () => null })
  client.on('error', () => {})
  cleanups.push(
    () => made.close(),
    () => client.disconnect(),
  )
  return { made, client }
}

/** Two nodes, and a function that cuts the link between them, or heals it. */
async function pair(): Promise<readonly [one: TestNode, two: TestNode, cut: (isCut: boolean) => Promise<void>]> {
  const one = await node()
  const two = await node({ name: 'n2', seeds: [one.made.url] })
  const operator = connect(one.made.url, { discover: false })
  cleanups.push(() => operator.close())
  return [one, two, (isCut) => operator.admin.fault(isCut ? ['n2'] : [])]
}

/** Sends commands as a person types them. Errors are their texts. */
async function ask(client: Redis, ...lines: readonly string[]): Promise<unknown[]> {
  const asked = lines.map((line) => {
    const [name = '', ...args] = line.split(' ')
    return client.call(name, ...args).catch((error: Error) => error.message)
  })
  return Promise.all(asked)
}

describe('two nodes', () => {
  it('accept increments, fields, members and scores on both sides of a partition', async () => {
    const [one, two, cut] = await pair()
    const reads = ['GET stock', 'HGETALL cart', 'SMEMBERS online', 'ZRANGE board 0 -1 WITHSCORES']
    const agree = async (expected: readonly unknown[]): Promise<void> => {
      for (const { client } of [one, two]) await expect.poll(() => ask(client, ...reads)).toEqual(expected)
    }
    await ask(one.client, 'SET stock 100', 'HSET cart milk 1 tea 2', 'SADD online ada bob', 'ZADD board 5 ada 3 bob')
    await agree(['100', ['milk', '1', 'tea', '2'], ['ada', 'bob'], ['bob', '3', 'ada', '5']])
    await cut(true)
    await ask(one.client, 'INCRBY stock 7', 'HINCRBY cart milk 2', 'SADD online bob', 'ZINCRBY board 1 ada')
    await ask(
      two.client,
      'DECR stock',
      'HINCRBY cart milk 3',
      'HDEL cart tea',
      'SREM online bob',
      'ZINCRBY board 1 ada',
    )
    await ask(two.client, 'ZADD board 4 dan', 'SADD online eve')
    expect(await ask(one.client, 'GET stock')).toEqual(['107'])
    await cut(false)
    const scores = ['bob', '3', 'dan', '4', 'ada', '7']
    await agree(['106', ['milk', '6'], ['ada', 'bob', 'eve'], scores])
  })

  it('can both initialize one expiring counter, and their counts add up', async () => {
    const [one, two, cut] = await pair()
    await cut(true)
    const begin = 'SET calls 0 EX 60 NX'
    expect(await Promise.all([one, two].map(({ client }) => ask(client, begin, 'INCR calls', begin)))).toEqual([
      ['OK', 1, null],
      ['OK', 1, null],
    ])
    await cut(false)
    await expect.poll(() => ask(two.client, 'GET calls')).toEqual(['2'])
    expect(await two.client.ttl('calls')).toBeGreaterThan(50)
  })
})

describe('a Redis client', () => {
  it('finds each value once and by its type, and changes it only by the commands of that type', async () => {
    const { made, client } = await node({ respPrefix: 'app/' })
    await ask(client, 'INCR n', 'HSET h f 1', 'SADD s m', 'ZADD z 1.5 m')
    expect(await ask(client, 'KEYS *', 'DBSIZE', 'SCAN 0 TYPE hash', 'TYPE n', 'TYPE h', 'TYPE s', 'TYPE z')).toEqual([
      ['h', 'n', 's', 'z'],
      4,
      ['0', ['h']],
      ...['string', 'hash', 'set', 'zset'],
    ])
    for (const line of ['GET h', 'INCR h', 'HGET s f', 'SADD z x', 'ZADD n 1 x', 'HLEN n', 'HDEL s f', 'STRLEN z'])
      expect((await ask(client, line))[0], line).toMatch(/^WRONGTYPE /)
    for (const line of ['GETEX h EX 50', 'GETEX s', 'SINTERCARD 1 z', 'SINTERCARD 2 none z'])
      expect((await ask(client, line))[0], line).toMatch(/^WRONGTYPE /)
    expect(await ask(client, 'TTL h')).toEqual([-1])
    expect(await made.get('app/h')).toEqual({ f: 1 })
    expect(await ask(client, 'MGET h n', 'SET h x', 'HLEN s', 'DEL n h s z', 'DBSIZE')).toEqual([
      [null, '1'],
      'OK',
      expect.stringMatching(/^WRONGTYPE /),
      4,
      0,
    ])
  })

  it('changes several values in one step, and reads them within it', async () => {
    const { client } = await node()
    const replies = await client
      .multi([
        ['hset', 'order', 'n', '1'],
        ['hincrby', 'order', 'n', '1'],
        ['sadd', 'orders', 'order'],
        ['incr', 'count'],
        ['get', 'count'],
        ['hgetall', 'order'],
      ])
      .exec()
    expect(replies?.map(([error, reply]) => error ?? reply)).toEqual([1, 2, 1, 1, '1', { n: '2' }])
  })

  it('sees the earlier writes of its transaction, even in commands that read all keys', async () => {
    const { client } = await node()
    await client.set('a', '1')
    const lines = ['dbsize', 'set b 1', 'dbsize', 'keys *', 'scan 0', 'del a b', 'randomkey', 'keys *', 'set c 1']
    const replies = await client.multi(lines.map((line) => line.split(' '))).exec()
    const all = ['a', 'b']
    expect(replies?.map(([error, reply]) => error ?? reply)).toEqual([1, 'OK', 2, all, ['0', all], 2, null, [], 'OK'])
    expect(await ask(client, 'DBSIZE', 'SET d 1', 'KEYS *')).toEqual([1, 'OK', ['c', 'd']])
  })

  it('gets a reason if a command is atomic on one node only, and may use it if the node allows it', async () => {
    const lines = ['HSETNX h f 1', 'SPOP s', 'SMOVE s t m', 'ZPOPMIN z', 'ZADD z NX 1 m', 'SUNIONSTORE s t']
    const { client } = await node()
    for (const line of lines) expect((await ask(client, line))[0], line).toMatch(/is refused: .* respAllow: local/)
    const open = (await node({ respAllow: ['local'] })).client
    await ask(open, 'SADD s m', 'ZADD z 1 m', 'HSET h f 1 g 2', 'EXPIRE h 100')
    expect(await ask(open, ...lines)).toEqual([0, 'm', 0, ['m', '1'], 1, 0])
    expect(await ask(open, 'SET text t', 'SMOVE none text m')).toEqual(['OK', 0])
    expect(await ask(open, 'RENAME h i', 'HGETALL i', 'TTL i', 'EXISTS h')).toEqual([
      'OK',
      ['f', '1', 'g', '2'],
      expect.closeTo(100, -2),
      0,
    ])
  })

  it.each(['constructor', '__proto__'])('refuses the inherited property %s as an aggregate', async (name) => {
    const { client } = await node()
    await ask(client, 'ZADD a 1 x', 'ZADD b 2 x')
    const syntaxError = await ask(client, 'ZUNION 2 a b AGGREGATE unknown')
    expect(await ask(client, `ZUNION 2 a b AGGREGATE ${name}`)).toEqual(syntaxError)
  })

  it('combines sorted sets, plain sets among them, and pops and stores members if the node allows it', async () => {
    const { client } = await node({ respAllow: ['local'] })
    await ask(client, 'ZADD a 1 x 2 y', 'ZADD b 3 y 4 z', 'SADD s y z', 'SET text t')
    const replies: Readonly<Record<string, unknown>> = {
      'ZUNION 2 a b WITHSCORES': ['x', '1', 'z', '4', 'y', '5'],
      'ZUNION 2 a s WEIGHTS 2 -inf AGGREGATE MIN WITHSCORES': ['y', '-inf', 'z', '-inf', 'x', '2'],
      'ZINTER 2 a b AGGREGATE MAX WITHSCORES': ['y', '3'],
      'ZDIFF 2 a s': ['x'],
      'ZINTERCARD 3 a b s': 1,
      'SINTERCARD 2 s s LIMIT 1': 1,
      'ZUNIONSTORE all 2 a b': 3,
      'ZRANGESTORE best all 1 -1': 2,
      'ZRANGE best 0 -1 WITHSCORES': ['z', '4', 'y', '5'],
      'ZMPOP 2 none best MAX COUNT 5': [
        'best',
        [
          ['y', '5'],
          ['z', '4'],
        ],
      ],
      'EXISTS best': 0,
      'ZINCRBY all inf x': 'inf',
      'ZINCRBY all 1 x': 'inf',
      'ZADD huge -1e308 x': 1,
      'ZINCRBY huge -8e307 x': '-inf',
      'ZINCRBY all -inf x': 'ERR resulting score is not a number (NaN)',
      'ZUNION 0 a': "ERR at least 1 input key is needed for 'zunion' command",
      'ZUNION 1 a WEIGHTS w': 'ERR weight value is not a float',
      'ZDIFF 1 a WEIGHTS 1': 'ERR syntax error',
      'ZINTER 2 a text': 'WRONGTYPE Operation against a key holding the wrong kind of value',
      'ZUNIONSTORE all 1 a WITHSCORES': 'ERR syntax error',
    }
    expect(await ask(client, ...Object.keys(replies))).toEqual(Object.values(replies))
    expect(['x', 'y']).toContain(await client.call('ZRANDMEMBER', 'a'))
  })

  it('gets native maps, sets and doubles in RESP3', async () => {
    const { made } = await node()
    const client = createClient({ url: made.redisUrl ?? '', RESP: 3 })
    cleanups.push(() => client.destroy())
    await client.on('error', () => {}).connect()
    await client.multi().hSet('h', { a: '1' }).sAdd('s', 'm').zAdd('z', { value: 'm', score: 1.5 }).exec()
    expect(await client.hGetAll('h')).toEqual({ a: '1' })
    expect(await client.sMembers('s')).toEqual(['m'])
    expect(await client.zScore('z', 'm')).toBe(1.5)
    expect(await client.zRangeWithScores('z', 0, -1)).toEqual([{ value: 'm', score: 1.5 }])
  })

  it('gets exact sums of fractions, regardless of the previous value', async () => {
    const { client } = await node()
    await ask(client, 'INCRBYFLOAT n 1000000.7', 'SET n 10', 'HINCRBYFLOAT h f 1000000.7', 'HSET h f 1')
    await ask(client, 'ZINCRBY z 1000000.7 m', 'ZADD z 2 m')
    expect(await ask(client, 'INCRBYFLOAT n 0.1', 'HINCRBYFLOAT h f 0.1', 'ZINCRBY z 0.1 m')).toEqual([
      '10.1',
      '1.1',
      '2.1',
    ])
  })

  it('reads the sum that an increment returned, even after a rename, and can increment any number format', async () => {
    const { client } = await node({ respAllow: ['local'] })
    await ask(client, 'SET tiny 0', 'SET huge 0', 'SET text 1e-7', 'HSET h sign +5 java 1.0E7', 'SET half .5 EX 100')
    await ask(client, 'ZINCRBY z 1e-20 m', 'RENAME z scores')
    const replies: Readonly<Record<string, unknown>> = {
      'INCRBYFLOAT tiny 0.0000001': '0.0000001',
      'INCRBYFLOAT huge 1e22': '10000000000000000000000',
      'HINCRBYFLOAT h tiny -0.0000001': '-0.0000001',
      'HINCRBYFLOAT h sign 2': '7',
      'HINCRBYFLOAT h java 1': '10000001',
      'INCRBYFLOAT half 2': '2.5',
      'TTL half': expect.closeTo(100, -2),
      'MGET tiny huge text': ['0.0000001', '10000000000000000000000', '1e-7'],
      'STRLEN tiny': 9,
      'RENAME h i': 'OK',
      'HMGET i tiny sign java': ['-0.0000001', '7', '10000001'],
      'INCRBYFLOAT tiny -0.0000001': '0',
      'INCRBYFLOAT tiny -1e-20': '0',
      'ZSCORE scores m': '1e-20',
    }
    expect(await ask(client, ...Object.keys(replies))).toEqual(Object.values(replies))
  })

  it('gets the error messages of Redis for invalid options', async () => {
    const { client } = await node({ respAllow: ['local'] })
    await ask(client, 'ZADD z 1 m 2 n', 'SADD s m')
    const replies: Readonly<Record<string, string>> = {
      'ZADD z NX XX 1 m': 'ERR XX and NX options at the same time are not compatible',
      'ZPOPMIN z 1 2': 'ERR syntax error',
      'ZPOPMAX z x': 'ERR value is out of range, must be positive',
      'SPOP s x': 'ERR value is out of range, must be positive',
      'ZRANGE z 0 1 BYSCORE LIMIT 1': 'ERR syntax error',
      'ZRANGE z - + BYLEX BYSCORE': 'ERR syntax error',
      'ZRANGE z 0 1 REV REV': 'ERR syntax error',
      'COPY none none': 'ERR source and destination objects are the same',
    }
    expect(await ask(client, ...Object.keys(replies))).toEqual(Object.values(replies))
  })

  it.each([
    ['9007199254740993', 'DECRBY n 10'],
    ['1700000000000000000', 'INCRBYFLOAT n 1'],
    ['1700000000000000001', 'INCRBYFLOAT n 1e17'],
    ['0', 'INCRBYFLOAT n 1700000000000000001'],
    ['9007199254740993', 'HINCRBY h f -10'],
    ['1700000000000000000', 'HINCRBYFLOAT h f 0.5'],
  ])('gets an error instead of a rounded sum beyond 2^53: %s, %s', async (held, command) => {
    const { client } = await node()
    await ask(client, `SET n ${held}`, `HSET h f ${held}`)
    expect(await ask(client, command)).toEqual([expect.stringContaining('would overflow')])
  })

  it('can count up to 2^53, and can increment only numbers', async () => {
    const { client } = await node()
    await ask(client, 'SET text abc', `SET n ${Number.MAX_SAFE_INTEGER}`, 'HSET h f x')
    expect(await ask(client, 'INCR text', 'INCR n', 'DECR n', 'HINCRBY h f 1', 'INCRBYFLOAT text 1')).toEqual([
      'ERR value is not an integer or out of range',
      expect.stringContaining('would overflow'),
      Number.MAX_SAFE_INTEGER - 1,
      'ERR hash value is not an integer',
      'ERR value is not a valid float',
    ])
  })
})
