/** Libraries that keep sessions, caches and rooms in a Redis, at real nodes. Each is used as its own manual shows. */

import { execFile, spawnSync } from 'node:child_process'
import { createServer, type RequestListener } from 'node:http'
import { createRequire } from 'node:module'
import { promisify } from 'node:util'
import KeyvRedis from '@keyv/redis'
import { createAdapter } from '@socket.io/redis-adapter'
import { RedisStore } from 'connect-redis'
import { Redis } from 'ioredis'
import { Redis as Redis5 } from 'ioredis-5'
import Keyv from 'keyv'
import { RedisStore as RateLimitStore } from 'rate-limit-redis'
import { RateLimiterRedis } from 'rate-limiter-flexible'
import { createClient } from 'redis'
import { createClient as createClient5 } from 'redis-5'
import type redisSessions from 'redis-sessions'
import { Server } from 'socket.io'
import { io } from 'socket.io-client'
import { describe, expect, it, vi } from 'vitest'
import { atEnd } from '../support/cleanup.ts'
import { eventually, listen, startRedisNode } from '../support/nodes.ts'
import { PATIENCE_MS } from '../support/patience.ts'
import { redis } from './redis-socket.ts'

const require = createRequire(import.meta.url)
const { default: RedisSessions } = require('redis-sessions') as typeof redisSessions

/** Some of a time to live passes before it is read. This allows 50 seconds. */
const ABOUT_100_SECONDS = expect.closeTo(100, -2)

/** The package has no types for its store. */
interface FastifyStore {
  incr(id: string, done: (error: Error | null, result: unknown) => void, windowMs: number, max: number): void
  read: FastifyStore['incr']
  decr: FastifyStore['incr']
}
const FastifyStore = require('@fastify/rate-limit/store/RedisStore.js') as new (
  continuesExceeding: boolean,
  backsOff: boolean,
  client: Redis,
) => FastifyStore

async function client(url: string) {
  const made = createClient({ url })
  // The adapter of socket.io still unsubscribes when its server has closed.
  atEnd(() => made.close())
  return made.on('error', () => {}).connect()
}

