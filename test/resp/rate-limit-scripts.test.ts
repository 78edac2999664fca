/** The scripts of rate limiters that are too heavy to install here. `npm run libraries` runs the libraries themselves. */

import { describe, expect, it } from 'vitest'
import { startRedisNode } from '../support/nodes.ts'
import { redis } from './redis-socket.ts'

const BETTER_AUTH = '2780abec6e1ce30ab4950f2f6495233d3d37537f'
const NEST_THROTTLER = 'f1e0da9c495676ab6904eb80db1f2811d5347f58'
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
