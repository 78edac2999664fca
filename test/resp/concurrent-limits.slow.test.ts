/** The rate limiters that the manual names, with hits for one client arriving at two nodes at the same time. */

import { createRequire } from 'node:module'
import { promisify } from 'node:util'
import type { Redis } from 'ioredis'
import { RedisStore as RateLimitStore } from 'rate-limit-redis'
import { RateLimiterRedis } from 'rate-limiter-flexible'
import { describe, expect, it } from 'vitest'
import { eventually, startClient, startRedisNode } from '../support/nodes.ts'
import { BETTER_AUTH, FLASK_LIMITER, NEST_THROTTLER, RATE_LIMIT_REDIS } from './limiter-scripts.ts'
import { redis } from './redis-socket.ts'

const FastifyStore = createRequire(import.meta.url)('@fastify/rate-limit/store/RedisStore.js')

const KEYS = Array.from({ length: 12 }, (_, at) => `client-${at}`)
const LIMIT = 5
const HITS_PER_NODE = 8
const WINDOW_MS = 1_000_000
const BLOCK_MS = 5_000_000

type Hit = (key: string) => Promise<unknown>
/** Returns the function that counts one hit under exactly that key. */
type Limiter = (kv: Redis) => Hit | Promise<Hit>

function script(sha1: string, ...args: readonly number[]): Limiter {
  return (kv) => (key) => kv.evalsha(sha1, 1, key, ...args)
}

/** Its hits resolve with the count that the library reports. */
function flexible(blockDuration: number): (kv: Redis) => Hit {
  return (storeClient) => {
    const duration = WINDOW_MS / 1_000
    const limiter = new RateLimiterRedis({ storeClient, keyPrefix: '', points: LIMIT, duration, blockDuration })
    return (key) =>
      limiter.consume(key).then(
        ({ consumedPoints }) => consumedPoints,
        (refusal) => refusal.consumedPoints ?? Promise.reject(refusal),
      )
  }
}

function fastify(continuesExceeding: boolean): Limiter {
  return (kv) => {
    const store = new FastifyStore(continuesExceeding, false, kv, '')
    return promisify((key: string, done: () => void) => store.incr(key, done, WINDOW_MS, LIMIT))
  }
}

const rateLimitRedis: Limiter = async (kv) => {
  const sendCommand = (name = '', ...args: string[]) => kv.call(name, args) as Promise<number>
  const store = new RateLimitStore({ sendCommand, prefix: '' })
  await store.init({ windowMs: WINDOW_MS } as Parameters<typeof store.init>[0])
  return (key) => store.increment(key)
}

const nest: Limiter = (kv) => (key) =>
  kv.evalsha(NEST_THROTTLER, 2, key, `${key}:blocked`, 'default', WINDOW_MS, LIMIT, BLOCK_MS)

async function start() {
  const first = await startRedisNode({ faults: true })
  const second = await startRedisNode({ name: 'b', seeds: [first.url] })
  const clients = [redis(first.redisUrl), redis(second.redisUrl)] as const
  const replicated = () => Promise.all(clients.map((kv) => eventually(async () => (await kv.wait(1, 0)) === 1)))
  await replicated()
  return {
    clients,
    replicated,
    /** Neither node sees the writes of the other until `act` has ended, as if replication were slow. */
    async unseen(act: () => Promise<unknown>): Promise<void> {
      const { admin } = startClient(first.url, { discover: false })
      await replicated()
      await admin.fault(['b'])
      await act()
      await admin.fault([])
      await replicated()
    },
    /** For each key, both nodes receive a series of hits at the same time. */
    async hitBoth(limiter: Limiter): Promise<void> {
      const hits = await Promise.all(clients.map((kv) => limiter(kv)))
      const series = async (hit: Hit, key: string): Promise<void> => {
        for (let count = 0; count < HITS_PER_NODE; count++) await hit(key)
      }
      for (const key of KEYS) await Promise.all(hits.map((hit) => series(hit, key)))
      await replicated()
    },
    /** Waits until both nodes give this result for each key. */
    async expectEverywhere(read: (kv: Redis, key: string) => Promise<unknown>, expected: unknown): Promise<void> {
      const readAll = () => Promise.all(clients.flatMap((kv) => KEYS.map((key) => read(kv, key))))
      await expect.poll(readAll).toEqual(Array(clients.length * KEYS.length).fill(expected))
    },
  }
}

