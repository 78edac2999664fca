/** Redis clients on real nodes: client libraries, and inline commands as a person types them. */

import { once } from 'node:events'
import type { Socket } from 'node:net'
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Redis } from 'ioredis'
import { createClient } from 'redis'
import { describe, expect, it } from 'vitest'
import { BUDGET_BYTES_MIN } from '../../src/budget/budget-size.ts'
import { atEnd, describeTogether, scratchFolder } from '../support/cleanup.ts'
import { eventually, startRedisNode } from '../support/nodes.ts'
import { ALONE, pair } from './redis-clients-setup.ts'
import { redis, redisSocket } from './redis-socket.ts'

async function sendUntilClosed(socket: Socket, commands: string): Promise<void> {
  while (socket.writable) {
    socket.write(commands)
    await nextTurn()
  }
}

describeTogether('a Redis client', () => {
  it('a client cannot use database 0 after its initial SELECT has failed', async () => {
    const { redisUrl } = await startRedisNode()
    const [early, late] = [await redisSocket(redisUrl), await redisSocket(redisUrl)]
    expect(await early.ask('SELECT 16\nSET k v\n', 'range\r\n')).toMatch(/(-ERR DB index is out of range\r\n){2}/)
    expect(await late.ask('SET k v\nSELECT 16\nGET k\n', 'v\r\n')).toContain('$1\r\nv')
  })

  it('is disconnected by a stopping node instead of getting errors, so that its library waits and retries', async () => {
    const node = await startRedisNode({ dataDir: scratchFolder() })
    const { socket, ask } = await redisSocket(node.redisUrl)
    await ask('SET k v\n', 'OK\r\n')
    const replies: string[] = []
    socket.on('data', (bytes) => replies.push(String(bytes))).on('error', () => {})
    const closed = new Promise((resolve) => socket.on('close', resolve))
    const stopped = node.close()
    await Promise.all([sendUntilClosed(socket, 'GET k\nSET k w\n'), closed, stopped])
    expect(replies.join('')).not.toContain('LOADING')
  })

  it('cannot create a key in a transaction of several keys, unless the node allows it', async () => {
    const [closed, open] = [
      redis((await startRedisNode()).redisUrl),
      redis((await startRedisNode({ respAllow: ['local'] })).redisUrl),
    ]
    const lock = (client: Redis) =>
      client.multi().setnx('lock', '1').expire('lock', 60).set('a', '1', 'NX').get('a').exec()
    await expect(lock(closed)).rejects.toThrow(/^EXECABORT .* must use one key.* respAllow: local/)
    expect(await closed.dbsize()).toBe(0)
    expect((await lock(open))?.map(([, reply]) => reply)).toEqual([1, 1, 'OK', '1'])
  })

  it('starts a counter inside MULTI only if the transaction increments it', async () => {
    const client = redis((await startRedisNode()).redisUrl)
    const locking = client.multi().set('a', '1').setnx('lock', 0).expire('lock', 60).incr('other').exec()
    await expect(locking).rejects.toThrow(/^EXECABORT .* SETNX needs the voters.* respAllow: local/)
    expect(await client.dbsize()).toBe(0)
    const counting = client.multi().setnx('a', 0).expire('a', 60).set('b', 0, 'PXAT', 1, 'NX').incrby('a', 2).decr('b')
    expect((await counting.exec())?.map(([error, reply]) => error ?? reply)).toEqual([1, 1, 'OK', 2, -1])
  })

  it('arbitrary commands each get exactly one reply', async () => {
    const { redisUrl } = await startRedisNode({ respAllow: ['local', 'flush'], memoryBytesMax: 0 })
    const { ask } = await redisSocket(redisUrl)
    const lines = [
      ['CLIENT __proto__', "-ERR unknown subcommand '__proto__'. Try CLIENT HELP."],
      ['CLIENT constructor', "-ERR unknown subcommand 'constructor'. Try CLIENT HELP."],
      ['SELECT 16', '-ERR DB index is out of range'],
      ['GET a', '-ERR DB index is out of range'],
      ['PING', '+PONG'],
      ['COMMAND DOCS', '-ERR COMMAND DOCS is refused: this port has no help texts'],
      ['SELECT 0', '+OK'],
      ['MULTI', '+OK'],
      ['SELECT 0', '+QUEUED'],
      ['FLUSHDB', '-ERR FLUSHDB inside MULTI is not allowed'],
      ['EXEC', '-EXECABORT Transaction discarded because of previous errors.'],
      ['INCRBYFLOAT f 1e30', '$31\r\n1000000000000000000000000000000'],
      ['NOPE', "-ERR unknown command 'NOPE', with args beginning with: "],
      ['AUTH default x', '+OK'],
      ['AUTH ada x', '-WRONGPASS invalid username-password pair or user is disabled.'],
      ['CONFIG GET MAXMEMORY', '*2', '$9', 'MAXMEMORY', '$1', '0'],
      ['CONFIG GET data* save', '*4', '$9', 'databases', '$2', '16', '$4', 'save', '$0', ''],
      ['DEL f', ':1'],
    ]
    const replies = lines.flatMap(([, ...reply]) => reply.map((line) => `${line}\r\n`)).join('')
    expect(await ask(lines.map(([line]) => `${line}\r\n`).join(''), ':1\r\n')).toBe(replies)
  })

  it('a client that quits after a write still gets its reply', async () => {
    const dataDir = scratchFolder()
    const { socket, ask } = await redisSocket((await startRedisNode({ dataDir })).redisUrl)
    const closed = once(socket, 'close')
    expect(await ask('SET a 1\r\nQUIT\r\nSET a 2\r\n', '+OK\r\n+OK\r\n')).toBe('+OK\r\n+OK\r\n')
    await closed
  })

  it('a subscriber sees the writes that preceded a message, even if they are delayed', ALONE, async () => {
    const [first, second] = await pair({ pushDelayMs: 200 })
    const [writer, reader, subscriber] = [redis(first), redis(second), redis(second)]
    const found: Promise<string | null>[] = []
    subscriber.on('message', (_, key) => found.push(reader.get(key)))
    await subscriber.subscribe('news')
    await eventually(async () => (await writer.pubsub('NUMSUB', 'news'))[1] === 1)
    await writer.publish('news', 'a')
    await writer.multi().set('a', '1').publish('news', 'a').exec()
    await writer.set('b', '2')
    await writer.publish('news', 'b')
    await eventually(() => found.length === 3)
    expect(await Promise.all(found)).toEqual([null, '1', '2'])
  })

  it('a client that does not read uses a bounded amount of memory', ALONE, async () => {
    const made = await startRedisNode()
    const { socket } = await redisSocket(made.redisUrl)
    await made.put('big', 'x'.repeat(1_000_000))
    socket.pause()
    const other = redis(made.redisUrl)
    socket.write('INCR answered\r\nGET big\r\n'.repeat(500))
    await eventually(() => other.exists('answered'))
    // Each round trip gives the node a turn in which it could answer more.
    for (let turn = 0; turn < 100; turn++) await other.ping()
    // The buffers of the kernel take a few replies.
    expect(Number(await other.get('answered'))).toBeLessThan(50)
    const metrics = await (await fetch(`${made.url.replace('ws', 'http')}/metrics`)).text()
    expect(Number(/^hearsay_connection_memory_bytes\S* (\S+)$/m.exec(metrics)?.[1])).toBeLessThan(BUDGET_BYTES_MIN)
  })
})