describe('works with', () => {
  it.each([
    ['ioredis 6', Redis],
    ['ioredis 5', Redis5 as unknown as typeof Redis],
  ])('%s', async (_, Client) => {
    const { redisUrl } = await startRedisNode()
    const kv = new Client(redisUrl, { connectionName: 'test' })
    atEnd(() => kv.disconnect())
    expect(await kv.set('a', 'ä', 'EX', 100)).toBe('OK')
    expect(await kv.multi().get('a').ttl('a').exec()).toEqual([
      [null, 'ä'],
      [null, ABOUT_100_SECONDS],
    ])
  })

  it.each([
    ['node-redis 6', createClient],
    ['node-redis 5', createClient5 as unknown as typeof createClient],
  ])('%s', async (_, create) => {
    const { redisUrl } = await startRedisNode()
    const kv = create({ url: redisUrl, name: 'test' })
    atEnd(() => kv.destroy())
    await kv.on('error', () => {}).connect()
    expect(await kv.set('a', 'ä', { expiration: { type: 'EX', value: 100 } })).toBe('OK')
    expect(await kv.multi().get('a').ttl('a').exec()).toEqual(['ä', ABOUT_100_SECONDS])
  })

  it('connect-redis and express-session: each request renews the session, and a logout stays', async () => {
    // The package has no types.
    const { default: session } = await import('express-session' as string)
    const { redisUrl } = await startRedisNode()
    const store = new RedisStore({ client: await client(redisUrl), prefix: 'sess:' })
    const options = { store, secret: 'x', resave: false, saveUninitialized: false, cookie: { maxAge: 60_000 } }
    const withSession = session(options) as (request: unknown, response: unknown, next: () => void) => void
    const serve: RequestListener = (request, response) =>
      withSession(request, response, () => {
        const held = (request as unknown as { session: { user?: string; destroy(done: () => void): void } }).session
        if (request.url === '/in') held.user = 'ada'
        if (request.url === '/out') held.destroy(() => response.end('bye'))
        else response.end(held.user ?? 'nobody')
      })
    const url = `http://${await listen(createServer(serve))}`
    const login = await fetch(`${url}/in`)
    const headers = { cookie: login.headers.get('set-cookie')?.split(';')[0] ?? '' }
    const ask = async (path: string): Promise<string> => (await fetch(url + path, { headers })).text()
    expect(await ask('/')).toBe('ada')
    expect(await store.length()).toBe(1)
    expect(await ask('/out')).toBe('bye')
    expect(await ask('/')).toBe('nobody')
    expect(await store.length()).toBe(0)
  })

  it('rate limits of express-rate-limit, rate-limiter-flexible and @fastify/rate-limit, over two nodes', async () => {
    const first = await startRedisNode()
    const second = await startRedisNode({ name: 'b', seeds: [first.url] })
    const urls = [first.redisUrl, second.redisUrl]
    const clients = await Promise.all(urls.map((url) => client(url)))
    const stores = clients.map((kv) => new RateLimitStore({ sendCommand: (...args: string[]) => kv.sendCommand(args) }))
    for (const store of stores) await store.init({ windowMs: 60_000 } as Parameters<typeof store.init>[0])
    const limiters = clients.map((storeClient) => {
      return new RateLimiterRedis({ storeClient, useRedisPackage: true, points: 10, duration: 60 })
    })
    const fastify = urls.map((url) => new FastifyStore(false, false, redis(url)))
    const call = (store: FastifyStore, verb: 'incr' | 'read' | 'decr') =>
      new Promise((done) => store[verb]('ada', (error, result) => done(error ?? result), 60_000, 10))
    for (const index of [0, 1]) {
      await stores[index]?.increment('ada')
      await limiters[index]?.consume('ada', 2)
      await call(fastify[index] as FastifyStore, 'incr')
    }
    for (const index of [0, 1])
      await vi.waitFor(
        async () => {
          expect(await stores[index]?.get('ada')).toMatchObject({ totalHits: 2, resetTime: expect.any(Date) })
          expect(await limiters[index]?.get('ada')).toMatchObject({ consumedPoints: 4, remainingPoints: 6 })
          const { current, ttl } = (await call(fastify[index] as FastifyStore, 'read')) as {
            current: number
            ttl: number
          }
          expect(current).toBe(2)
          expect(ttl > 10_000).toBe(true)
        },
        { timeout: PATIENCE_MS },
      )
    expect(await call(fastify[0] as FastifyStore, 'decr')).toMatchObject({ current: 1 })
    await expect(limiters[0]?.consume('ada', 7)).rejects.toMatchObject({ consumedPoints: 11 })
  })

  it('rate limits whose keys are longer than those of the store', async () => {
    const kv = redis((await startRedisNode()).redisUrl)
    const store = new RateLimitStore({ sendCommand: (name = '', ...args) => kv.call(name, args) as Promise<number> })
    await store.init({ windowMs: 60_000 } as Parameters<typeof store.init>[0])
    const limiter = new RateLimiterRedis({ storeClient: kv, points: 10, duration: 60 })
    const fastify = new FastifyStore(false, false, kv)
    // Around the limits of counters and of plain values, with the prefixes of the libraries and without.
    const lengths = [981, 982, 994, 995, 997, 998, 1_000, 1_001, 1_024, 1_025, 20_000]
    for (const id of [...lengths.map((length) => 'x'.repeat(length)), '\0'.repeat(600), '😀'.repeat(300)]) {
      const byHand = () => kv.multi().set(id, 0, 'EX', 60, 'NX').incr(id).exec()
      const byFastify = () => new Promise((done) => fastify.incr(id, (error, got) => done(error ?? got), 60_000, 10))
      const call = () => Promise.all([store.increment(id), limiter.consume(id), byFastify(), byHand()])
      await call()
      expect(await call()).toMatchObject([
        { totalHits: 2 },
        { consumedPoints: 2 },
        { current: 2 },
        [
          [null, null],
          [null, 2],
        ],
      ])
      await Promise.all([store.resetKey(id), limiter.block(id, 60)])
      expect(await store.increment(id)).toMatchObject({ totalHits: 1 })
      expect(await limiter.get(id)).toMatchObject({ consumedPoints: 11 })
    }
  })

  it('redis-sessions', async () => {
    const { redisUrl } = await startRedisNode()
    const { hostname: host, port } = new URL(redisUrl)
    const sessions = new RedisSessions({ host, port: Number(port), wipe: 0 })
    atEnd(() => sessions.quit())
    const { token } = await sessions.create({ app: 'shop', id: 'ada', ip: '::1', ttl: 600, d: { cart: 7 } })
    expect(await sessions.get({ app: 'shop', token })).toMatchObject({ id: 'ada', d: { cart: 7 } })
    expect(await sessions.activity({ app: 'shop', deltaTime: 600 })).toEqual({ activity: 1 })
    expect(await sessions.kill({ app: 'shop', token })).toEqual({ kill: 1 })
    expect(await sessions.get({ app: 'shop', token })).toBeNull()
  })

  it('@keyv/redis', async () => {
    const { redisUrl } = await startRedisNode()
    const cache = new Keyv({ store: new KeyvRedis(redisUrl), namespace: 'pages' })
    atEnd(() => cache.disconnect())
    await cache.set('a', { b: 1 }, 60_000)
    expect(await cache.get('a')).toEqual({ b: 1 })
    await cache.clear()
    expect(await cache.get('a')).toBeUndefined()
  })

  it('the adapter of socket.io, with its servers at two nodes', async () => {
    const first = await startRedisNode()
    const second = await startRedisNode({ name: 'b', seeds: [first.url] })
    const serve = async ({ redisUrl }: { redisUrl: string }) => {
      const http = createServer()
      const server = new Server(http, { adapter: createAdapter(await client(redisUrl), await client(redisUrl)) })
      atEnd(() => server.close())
      return { server, url: `http://${await listen(http)}` }
    }
    const [one, two] = [await serve(first), await serve(second)]
    const browser = io(two.url, { transports: ['websocket'] })
    atEnd(() => browser.close())
    const heard: unknown[] = []
    browser.on('news', (what: unknown) => heard.push(what))
    await eventually(() => browser.connected)
    one.server.emit('news', { a: 1 })
    await eventually(() => heard.length > 0)
    expect(heard).toEqual([{ a: 1 }])
    expect(await one.server.fetchSockets()).toHaveLength(1)
  })

  const hasDjango = spawnSync('/usr/bin/python3', ['-c', 'import django_redis']).status === 0

  it.runIf(hasDjango)('django-redis: a session in database 1, and counts', async () => {
    const { redisUrl } = await startRedisNode()
    const lines = [
      'import sys, django',
      'from django.conf import settings',
      'cache = {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": sys.argv[1]}',
      'settings.configure(SECRET_KEY="x", CACHES={"default": cache})',
      'django.setup()',
      'from django.contrib.sessions.backends.cache import SessionStore',
      'from django.core.cache import cache',
      'session = SessionStore()',
      'session["user"] = "ada"',
      'session.save()',
      'print(SessionStore(session.session_key).get("user"), cache.add("a", 1), cache.add("a", 2))',
      'print(cache.incr("a"), cache.incr("a", 5), cache.get("a"), cache.clear(), cache.get("a"))',
    ]
    const { stdout } = await promisify(execFile)('/usr/bin/python3', ['-c', lines.join('\n'), `${redisUrl}/1`])
    expect(stdout).toBe('ada True False\n2 7 7 None None\n')
  })

  const hasFlaskLimiter = spawnSync('/usr/bin/python3', ['-c', 'import flask_limiter']).status === 0

  it.runIf(hasFlaskLimiter)('Flask-Limiter: one limit for two servers, which ends with its window', async () => {
    const node = await startRedisNode()
    const lines = [
      'import sys, flask, flask_limiter',
      'def server():',
      '  app = flask.Flask("shop")',
      '  limiter = flask_limiter.Limiter(lambda: "ada", app=app, storage_uri=sys.argv[1])',
      '  app.route("/")(limiter.limit("3 per hour")(lambda: "ok"))',
      '  return app.test_client()',
      'servers = [server(), server()]',
      'print([servers[i % 2].get("/").status_code for i in range(5)])',
    ]
    const { stdout } = await promisify(execFile)('/usr/bin/python3', ['-c', lines.join('\n'), node.redisUrl])
    expect(stdout).toBe('[200, 200, 200, 429, 429]\n')
    const counters = await node.scan('LIMIT').toArray()
    expect(
      counters.map(({ value, expiresAt = 0 }) => [value, Math.round((expiresAt - Date.now()) / 3_600_000)]),
    ).toEqual([[5, 1]])
  })

  const hasPython = spawnSync('/usr/bin/python3', ['-c', 'import redis']).status === 0

  it.runIf(hasPython)('redis-py', async () => {
    const { redisUrl } = await startRedisNode()
    const lines = [
      'import redis, sys',
      'kv = redis.Redis.from_url(sys.argv[1])',
      'print(kv.set("a", b"\\x00", ex=100), kv.get("a"), kv.pipeline().ttl("a").delete("a").execute())',
    ]
    const { stdout } = await promisify(execFile)('/usr/bin/python3', ['-c', lines.join('\n'), redisUrl])
    expect(stdout).toBe("True b'\\x00' [100, 1]\n")
  })
})
