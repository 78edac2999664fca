/** Real Redis clients use TLS, databases and sessions, and meet the memory limit. */

import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createClient } from 'redis'
import { expect, it } from 'vitest'
import { atEnd, describeTogether, scratchFolder } from '../support/cleanup.ts'
import { eventually, startRedisNode } from '../support/nodes.ts'
import { LOCALHOST } from '../transport/certificates.ts'
import { ALONE, pair } from './redis-clients-setup.ts'
import { redis, redisSocket } from './redis-socket.ts'

/** The keyspace notifications of a node, without the beginning of their channels. */
async function notices(url: string, kinds: string): Promise<string[]> {
  const subscriber = redis(url)
  const heard: string[] = []
  subscriber.on('pmessage', (_, channel, text) => heard.push(`${channel.slice(channel.indexOf(':') + 1)} ${text}`))
  await subscriber.config('SET', 'notify-keyspace-events', kinds)
  await subscriber.psubscribe('__key*__:*')
  return heard
}

describeTogether('a Redis client', () => {
  it('may use TLS on the same port, and may be silent before its first command', async () => {
    const folder = scratchFolder()
    const [tlsCert, tlsKey] = [join(folder, 'cert.pem'), join(folder, 'key.pem')]
    await Promise.all([writeFile(tlsCert, LOCALHOST.cert), writeFile(tlsKey, LOCALHOST.key)])
    const { redisUrl } = await startRedisNode({ tlsCert, tlsKey })
    const plain = await redisSocket(redisUrl)
    const client = redis(redisUrl.replace('redis:', 'rediss:'), {
      tls: { ca: LOCALHOST.cert, servername: 'localhost' },
    })
    const clientLibrary = createClient({
      url: redisUrl.replace('redis:', 'rediss:'),
      socket: { tls: true, ca: LOCALHOST.cert, servername: 'localhost' },
    })
    await clientLibrary.connect()
    atEnd(() => clientLibrary.close())
    expect(await client.set('k', 'v')).toBe('OK')
    expect(await clientLibrary.get('k')).toBe('v')
    expect(await plain.ask('GET k\n', 'v\r\n')).toBe('$1\r\nv\r\n')
  })

  it('gets an error for values above maxmemory, and may still delete', async () => {
    const client = redis((await startRedisNode()).redisUrl)
    await client.set('k', 'v')
    await client.set('large', 'x'.repeat(2 ** 20))
    expect(await client.config('SET', 'maxmemory', '1mb')).toBe('OK')
    expect(await client.config('GET', 'maxmemory')).toEqual(['maxmemory', '1048576'])
    await expect(client.set('k', 'longer')).rejects.toThrow(/^OOM /)
    expect(await client.get('k')).toBe('v')
    expect(await client.del('k')).toBe(1)
    await expect(client.config('SET', 'maxmemory', 'much')).rejects.toThrow('a number of bytes')
    await client.config('SET', 'maxmemory', '0')
    expect(await client.set('k', 'w')).toBe('OK')
    await expect(client.lpush('k', 'f')).rejects.toThrow('LPUSH is refused')
    const info = await client.info('commandstats', 'errorstats')
    expect(info).toMatch(/^cmdstat_set:calls=4,usec=\d+,usec_per_call=\d+\.\d\d,rejected_calls=0,failed_calls=1\r$/m)
    expect(info).toContain('cmdstat_lpush:calls=0,usec=0,usec_per_call=0.00,rejected_calls=1,failed_calls=0\r\n')
    expect(info).toContain('errorstat_OOM:count=1\r\n')
  })

  it('each database has its own keys, under a prefix that other clients can see', async () => {
    const made = await startRedisNode({ respPrefix: 'app/' })
    const [zero, one] = [redis(made.redisUrl), redis(`${made.redisUrl}/1`)]
    const heard = await notices(made.redisUrl, 'AK')
    await zero.mset('a', '0', 'z', '0')
    await one.mset('a', '1', 'b', '1')
    expect(await made.get('app/a')).toBe(0)
    expect(await made.get('app/@db/1/a')).toBe(1)
    expect(await zero.keys('*')).toEqual(['a', 'z'])
    expect(await one.keys('*')).toEqual(['a', 'b'])
    expect(await zero.dbsize()).toBe(2)
    expect(await one.scan(0, 'COUNT', 1)).toEqual([expect.stringMatching(/^[1-9]/), ['a']])
    expect(await zero.scan(0, 'COUNT', 1)).toEqual([expect.stringMatching(/^[1-9]/), ['a']])
    const [cursor] = await one.scan(0, 'COUNT', 1)
    await expect(zero.scan(cursor)).rejects.toThrow('invalid cursor')
    expect(await zero.get('@db/1/a')).toBeNull()
    await expect(zero.set('@db/1/a', '2')).rejects.toThrow('use SELECT')
    expect(await zero.info('keyspace')).toBe(
      '# Keyspace\r\ndb0:keys=2,expires=0,avg_ttl=0\r\ndb1:keys=2,expires=0,avg_ttl=0\r\n',
    )
    expect(await zero.multi().select(1).get('a').select(0).get('a').exec()).toEqual([
      [null, 'OK'],
      [null, '1'],
      [null, 'OK'],
      [null, '0'],
    ])
    await expect(zero.flushdb()).rejects.toThrow('respAllow: flush')
    expect(await one.flushdb()).toBe('OK')
    expect(await one.dbsize()).toBe(0)
    expect(await zero.dbsize()).toBe(2)
    await eventually(() => heard.length === 6)
    expect(heard).toEqual(['a set', 'z set', 'a set', 'b set', 'a del', 'b del'])
  })

  it('keeps sessions at one node and finds them at another', async () => {
    const [first, second] = await pair()
    const [one, two] = [redis(first), redis(second)]
    expect(await one.set('session/7', '{"user":"ada"}', 'EX', 100)).toBe('OK')
    await eventually(async () => (await two.get('session/7')) === '{"user":"ada"}')
    expect(await two.expire('session/7', 500)).toBe(1)
    await eventually(async () => (await one.ttl('session/7')) > 400)
    expect(await one.del('session/7', 'session/7', 'none')).toBe(1)
    expect(await two.expire('none', 5)).toBe(0)
    expect(await one.pttl('session/7')).toBe(-2)
  })

  it('reads binary values as it wrote them, and shares them with other clients', async () => {
    const made = await startRedisNode({ respPrefix: 'cache/' })
    const client = redis(made.redisUrl)
    await client.set('a', Buffer.from([0, 255, 13, 10]))
    expect(await client.getBuffer('a')).toEqual(Buffer.from([0, 255, 13, 10]))
    await client.mset('n', '5', 'm', '{"a":1}')
    expect(await made.get('cache/n')).toBe(5)
    expect(await made.get('cache/m')).toEqual({ a: 1 })
    await made.put('flags/x', true)
    expect(await client.keys('*')).toEqual(['a', 'm', 'n'])
    expect(await client.dbsize()).toBe(3)
  })

  it('keeps a key of 1,024 bytes under its name, and a longer one under a shortened name', async () => {
    const made = await startRedisNode()
    const client = redis(made.redisUrl)
    const [longest, longer] = ['a'.repeat(1_024), 'b'.repeat(1_025)]
    await client.mset(longest, 1, longer, 2)
    const [, shortened = ''] = await client.keys('*')
    expect(shortened).toMatch(/^b{128}#[0-9a-f]{40}$/)
    expect(await made.get(longest)).toBe(1)
    expect(await made.get(shortened)).toBe(2)
    expect(await client.mget(longest, longer, shortened, `${longer}b`)).toEqual(['1', '2', '2', null])
    // A counter under the shortened name would hide the value.
    await expect(client.incr(longest)).rejects.toThrow('at most 1000 bytes')
    expect(await client.del(longest, longer)).toBe(2)
    expect(await client.dbsize()).toBe(0)
  })

  it('a scan through a connection pool returns each key once, whichever node responds', async () => {
    const clients = (await pair()).map((url) => redis(url))
    const keys = Array.from({ length: 250 }, (_, i) => `k${String(i).padStart(3, '0')}`)
    await clients[0]?.mset(...keys.flatMap((key) => [key, 'x']), 'other', 'x')
    await clients[0]?.wait(1, 10_000)
    const found: string[] = []
    let cursor = '0'
    for (let turn = 0; turn === 0 || cursor !== '0'; turn++) {
      const page = await clients[turn % 2]?.scan(cursor, 'MATCH', 'k*', 'COUNT', 40)
      cursor = page?.[0] ?? '0'
      found.push(...(page?.[1] ?? []))
    }
    expect(found).toEqual(keys)
    await expect(clients[0]?.scan('77777')).rejects.toThrow('invalid cursor')
  })

  it('a scan continues after a restart of the node, and after its keys are deleted', async () => {
    const dataDir = scratchFolder()
    const former = await startRedisNode({ dataDir })
    const client = redis(former.redisUrl)
    await client.mset('a', '', 'b', '', 'c', '', 'd', '')
    const [first, keys] = await client.scan(0, 'COUNT', 1)
    await client.del(...keys)
    const [second] = await client.scan(first, 'COUNT', 1)
    await former.close()
    const next = redis((await startRedisNode({ dataDir })).redisUrl)
    expect(await next.scan(second)).toEqual(['0', ['c', 'd']])
  })

  it('a command that is atomic on one node only is refused with a reason, unless the node allows it', async () => {
    const { redisUrl } = await startRedisNode()
    const client = redis(redisUrl)
    await expect(client.rename('a', 'b')).rejects.toThrow(/^ERR RENAME is refused: .*respAllow: local/)
    // After `ERR`, some libraries would fall back to counting with GET and SET, which is not atomic.
    await expect(client.eval('return 1', 0)).rejects.toThrow(/^LOADING EVAL is refused: .* only scripts that it knows/)
    await expect(client.evalsha('0', 0)).rejects.toThrow('NOSCRIPT No matching script. Please use EVAL.')
    await expect(client.script('LOAD', 'return 1')).rejects.toThrow(/only scripts that it knows/)
    await expect(client.flushall()).rejects.toThrow('respAllow: flush')
    expect(await client.dbsize()).toBe(0)
    const open = redis((await startRedisNode({ respAllow: ['local', 'flush'] })).redisUrl)
    expect(await open.set('lock', '1', 'EX', 10, 'NX')).toBe('OK')
    expect(await open.set('lock', '2', 'EX', 10, 'NX')).toBeNull()
    await open.watch('n')
    await open.set('n', '0')
    expect(await open.multi().set('n', '9').exec()).toBeNull()
    expect(await open.flushall()).toBe('OK')
    expect(await open.dbsize()).toBe(0)
  })

  it('a key is created only once, whichever nodes receive the requests and whatever the value', async () => {
    const clients = (await pair()).map((url) => redis(url))
    for (const value of ['x', '0', '1', '']) {
      const creating = clients.map((client) => client.set(`session${value}`, value, 'PX', 60_000, 'NX'))
      // Later commands of the same connection wait. The loser's node may get the value only afterwards.
      const found = await Promise.all(clients.map((client) => client.get(`session${value}`)))
      const replies = await Promise.all(creating)
      expect(replies.toSorted()).toEqual(['OK', null])
      expect(found[replies.indexOf('OK')]).toEqual(value)
      expect((await Promise.all(clients.map((client) => client.setnx(`lock${value}`, value)))).sort()).toEqual([0, 1])
    }
    expect(await Promise.all(clients.map((client) => client.setnx('session', 'y')))).toEqual([0, 0])
    expect(await clients[0]?.setnx('other', 'y')).toBe(1)
    expect(await clients[1]?.get('other')).toBe('y')
    // A rate limiter that waits for each reply counts in the window that one client has started.
    const counting = clients.map((client) => client.set('calls', 0, 'EX', 60, 'NX').then(() => client.incr('calls')))
    await Promise.all(counting)
    for (const client of clients) {
      await eventually(async () => (await client.get('calls')) === '2')
      expect(await client.ttl('calls')).toBeGreaterThan(40)
    }
  })

  it('channels are shared with stores, under the prefix of the port', async () => {
    const one = await startRedisNode()
    const two = await startRedisNode({ name: 'n2', seeds: [one.url], respPrefix: 'app/' })
    const [publisher, subscriber] = [redis(two.redisUrl), redis(two.redisUrl)]
    const heard: string[] = []
    subscriber.on('message', (channel, text) => heard.push(`${channel} ${text}`))
    await subscriber.subscribe('news')
    const store = one.subscribe('app/')
    await one.publish('app/news', { id: 7 })
    await eventually(() => heard.length > 0)
    await publisher.publish('news', '[1]')
    expect(heard[0]).toBe('news {"id":7}')
    expect([await store.next(), await store.next()].map(({ value }) => value)).toEqual([
      { type: 'message', channel: 'app/news', value: { id: 7 } },
      { type: 'message', channel: 'app/news', value: [1] },
    ])
  })

  it('messages and subscriber counts include the clients of other nodes', async ({ expect }) => {
    const [first, second] = await pair()
    const [publisher, subscriber] = [createClient({ url: first }), createClient({ url: second, RESP: 3 })]
    for (const client of [publisher, subscriber]) {
      client.on('error', () => {})
      atEnd(() => client.destroy())
      await client.connect()
    }
    const heard: string[] = []
    await subscriber.subscribe('news', (text) => heard.push(text))
    await subscriber.pSubscribe('n*', (text, channel) => heard.push(`${channel}: ${text}`))
    await expect.poll(() => publisher.pubSubNumSub(['news', 'none'])).toEqual({ news: 1, none: 0 })
    expect(await publisher.publish('news', 'hello')).toBe(0)
    await eventually(() => heard.length === 2)
    expect(heard).toEqual(['hello', 'news: hello'])
    expect(await subscriber.get('a')).toBeNull()
  })

  it('WAIT blocks until other nodes have the writes', async () => {
    const [first, second] = await pair({ pushDelayMs: 200 })
    const [writer, reader] = [redis(first), redis(second)]
    expect(await Promise.all([writer.set('a', '1'), writer.wait(1, 10_000)])).toEqual(['OK', 1])
    expect(await reader.get('a')).toBe('1')
    expect(await redis((await startRedisNode()).redisUrl).wait(1, 10_000)).toBe(0)
  })

  it('changes, new keys and new expiries are notified in the same order as in Redis', async () => {
    const { redisUrl } = await startRedisNode()
    const client = redis(redisUrl)
    const heard = await notices(redisUrl, 'AEn')
    type Commands = readonly (readonly [string, ...string[]])[]
    const eventsOf = async (...commands: Commands): Promise<string> => {
      heard.length = 0
      const replies = await client.multi(commands.map((command) => [...command])).exec()
      expect(replies?.map(([error]) => error)).toEqual(commands.map(() => null))
      return events()
    }
    const events = async (): Promise<string> => {
      await client.publish('__keyevent@0__:end', '')
      await eventually(() => heard.at(-1) === 'end ')
      return heard.slice(0, -1).join(', ')
    }
    await client.pipeline().set('c', '1').set('d', '1').incr('i').incr('i').exec()
    expect(await events()).toBe('new c, set c, new d, set d, new i, set i, set i')
    expect(await eventsOf(['set', 'a', '1'], ['set', 'a', '2'])).toBe('new a, set a, set a')
    expect(await eventsOf(['set', 'b', '1', 'EX', '900'])).toBe('new b, set b, expire b')
    expect(await eventsOf(['setex', 'a', '900', '1'], ['persist', 'a'])).toBe('set a, expire a, persist a')
    expect(await eventsOf(['expire', 'a', '900'], ['getex', 'a'])).toBe('expire a')
    expect(await eventsOf(['getex', 'a', 'PERSIST'], ['persist', 'a'])).toBe('persist a')
    expect(await eventsOf(['getex', 'a', 'PX', '900000'], ['del', 'a'])).toBe('expire a, del a')
    expect(await eventsOf(['del', 'a', 'b'], ['expire', 'a', '900'])).toBe('del b')
    expect(await eventsOf(['mset', 'a', '1', 'b', '1'])).toBe('new a, set a, new b, set b')
    await client.psetex('a', 1, '1')
    await eventually(() => heard.at(-1) === 'expired a')
    expect(await eventsOf(['set', 'a', '1'])).toBe('new a, set a')
  })

  it('the expiry or deletion of a counter, hash or set is notified once', async () => {
    const { redisUrl } = await startRedisNode()
    const client = redis(redisUrl)
    const heard = await notices(redisUrl, 'Exg')
    await client.multi().incr('deleted').pexpire('deleted', 50).del('deleted').exec()
    await client.multi().sadd('s', 'm').srem('s', 'm').exec()
    await client.multi().incr('n').del('n').psetex('n', 100, '1').exec()
    await client.multi().hset('h', 'f', 1).hincrby('h', 'f', 1).pexpire('h', 200).exec()
    await client.multi().incr('calls').pexpire('calls', 300).exec()
    await eventually(() => heard.at(-1) === 'expired calls')
    const ends = heard.filter((event) => !event.startsWith('expire '))
    expect(ends).toEqual(['del deleted', 'del s', 'del n', 'expired n', 'expired h', 'expired calls'])
  })

  it('writes on other nodes are notified, but only for the enabled event classes', async () => {
    const [first, second] = await pair({ respPrefix: 'app/' })
    const [changes, news] = [await notices(first, 'Kg$'), await notices(second, 'En')]
    const client = redis(second)
    await client.set('a', '1', 'EX', 100)
    await eventually(() => changes.length === 2)
    await client.del('a')
    await eventually(() => changes.length === 3)
    expect(changes).toEqual(['a set', 'a expire', 'a del'])
    expect(news).toEqual(['new a'])
  })

  it('a command on many keys completes before the next one runs', ALONE, async () => {
    const client = redis((await startRedisNode({ respAllow: ['flush'] })).redisUrl)
    const keys = Array.from({ length: 10_001 }, (_, i) => `k${i}`)
    await client.mset(...keys.slice(0, 5_000).flatMap((key) => [key, '']))
    await client.mset(...keys.slice(5_000).flatMap((key) => [key, '']))
    const both = await Promise.all([client.dbsize(), client.set('x', ''), client.del(...keys), client.keys('*')])
    expect(both).toEqual([10_001, 'OK', 10_001, ['x']])
    expect(await Promise.all([client.flushdb(), client.set('y', ''), client.keys('*')])).toEqual(['OK', 'OK', ['y']])
  })
})