describe('in a cluster with a secret', () => {
  const secret = 'a-secret-of-at-least-thirty-two-letters'

  it('a Redis client logs in with a token, and has its rights until it is revoked', async () => {
    const made = await startRedisNode({ secret })
    await expect(redis(made.redisUrl).get('shop/a')).rejects.toThrow('NOAUTH')
    await expect(redis(made.redisUrl, { password: secret }).get('shop/a')).rejects.toThrow(/NOAUTH|WRONGPASS/)
    const token = await made.token({ name: 'shop', write: ['shop/'], read: ['flags/'], ttl: 60_000 })
    const client = redis(made.redisUrl, { username: 'any', password: token })
    expect(await client.set('shop/a', '1')).toBe('OK')
    expect(await client.keys('shop/*')).toEqual(['shop/a'])
    expect(await client.get('flags/a')).toBeNull()
    for (const refused of [
      client.set('flags/a', '1'),
      client.get('other'),
      client.mget('shop/a', 'other'),
      client.keys('*'),
      client.publish('other', 'x'),
      client.subscribe('other'),
    ])
      await expect(refused).rejects.toThrow('NOPERM')
    const subscriber = createClient({ url: made.redisUrl, password: token, RESP: 3 })
    subscriber.on('error', () => {})
    atEnd(() => subscriber.destroy())
    await subscriber.connect()
    const heard: string[] = []
    await subscriber.subscribe('shop/news', (text: string) => heard.push(text))
    await expect(subscriber.auth({ password: 'wrong' })).rejects.toThrow('WRONGPASS')
    expect(await client.publish('shop/news', 'secret')).toBe(0)
    expect(await client.info()).not.toContain('db0:')
    const closed = once(client, 'close')
    await made.put('hearsay/revoked/shop', Math.ceil(Date.now() / 1_000))
    await closed
    await expect(redis(made.redisUrl, { password: token }).get('shop/a')).rejects.toThrow(/NOAUTH|WRONGPASS/)
  })
})
