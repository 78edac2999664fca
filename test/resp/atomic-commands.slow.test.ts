/** Read-modify-write commands such as `GETDEL`, and transactions on one key, on real nodes. */

import type { Redis } from 'ioredis'
import { describe, expect, it } from 'vitest'
import { seededRng } from '../../sim/seeded-rng.ts'
import type { NodeOptions } from '../../src/node/create-node.ts'
import { eventually, startClient, startCluster, startRedisNode } from '../support/nodes.ts'
import { HAS_REDIS, startRealRedis } from './real-redis.ts'
import { redis, redisSocket } from './redis-socket.ts'

const WARNING = /respAllow: local\. Warning: that makes SET NX locks unsafe/

/** Sends the commands as one pipeline. An error becomes its text. */
function ask(client: Redis, ...lines: readonly string[]): Promise<unknown[]> {
  const shown = (reply: unknown): unknown => {
    if (Array.isArray(reply)) return reply.map(shown)
    return reply instanceof Error ? reply.message : reply
  }
  const send = ([name = '', ...args]: string[]): Promise<unknown> => client.call(name, ...args).then(shown, shown)
  return Promise.all(lines.map((line) => send(line.split(' '))))
}

async function last(client: Redis, ...lines: readonly string[]): Promise<unknown> {
  return (await ask(client, ...lines)).at(-1)
}

async function single(options: NodeOptions = {}): Promise<Redis> {
  return redis((await startRedisNode(options)).redisUrl)
}

async function three() {
  const nodes = await startCluster('abc', { resp: '127.0.0.1:0', faults: true })
  await nodes[0].setVoters(['a', 'b', 'c'])
  const clients = nodes.map(({ redisUrl }) => redis(String(redisUrl))) as [Redis, Redis, Redis]
  for (const node of nodes) await node.get('ready', { agree: true })
  return { nodes, clients }
}

