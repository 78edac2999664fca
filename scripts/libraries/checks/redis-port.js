/** Libraries for Redis, with one server at each of two nodes. */

import 'reflect-metadata'
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { redisStorage } from '@better-auth/redis-storage'
import fastifyRateLimit from '@fastify/rate-limit'
import createHandler from '@fortedigital/nextjs-cache-handler/redis-strings'
import KeyvRedis from '@keyv/redis'
import { ThrottlerStorageRedisService } from '@nest-lab/throttler-storage-redis'
import { Controller, Get, Module } from '@nestjs/common'
import { APP_GUARD, NestFactory } from '@nestjs/core'
import { ThrottlerGuard, ThrottlerModule } from '@nestjs/throttler'
import { Redlock as SesameRedlock } from '@sesamecare-oss/redlock'
import { createAdapter } from '@socket.io/redis-adapter'
import { RedisStringsHandler } from '@trieb.work/nextjs-turbo-redis-cache'
import { betterAuth } from 'better-auth'
import { memoryAdapter } from 'better-auth/adapters/memory'
import { RedisStore } from 'connect-redis'
import express from 'express'
import { rateLimit } from 'express-rate-limit'
import fastify from 'fastify'
import { Redis } from 'ioredis'
import Keyv from 'keyv'
import { RateLimiterRedis } from 'rate-limiter-flexible'
import { createClient } from 'redis'
import { Mutex } from 'redis-semaphore'
import redisSessions from 'redis-sessions'
import Redlock from 'redlock'
import { Server } from 'socket.io'
import { a, b, checkSharedLimit, LIMIT, replicated, serve, until } from './cluster.js'
import { checkPageCache } from './page-cache.js'

const OLDER_RATE_LIMIT_REDIS = [
  'rate-limit-redis-4.0',
  'rate-limit-redis-4.2',
  'rate-limit-redis-4',
  'rate-limit-redis-5',
]
const URLS = [a.redisUrl, b.redisUrl]
const clients = await Promise.all(URLS.map((url) => createClient({ url }).connect()))
await a.setVoters(['a'])

test('Better Auth in production, where its rate limit is on', async () => {
  const origin = 'http://127.0.0.1'
  const database = memoryAdapter({ user: [], account: [], session: [], verification: [] })
  const options = {
    baseURL: origin,
    secret: crypto.randomUUID(),
    database,
    emailAndPassword: { enabled: true },
    telemetry: { enabled: false },
  }
  const [one, two] = URLS.map((url) => {
    const secondaryStorage = redisStorage({ client: new Redis(url) })
    const auth = betterAuth({
      ...options,
      secondaryStorage,
      rateLimit: { customRules: { '/ok': { window: 600, max: LIMIT } } },
    })
    return (path, { cookie = '', body } = {}) => {
      const headers = { origin, cookie, 'content-type': 'application/json', 'x-forwarded-for': '192.0.2.1' }
      return auth.handler(
        new Request(`${origin}/api/auth${path}`, {
          method: body ? 'POST' : 'GET',
          headers,
          body: JSON.stringify(body),
        }),
      )
    }
  })
  const signUp = await one('/sign-up/email', {
    body: { name: 'Ada', email: 'ada@example.com', password: 'analytical' },
  })
  assert.equal(signUp.status, 200)
  const cookie = signUp.headers.get('set-cookie').split(';')[0]
  await replicated()
  assert.equal((await (await two('/get-session', { cookie })).json()).user.name, 'Ada')
  await two('/sign-out', { cookie, body: {} })
  await replicated()
  assert.equal(await (await one('/get-session', { cookie })).json(), null)
  await checkSharedLimit([() => one('/ok'), () => two('/ok')])
})

test('the throttler of NestJS', async () => {
  // Without a compiler, decorators are applied as functions.
  class Home {
    index() {}
  }
  Get()(Home.prototype, 'index', Object.getOwnPropertyDescriptor(Home.prototype, 'index'))
  Controller()(Home)
  const start = async (url) => {
    const storage = new ThrottlerStorageRedisService(url)
    const imports = [ThrottlerModule.forRoot({ throttlers: [{ ttl: 600_000, limit: LIMIT }], storage })]
    class Application {}
    Module({ imports, controllers: [Home], providers: [{ provide: APP_GUARD, useClass: ThrottlerGuard }] })(Application)
    const app = await NestFactory.create(Application, { logger: ['error'] })
    await app.listen(0, '127.0.0.1')
    return async () => fetch(await app.getUrl())
  }
  await checkSharedLimit(await Promise.all(URLS.map(start)))
})

for (const name of ['rate-limit-redis', ...OLDER_RATE_LIMIT_REDIS])
  test(name, async () => {
    const { default: RateLimitStore } = await import(name)
    const start = async (client) => {
      const store = new RateLimitStore({ prefix: `${name}:`, sendCommand: (...args) => client.sendCommand(args) })
      const { url } = await serve(express().use(rateLimit({ limit: LIMIT, store }), (_, response) => response.end()))
      return () => fetch(url)
    }
    await checkSharedLimit(await Promise.all(clients.map(start)))
  })

