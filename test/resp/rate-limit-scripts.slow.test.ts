/** The scripts of rate limiters. `npm run libraries` runs the libraries that are too heavy to install here. */

import type { Redis } from 'ioredis'
import { RateLimiterRedis } from 'rate-limiter-flexible'
import { describe, expect, it } from 'vitest'
import type { NodeOptions } from '../../src/node/create-node.ts'
import { eventually, startRedisNode } from '../support/nodes.ts'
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
    /** Starts a second node, and returns a function that increments the count there without a reply to the library. */
    const startPeer = async () => {
      const peer = await startRedisNode({ ...options, name: 'b', seeds: [node.url] })
      const far = redis(peer.redisUrl, { password })
      return async (by: number): Promise<void> => {
        const before = await kv.get('rlflx:ada')
        await eventually(async () => (await far.get('rlflx:ada')) === before)
        const sum = await far.incrby('rlflx:ada', by)
        await eventually(async () => (await kv.get('rlflx:ada')) === String(sum))
      }
    }
    let addAtPeer: ((by: number) => Promise<void>) | undefined
    const skipLimit = async (): Promise<void> => {
      addAtPeer ??= await startPeer()
      await consume()
      await addAtPeer(5)
    }
    return { node, kv, limiter, consume, startPeer, skipLimit }
  }

  it('reports each count on one node, and keeps the window', async () => {
    const { kv, consume } = await startLimiter(0)
    await consume()
    await kv.pexpire('rlflx:ada', BLOCK_MS)
    expect(await Promise.all([consume(), consume(), consume(), consume()])).toEqual([2, 3, 4, 5])
    expect(await kv.pttl('rlflx:ada')).toEqual(about(BLOCK_MS))
  })

  it('reports the true count on one node after the limit was lowered', async () => {
    const { kv, consume } = await startLimiter(BLOCK_MS / 1_000)
    const generous = new RateLimiterRedis({ storeClient: kv, points: 100, duration: WINDOW_MS / 1_000 })
    await generous.consume('ada', 50)
    expect(await consume()).toBe(51)
  })

  it('does not report a crossing again when a second node begins to count', async () => {
    const { consume, startPeer } = await startLimiter(0)
    await Promise.all([consume(), consume(), consume()])
    const addAtPeer = await startPeer()
    await addAtPeer(1)
    expect(await consume()).toBe(5)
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

  async function fillMemory(kv: Redis): Promise<void> {
    await kv.set('filler', 'x'.repeat(10_000))
    await kv.config('SET', 'maxmemory', '9000')
    await expect(kv.set('other', 1)).rejects.toThrow('OOM')
  }

  it('keeps counting at the memory limit, and counts no refused write', async () => {
    const { node, kv, consume } = await startLimiter(0)
    await Promise.all([consume(), consume()])
    await fillMemory(kv)
    expect(await consume()).toBe(3)
    expect(await consume()).toBe(4)
    expect((await node.status()).counters.writesRefusedForMemory).toBe(1)
  })

  it('reports the true count at the memory limit, even after a skipped crossing', async () => {
    const { kv, consume, skipLimit } = await startLimiter(0)
    await skipLimit()
    await fillMemory(kv)
    expect(await Promise.all([consume(), consume()])).toEqual([7, 8])
  })

  it('keeps counting at the memory limit if the first call has crossed the limit', async () => {
    const { kv, limiter, consume } = await startLimiter(0)
    await limiter.penalty('ada', 5)
    await fillMemory(kv)
    expect(await consume()).toBe(6)
    expect(await kv.pttl('rlflx:ada')).toEqual(about(WINDOW_MS))
  })
})