describe('a command on one string', () => {
  it.each([[[]], [['local']]] as const)('compares values, with the permissions %j', async (respAllow) => {
    const client = await single({ respAllow: [...respAllow] })
    const script: readonly (readonly [line: string, reply: unknown])[] = [
      ['SET k a IFEQ a', null],
      ['DELEX k IFNE a', 0],
      ['SET k a IFNE b', 'OK'],
      ['SET k b IFNE a', null],
      ['SET k b IFEQ x GET', 'a'],
      ['SET k b IFEQ a GET EX 100', 'a'],
      ['SET k c IFEQ b KEEPTTL', 'OK'],
      ['TTL k', expect.closeTo(100, -2)],
      ['DELEX k IFEQ b', 0],
      ['DELIFEQ k b', 0],
      ['DELIFEQ k c', 1],
      ['MSETNX k d', 1],
      ['MSETNX k e', 0],
      ['DELEX k IFNE d', 0],
      ['DELEX k IFEQ d', 1],
      ['SET k a NX IFEQ a', 'ERR syntax error'],
      ['SET k a IFEQ', 'ERR syntax error'],
      ['DELEX k IFEQ', 'ERR syntax error'],
      ['DELEX k IFDEQ 0', expect.stringContaining('no digests')],
      ['HSET k f 1', 1],
      ['GETDEL k', expect.stringMatching(/^WRONGTYPE/)],
      ['DELEX k', 1],
    ]
    const replies = await ask(client, ...script.map(([line]) => line))
    expect(script.map(([line], at) => [line, replies[at]])).toEqual(script)
  })

  it('keeps the exact expiry where Redis does', async () => {
    const client = await single()
    const moment = await last(client, 'SET k 1 EX 100', 'PEXPIRETIME k')
    await ask(client, 'APPEND k 2', 'SETRANGE k 0 3', 'SET k 5 KEEPTTL GET', 'WATCH k', 'MULTI', 'INCR k', 'EXEC')
    const replies = await ask(client, 'PEXPIRETIME k', 'GETSET k 1', 'PEXPIRETIME k')
    expect(replies).toEqual([moment, '6', -1])
  })

  it.runIf(HAS_REDIS)('gets the replies of a real Redis, alone and in transactions', async () => {
    const clients = [await single(), redis(await startRealRedis())]
    const rng = seededRng(1)
    const pick = (lines: readonly string[]): string => lines[Math.floor(rng() * lines.length)] ?? ''
    const alone = [
      ...['GETDEL k', 'GETSET k 7', 'APPEND k 1', 'SETRANGE k 1 x', 'MSETNX k 2', 'SETNX k 0', 'SET k 3 GET'],
      ...['SET k 4 NX GET', 'SET k 5 XX GET KEEPTTL', 'SET k 6', 'SET k 8 EX 5000', 'SET k 9 PXAT 1', 'DEL k'],
      ...['GET k', 'MGET k k', 'EXISTS k', 'STRLEN k', 'TYPE k', 'EXPIRE k 9000', 'EXPIRE k 0', 'PERSIST k'],
      ...['GETEX k EX 7000', 'MSET k 1 k 2', 'PING', 'SET k 1 EX 0'],
    ]
    const inside = [...alone, 'INCR k', 'DECRBY k 3', 'INCRBYFLOAT k 0.5', 'UNWATCH']
    for (let round = 0; round < 150; round++) {
      const queued = Array.from({ length: Math.floor(5 * rng()) }, () => pick(inside))
      const lines = [pick(alone), 'WATCH k', 'MULTI', ...queued, 'EXEC', 'GET k', 'TTL k']
      const [own = [], real = []] = await Promise.all(clients.map((client) => ask(client, ...lines)))
      const [ownTtl, realTtl] = [own.pop(), real.pop()].map((seconds) => Math.round(Number(seconds) / 1_000))
      expect(own, lines.join('; ')).toEqual(real)
      expect(ownTtl, lines.join('; ')).toEqual(realTtl)
    }
  })

  it('takes effect once if several nodes receive it concurrently', async () => {
    const { clients } = await three()
    const atAll = (line: (at: number) => string) => Promise.all(clients.map((client, at) => last(client, line(at))))
    for (const line of ['GETDEL code', 'DELEX code IFEQ new', 'DELIFEQ code new', 'SET code used IFEQ new']) {
      await clients[0].getset('code', 'new')
      expect((await atAll(() => line)).filter(Boolean), line).toHaveLength(1)
    }
    expect((await atAll(() => 'APPEND log x')).sort()).toEqual([1, 2, 3])
    const replaced = await atAll((at) => `GETSET turn ${at}`)
    expect([...replaced, await clients[0].getdel('turn')].sort()).toEqual(['0', '1', '2', null])
  })
})

describe('a hot key', () => {
  it('serves all its clients, each with the reply to its own command', async () => {
    const { nodes } = await three()
    const clients = nodes.flatMap(({ redisUrl }) => Array.from({ length: 20 }, () => redis(String(redisUrl))))
    const lengths = await Promise.all(clients.map((client, at) => client.append('log', String.fromCharCode(48 + at))))
    const log = String(await clients[0]?.getdel('log'))
    expect(lengths.map((length) => log.charCodeAt(length - 1) - 48)).toEqual(clients.map((_, at) => at))
  })
})

