/** The scripts of rate limiters on one node. `npm run libraries` runs the libraries that are too heavy to install here. */

import { RateLimiterRedis } from 'rate-limiter-flexible'
import { describe, expect, it } from 'vitest'
import type { NodeOptions } from '../../src/node/create-node.ts'
import { startRedisNode } from '../support/nodes.ts'
import { BETTER_AUTH, NEST_THROTTLER, RATE_LIMIT_REDIS } from './limiter-scripts.ts'
import { redis } from './redis-socket.ts'

const WINDOW_MS = 1_000_000
const BLOCK_MS = 5_000_000

const about = (ms: number): unknown => expect.closeTo(ms, -6)

async function start() {
  const kv = redis((await startRedisNode()).redisUrl)
  return { kv, throttle: () => kv.evalsha(NEST_THROTTLER, 2, 'hits', 'blocked', 'default', WINDOW_MS, 2, BLOCK_MS) }
}

describe('the script of Better Auth', () => {
  it('counts in the window of the first call', async () => {
    const { kv } = await start()
    expect(await kv.evalsha(BETTER_AUTH, 1, 'hits', 1_000)).toBe(1)
    expect(await kv.evalsha(BETTER_AUTH, 1, 'hits', 9_000)).toBe(2)
    expect(await kv.pttl('hits')).toEqual(about(1_000_000))
  })
})

describe('the script of the NestJS throttler', () => {
  it('blocks the calls of a pipeline that exceed the limit', async () => {
    const { throttle } = await start()
    expect(await Promise.all([throttle(), throttle(), throttle(), throttle()])).toEqual([
      [1, WINDOW_MS, 0, 0],
      [2, about(WINDOW_MS), 0, 0],
      [3, about(WINDOW_MS), 1, BLOCK_MS],
      [4, about(WINDOW_MS), 1, about(BLOCK_MS)],
    ])
  })

  it('keeps a block beyond the end of the window', async () => {
    const { kv, throttle } = await start()
    await kv.set('blocked', 1, 'PX', BLOCK_MS)
    expect(await throttle()).toEqual([1, WINDOW_MS, 1, about(BLOCK_MS)])
  })

  it('gives an expiry to a count without one', async () => {
    const { kv, throttle } = await start()
    await kv.set('hits', 1)
    await throttle()
    expect(await kv.pttl('hits')).toEqual(about(WINDOW_MS))
  })

  it('lifts a block without an expiry', async () => {
    const { kv, throttle } = await start()
    await kv.mset('hits', 9, 'blocked', 1)
    expect(await throttle()).toEqual([1, WINDOW_MS, 0, -1])
    expect(await throttle()).toEqual([2, about(WINDOW_MS), 0, 0])
  })
})

describe.each([
  ['4.0.0', 8],
  ['4.2.1', 8],
  ['4.2.3', 1],
] as const)('the script of rate-limit-redis %s', (version, afterEndless) => {
  const sha1 = RATE_LIMIT_REDIS[version]

  it('renews the window only if the caller asks for that', async () => {
    const { kv } = await start()
    expect(await kv.evalsha(sha1, 1, 'hits', 0, WINDOW_MS)).toEqual([1, about(WINDOW_MS)])
    expect(await kv.evalsha(sha1, 1, 'hits', 0, BLOCK_MS)).toEqual([2, about(WINDOW_MS)])
    expect(await kv.evalsha(sha1, 1, 'hits', 1, BLOCK_MS)).toEqual([3, about(BLOCK_MS)])
  })

  it('gives an expiry to a count without one', async () => {
    const { kv } = await start()
    await kv.set('hits', 7)
    expect(await kv.evalsha(sha1, 1, 'hits', 0, WINDOW_MS)).toEqual([afterEndless, about(WINDOW_MS)])
  })
})

describe('the script of rate-limiter-flexible', () => {
  async function startLimiter(blockDuration: number, options: NodeOptions = {}) {
    const node = await startRedisNode(options)
    const password = options.secret && (await node.token({ name: 'login', write: ['rlflx:'] }))
    const kv = redis(node.redisUrl, { password })
    const limiter = new RateLimiterRedis({ storeClient: kv, points: 2, duration: WINDOW_MS / 1_000, blockDuration })
    const consume = (): Promise<number> =>
      limiter.consume('ada').then(
        ({ consumedPoints }) => consumedPoints,
        (refusal) => refusal.consumedPoints ?? Promise.reject(refusal),
      )
    /** Takes the count past the limit without a reply to the library, as the increments of another node do. */
    const skipLimit = async (): Promise<void> => {
      await consume()
      await kv.incrby('rlflx:ada', 5)
    }
    return { kv, limiter, consume, skipLimit }
  }

  it('reports each count if none is skipped, and shows no other key', async () => {
    const { kv, consume } = await startLimiter(0)
    expect(await Promise.all([consume(), consume(), consume(), consume(), consume()])).toEqual([1, 2, 3, 4, 5])
    expect(await kv.keys('*')).toEqual(['rlflx:ada'])
    expect(await kv.dbsize()).toBe(1)
  })

  it('reports a skipped crossing of the limit once, and still counts that call', async () => {
    const { consume, skipLimit } = await startLimiter(0)
    await skipLimit()
    expect(await Promise.all([consume(), consume()])).toEqual([3, 8])
  })

  it('blocks a client whose count has skipped the limit, also with a token for its keys only', async () => {
    const { kv, consume, skipLimit } = await startLimiter(BLOCK_MS / 1_000, { secret: 'x'.repeat(32) })
    await skipLimit()
    await consume()
    expect(await kv.pttl('rlflx:ada')).toEqual(about(BLOCK_MS))
  })

  it('does not begin a block again that is about to end', async () => {
    const { kv, limiter, consume } = await startLimiter(BLOCK_MS / 1_000)
    await limiter.block('ada', WINDOW_MS / 2_000)
    expect(await consume()).toBe(4)
    expect(await kv.pttl('rlflx:ada')).toBeLessThanOrEqual(WINDOW_MS / 2)
  })

  it.each([
    ['deleted', 0],
    ['expired', 1],
  ])('reports a skipped crossing after an earlier block was %s', async (_, leftMs) => {
    const { kv, consume, skipLimit } = await startLimiter(BLOCK_MS / 1_000)
    await consume()
    await kv.pexpire('rlflx:ada', WINDOW_MS / 2)
    await Promise.all([consume(), consume()])
    await kv.pexpire('rlflx:ada', leftMs)
    await expect.poll(() => kv.exists('rlflx:ada')).toBe(0)
    await skipLimit()
    expect(await consume()).toBe(3)
  })

  it('keeps counting at the memory limit', async () => {
    const { kv, consume } = await startLimiter(0)
    await Promise.all([consume(), consume()])
    await kv.set('filler', 'x'.repeat(10_000))
    await kv.config('SET', 'maxmemory', '9000')
    await expect(kv.set('other', 1)).rejects.toThrow('OOM')
    expect(await consume()).toBe(3)
  })
})