test('@fastify/rate-limit', async () => {
  const start = async (redisUrl) => {
    const app = await fastify().register(fastifyRateLimit, { max: LIMIT, redis: new Redis(redisUrl) })
    const url = await app.get('/', async () => 'ok').listen({ host: '127.0.0.1', port: 0 })
    return () => fetch(url)
  }
  await checkSharedLimit(await Promise.all(URLS.map(start)))
})

test('rate-limiter-flexible', async () => {
  const [one, two] = URLS.map((url) => new RateLimiterRedis({ storeClient: new Redis(url), points: 3, duration: 600 }))
  await one.consume('ada', 2)
  await replicated()
  await assert.rejects(two.consume('ada', 2), { consumedPoints: 4 })
  assert.equal((await two.reward('ada', 2)).consumedPoints, 2)
  await two.block('ada', 600)
  assert.equal((await two.get('ada')).remainingPoints, 0)
})

test('the block of rate-limiter-flexible', async () => {
  const options = { points: 5, duration: 600, blockDuration: 6_000 }
  const limiters = URLS.map((url) => new RateLimiterRedis({ ...options, storeClient: new Redis(url) }))
  const guess = async (limiter, account) => {
    for (let attempt = 0; attempt < 8; attempt++) await limiter.consume(account).catch(() => {})
  }
  const accounts = Array.from({ length: 12 }, (_, at) => `account-${at}`)
  for (const account of accounts) await Promise.all(limiters.map((limiter) => guess(limiter, account)))
  await replicated()
  for (const limiter of limiters)
    for (const account of accounts) await until(async () => (await limiter.get(account)).msBeforeNext > 600_000)
})

test('@socket.io/redis-adapter', async () => {
  const [one, two] = URLS.map((url) => new Server({ adapter: createAdapter(new Redis(url), new Redis(url)) }))
  two.on('ping', (answer) => answer('pong'))
  await until(async () => (await one.of('/').adapter.serverCount()) === 2)
  assert.deepEqual(await one.serverSideEmitWithAck('ping'), ['pong'])
})

test('redis-sessions', async () => {
  const [one, two] = URLS.map((url) => new redisSessions.default({ port: Number(new URL(url).port), wipe: 0 }))
  const { token } = await one.create({ app: 'shop', id: 'ada', ip: '::1', ttl: 600 })
  await replicated()
  assert.equal((await two.get({ app: 'shop', token })).id, 'ada')
  assert.deepEqual(await two.kill({ app: 'shop', token }), { kill: 1 })
})

test('connect-redis', async () => {
  const [one, two] = clients.map((client) => new RedisStore({ client }))
  const session = { cookie: {}, user: 'ada' }
  await one.set('id', session)
  await replicated()
  await two.touch('id', session)
  assert.deepEqual(await two.get('id'), session)
  await two.destroy('id')
  assert.equal(await two.length(), 0)
})

test('@keyv/redis', async () => {
  const [one, two] = URLS.map((url) => new Keyv({ store: new KeyvRedis(url), namespace: 'pages' }))
  await one.set('home', 'hello', 600_000)
  await replicated()
  assert.equal(await two.get('home'), 'hello')
  await two.clear()
  assert.equal(await two.get('home'), undefined)
})

test('@fortedigital/nextjs-cache-handler', () => checkPageCache(clients.map((client) => createHandler({ client }))))

test('@trieb.work/nextjs-turbo-redis-cache', async () => {
  for (const client of clients) await client.configSet('notify-keyspace-events', 'Exe')
  const [one, two] = [a, b].map(
    ({ redisUrl }) => new RedisStringsHandler({ redisUrl, keyPrefix: 'turbo:', inMemoryCachingTime: 0 }),
  )
  const context = { kind: 'FETCH', tags: ['news'], softTags: [], revalidate: 600 }
  const value = { kind: 'FETCH', data: { body: 'hello' }, revalidate: 600 }
  assert.equal(await two.get('/other', context), null)
  await one.set('/home', value, context)
  await until(async () => (await two.get('/home', context))?.value.data.body === 'hello')
  await one.revalidateTag('news')
  await until(async () => (await two.get('/home', context)) === null)
})

test('redlock', async () => {
  const [one, two] = URLS.map((url) => new Redlock([new Redis(url)], { retryCount: 0 }))
  const lock = await one.acquire(['report'], 600_000)
  await assert.rejects(two.acquire(['report'], 600_000))
  await one.release(await lock.extend(600_000))
  await replicated()
  await two.acquire(['report'], 600_000)
})

test('@sesamecare-oss/redlock', async () => {
  const redlocks = URLS.map((url) => new SesameRedlock([new Redis(url)], { db: 3, retryCount: -1, retryDelay: 5 }))
  let holders = 0
  const work = async (redlock) => {
    for (let round = 0; round < 10; round++) {
      const lock = await redlock.acquire(['report'], 600_000)
      assert.equal(++holders, 1)
      const extended = await lock.extend(600_000)
      holders--
      await extended.release()
    }
  }
  await Promise.all(redlocks.map(work))
  await assert.rejects(redlocks[0].acquire(['one', 'two'], 600_000, { retryCount: 0 }))
})

test('redis-semaphore', async () => {
  const [one, two] = URLS.map(
    (url) => new Mutex(new Redis(url), 'report', { lockTimeout: 600_000, acquireAttemptsLimit: 1 }),
  )
  await one.acquire()
  assert.equal(await two.tryAcquire(), false)
  await one.release()
  await until(() => two.tryAcquire())
})