describe('a transaction on one key', () => {
  it('loses no increment among three nodes', async () => {
    const { clients } = await three()
    const addOne = async (client: Redis): Promise<unknown> => {
      const count = Number(await last(client, 'WATCH n', 'GET n'))
      return client
        .multi()
        .set('n', count + 1)
        .exec()
    }
    const work = async (client: Redis): Promise<void> => {
      for (let round = 0; round < 10; round++) await eventually(() => addOne(client))
    }
    await Promise.all(clients.map(work))
    expect(await last(clients[0], 'WATCH n', 'GET n')).toBe('30')
  })

  it('runs nothing if its key has changed since WATCH', async () => {
    const { redisUrl } = await startRedisNode()
    const [client, other] = [redis(redisUrl), redis(redisUrl)]
    for (const change of ['SET k old', 'GETSET k old', 'EXPIRE k 100', 'DEL k', 'INCR k']) {
      await ask(client, 'SET k 1', 'WATCH k')
      await ask(other, change)
      expect(await last(client, 'MULTI', 'SET k new', 'EXEC'), change).toBeNull()
      expect(await client.get('k')).not.toBe('new')
    }
  })

  it('grants a lock with SETNX and EXPIRE on only one node', async () => {
    const { clients } = await three()
    const locking = clients.map((client) => last(client, 'MULTI', 'SETNX lock me', 'EXPIRE lock 60', 'EXEC'))
    expect((await Promise.all(locking)).map(String).sort()).toEqual(['0,1', '0,1', '1,1'])
  })

  it.each([
    ['SET k 0 NX GET', null],
    ['SET k 0 IFNE nx', 'OK'],
  ])('runs %s before the increment that follows it', async (line, reply) => {
    expect(await last(await single(), 'MULTI', line, 'INCR k', 'EXEC')).toEqual([reply, 1])
  })

  it('is refused as a whole if it cannot be atomic, with a warning about the workaround', async () => {
    const client = await single()
    await ask(client, 'INCR counter', 'HSET hash f 1')
    const refused = [
      ['WATCH a', 'MULTI', 'SET a 1', 'SET b 1', 'EXEC'],
      ['WATCH a', 'MULTI', 'SET a 1', 'SADD a m', 'EXEC'],
      ['MULTI', 'SET a 1', 'GETDEL b', 'EXEC'],
      ['MSETNX a 1 b 1'],
      ['MULTI', 'GETSET counter 0', 'EXEC'],
      ['RENAME counter a'],
    ]
    for (const lines of refused) expect(await last(client, ...lines), String(lines)).toMatch(WARNING)
    for (const keys of ['a b', 'counter', 'hash']) {
      const replies = await ask(client, `WATCH ${keys}`, 'MULTI', 'SET a 1', 'EXEC')
      expect(replies).toEqual([expect.stringMatching(WARNING), 'OK', 'QUEUED', expect.stringMatching(/^EXECABORT/)])
    }
    expect(await ask(client, 'KEYS *', 'GET counter')).toEqual([['counter', 'hash'], '1'])
    expect(await last(client, 'WATCH a b', 'UNWATCH', 'MULTI', 'SET a 1', 'EXEC')).toEqual(['OK'])
  })

  it.each(['GETDEL counter', 'GETSET counter 0'])('replaces %s, as its error advises', async (line) => {
    const client = await single()
    const refusal = await last(client, 'INCR counter', line)
    expect(refusal).toMatch(/^ERR \w+ is refused: .* in one MULTI/)
    expect(refusal).not.toContain('respAllow')
    expect(await last(client, 'MULTI', 'GET counter', 'DEL counter', 'EXEC')).toEqual(['1', 1])
  })

  it('writes nothing without a quorum, and says so', async () => {
    const { nodes, clients } = await three()
    const [watching, pipelining] = [clients[2], redis(String(nodes[2].redisUrl))]
    await ask(watching, 'GETSET k old', 'WATCH k')
    await startClient(nodes[2].url).admin.fault(['a', 'b'])
    const replies = await Promise.all([
      last(watching, 'MULTI', 'SET k new', 'EXEC'),
      ask(pipelining, 'WATCH k', 'MULTI', 'SET k new', 'EXEC'),
    ])
    expect(replies).toEqual([
      expect.stringMatching(/^NOREPLICAS .*nothing was written$/),
      [expect.stringMatching(/^NOREPLICAS/), 'OK', 'QUEUED', expect.stringMatching(/^EXECABORT .*WATCH has failed/)],
    ])
    expect(await watching.get('k')).toBe('old')
  })

  it('replies in the protocol version of its client', async () => {
    const { ask: send } = await redisSocket((await startRedisNode()).redisUrl)
    const replies = await send('HELLO 3\r\nWATCH k\r\nMULTI\r\nGET k\r\nSET k 1\r\nEXEC\r\nPING\r\n', '+PONG\r\n')
    expect(replies).toContain('+QUEUED\r\n*2\r\n_\r\n+OK\r\n+PONG')
  })

  it('tells a read-only token that WATCH needs the right to write', async () => {
    const node = await startRedisNode({ secret: 'S'.repeat(40) })
    const client = redis(node.redisUrl, { password: await node.token({ name: 'ada', read: '' }) })
    expect(await last(client, 'WATCH k')).toMatch(/^NOPERM .*needs the right to write/)
  })
})