const about = (ms: number): unknown => expect.closeTo(ms, -6)

describe('with concurrent hits at two nodes', () => {
  it.each<[string, Limiter]>([
    ['rate-limit-redis 4.0', script(RATE_LIMIT_REDIS['4.0.0'], 0, WINDOW_MS)],
    ['rate-limit-redis 4.2.1 with resetExpiryOnChange', script(RATE_LIMIT_REDIS['4.2.1'], 1, WINDOW_MS)],
    ['rate-limit-redis 5', script(RATE_LIMIT_REDIS['4.2.3'], 0, WINDOW_MS)],
    ['rate-limit-redis 5 with resetExpiryOnChange', script(RATE_LIMIT_REDIS['4.2.3'], 1, WINDOW_MS)],
    ['rate-limit-redis 6', rateLimitRedis],
    ['rate-limiter-flexible', flexible(0)],
    ['@fastify/rate-limit', fastify(false)],
    ['@fastify/rate-limit with continueExceeding', fastify(true)],
    ['Better Auth', script(BETTER_AUTH, WINDOW_MS / 1_000)],
    ['the NestJS throttler', nest],
    ['Flask-Limiter', script(FLASK_LIMITER, WINDOW_MS / 1_000, 1)],
  ])('%s counts every hit, and keeps its window', async (_, limiter) => {
    const { hitBoth, expectEverywhere } = await start()
    await hitBoth(limiter)
    await expectEverywhere((kv, key) => kv.get(key), String(2 * HITS_PER_NODE))
    await expectEverywhere((kv, key) => kv.pttl(key), about(WINDOW_MS))
  })

  it('the NestJS throttler blocks each client', async () => {
    const { hitBoth, expectEverywhere } = await start()
    await hitBoth(nest)
    await expectEverywhere((kv, key) => kv.pttl(`${key}:blocked`), about(BLOCK_MS))
  })

  it('rate-limiter-flexible blocks each client for its blockDuration', async () => {
    const { hitBoth, expectEverywhere } = await start()
    await hitBoth(flexible(BLOCK_MS / 1_000))
    await expectEverywhere((kv, key) => kv.pttl(key), about(BLOCK_MS))
    await expectEverywhere(async (kv, key) => Number(await kv.get(key)) > LIMIT, true)
  })
})

describe('rate-limiter-flexible at two nodes', () => {
  async function startLimiters(blockDuration: number) {
    const cluster = await start()
    const [near, far] = cluster.clients.map(flexible(blockDuration)) as [Hit, Hit]
    const hitAll = async (hit: Hit, times: number): Promise<void> => {
      for (let count = 0; count < times; count++) await Promise.all(KEYS.map(hit))
    }
    return { ...cluster, near, far, hitAll }
  }

  it('reports exact counts while the calls take turns', async () => {
    const { near, far, replicated } = await startLimiters(0)
    for (let count = 1; count <= 2 * LIMIT; count++) {
      expect(await (count % 2 === 0 ? near : far)('ada')).toBe(count)
      await replicated()
    }
  })

  it('begins the block although the nodes have passed the limit only together', async () => {
    const { near, far, hitAll, unseen, expectEverywhere } = await startLimiters(BLOCK_MS / 1_000)
    await hitAll(near, LIMIT - 1)
    await unseen(() => Promise.all([hitAll(near, 1), hitAll(far, 1)]))
    await hitAll(far, 1)
    await expectEverywhere((kv, key) => kv.pttl(key), about(BLOCK_MS))
  })

  it('keeps the block although the other node counts a hit before it has seen it', async () => {
    const { near, far, hitAll, unseen, expectEverywhere } = await startLimiters(BLOCK_MS / 1_000)
    await hitAll(near, 1)
    await unseen(async () => {
      await hitAll(near, LIMIT)
      await hitAll(far, 1)
    })
    await expectEverywhere((kv, key) => kv.pttl(key), about(BLOCK_MS))
  })
})
