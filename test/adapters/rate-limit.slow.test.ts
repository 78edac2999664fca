/** `hearsay/rate-limit` enforces one shared limit for servers on several nodes. */

import { createServer } from 'node:http'
import { rateLimit } from 'express-rate-limit'
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { RateLimitStore } from '../../src/adapters/rate-limit.ts'
import type { Store } from '../../src/client/store/store.ts'
import type { HearsayNode } from '../../src/node/create-node.ts'
import { listen, startClient, startCluster, until } from '../support/nodes.ts'
import { ODD_KEYS } from './odd-keys.ts'
import { recordCalls } from './store-calls.ts'

const HOUR_MS = 3_600_000

let nodes: readonly HearsayNode<unknown>[]
let client: Store<unknown>

beforeEach(async () => {
  const [a, b] = await startCluster('ab')
  nodes = [a, b]
  client = startClient(b.url)
})

/** Starts a server of express with a limiter, and returns its address. */
async function serve(...limiters: readonly ReturnType<typeof rateLimit>[]): Promise<string> {
  // The package has no types.
  const { default: express } = await import('express' as string)
  const app = express()
  app.use(...limiters)
  app.get('/', (_: unknown, response: { send(text: string): void }) => response.send('hello'))
  return `http://${await listen(createServer(app))}`
}

describe('hearsay/rate-limit', () => {
  it('reports at least one hit although the counter is negative', async () => {
    await client.counter('rate-limit/ada').add(-3, { ttl: 60_000 })
    expect((await new RateLimitStore(client).increment('ada')).totalHits).toBe(1)
  })

  it('counts a hit after an earlier decrement that is not awaited', async () => {
    const store = new RateLimitStore(client)
    await store.increment('ada')
    const [, { totalHits }] = await Promise.all([store.decrement('ada'), store.increment('ada')])
    expect(totalHits).toBe(1)
  })

  it.each([
    { hits: 1, left: 0 },
    { hits: 5, left: 2 },
  ])('leaves $left of $hits hits after three concurrent decrements', async ({ hits, left }) => {
    const store = new RateLimitStore(client)
    for (let hit = 0; hit < hits; hit++) await store.increment('ada')
    await Promise.all([store.decrement('ada'), store.decrement('ada'), store.decrement('ada')])
    expect((await store.get('ada'))?.totalHits).toBe(left)
  })

  it.each([60_000.5, '60000', Number.POSITIVE_INFINITY])('accepts the window %o', async (windowMs) => {
    const store = new RateLimitStore(client)
    store.init({ windowMs: windowMs as number })
    await store.increment('ada')
    expect((await store.increment('ada')).totalHits).toBe(2)
  })

  it('allows as many requests as the limit, whichever servers receive them', async () => {
    const stores = [nodes[0]!, client].map((store) => new RateLimitStore(store, 'shared/'))
    const options = { windowMs: HOUR_MS, limit: 5, legacyHeaders: false, standardHeaders: 'draft-6' as const }
    const urls = await Promise.all(stores.map((store) => serve(rateLimit({ ...options, store }))))
    const codes: number[] = []
    for (let hit = 1; hit <= 7; hit++) {
      const { status, headers } = await fetch(urls[hit % 2] ?? '')
      codes.push(status)
      expect(Number(headers.get('ratelimit-remaining'))).toBe(Math.max(0, 5 - hit))
      expect(Number(headers.get('ratelimit-reset'))).toBeGreaterThan(HOUR_MS / 2 / 1_000)
      const seen = async (): Promise<boolean> =>
        (await Promise.all(nodes.map((node) => node.get('shared/127.0.0.1')))).every((hits) => hits === hit)
      await until('both nodes have the hit', seen)
    }
    expect(codes).toEqual([200, 200, 200, 200, 200, 429, 429])
  })

  it('counts for two limiters of one request in two parts of a store, without a complaint', async () => {
    const complaints: unknown[] = []
    const complain = (error: unknown): void => void complaints.push(error)
    const logger = { error: complain, warn: complain }
    const limiters = ['minute/', 'hour/'].map((part) =>
      rateLimit({ logger, store: new RateLimitStore(client.sub(part)) }),
    )
    await fetch(await serve(...limiters))
    const hits = await client.getMany(['minute/rate-limit/127.0.0.1', 'hour/rate-limit/127.0.0.1'])
    expect({ hits, complaints }).toEqual({ hits: [1, 1], complaints: [] })
  })

  it('counts for two limiters of one request, without a complaint', async () => {
    const complaints: unknown[] = []
    const logger = {
      error: (error: unknown) => complaints.push(error),
      warn: (error: unknown) => complaints.push(error),
    }
    const limiters = ['minute/', 'hour/'].map((prefix) =>
      rateLimit({ limit: 10, logger, store: new RateLimitStore(nodes[0]!, prefix) }),
    )
    expect((await fetch(await serve(...limiters))).status).toBe(200)
    expect(await nodes[0]?.get('minute/127.0.0.1')).toBe(1)
    expect(await nodes[0]?.get('hour/127.0.0.1')).toBe(1)
    expect(complaints).toEqual([])
  })

  it('reports one reset time per window, and supports decrement and reset', async () => {
    const store = new RateLimitStore(client)
    store.init({ windowMs: HOUR_MS })
    const first = await store.increment('ada')
    expect(await store.increment('ada')).toEqual({ totalHits: 2, resetTime: first.resetTime })
    expect(first.resetTime?.getTime()).toBe((await client.getEntry('rate-limit/ada'))?.expiresAt)
    expect(((first.resetTime?.getTime() ?? 0) - Date.now()) / HOUR_MS).toBeCloseTo(1, 1)
    await store.decrement('ada')
    expect(await store.get('ada')).toEqual({ totalHits: 1, resetTime: first.resetTime })
    await store.resetKey('ada')
    await store.decrement('ada')
    expect(await store.get('ada')).toBeUndefined()
    expect((await store.increment('ada')).totalHits).toBe(1)
  })

  it('makes one call for a hit in a known window, and reads the window again after a second', async () => {
    const startMs = Date.now()
    const now = vi.spyOn(Date, 'now').mockReturnValue(startMs)
    onTestFinished(() => now.mockRestore())
    const store = new RateLimitStore(client)
    await store.increment('ada')
    const calls = recordCalls(client)
    await store.increment('ada')
    expect(calls).toEqual(['write'])
    now.mockReturnValue(startMs + 1_000)
    await store.increment('ada')
    expect(calls).toEqual(['write', 'write', 'read'])
  })

  it('reports the new window after a reset on another server', async () => {
    const store = new RateLimitStore(client)
    await store.increment('ada')
    await new RateLimitStore(client).resetKey('ada')
    store.init({ windowMs: 600_000 })
    expect(await store.increment('ada')).toEqual(await store.get('ada'))
  })

  it('counts each key separately, and leaves valid keys unchanged', async () => {
    const part = client.sub('odd/')
    const store = new RateLimitStore(part, 'p/')
    for (const key of [...ODD_KEYS, 7, undefined] as string[]) {
      await store.increment(key)
      expect((await store.increment(key)).totalHits).toBe(2)
      expect((await store.get(key))?.totalHits).toBe(2)
    }
    await store.decrement('x'.repeat(2_000))
    await store.resetKey('\ud800')
    expect((await store.get('x'.repeat(2_000)))?.totalHits).toBe(1)
    expect(await store.get('\ud800')).toBeUndefined()
    expect(await part.getMany([`p/${'x'.repeat(994)}`, 'p/a\0b', 'p/7'])).toEqual([2, 2, 2])
  })

  it('does not decrement the next window if the current one ends during the call', async () => {
    const hits = client.sub<number>('late/')
    const ofWindow = hits.counter('ada')
    const isOver = async (): Promise<boolean> => !(await hits.has('ada'))
    const get = async (): Promise<number> => {
      const found = await ofWindow.get()
      await until('the window is over', isOver)
      return found
    }
    const counter = () => ({ get, add: ofWindow.add.bind(ofWindow) })
    const store = new RateLimitStore({ sub: () => ({ counter, has: () => hits.has('ada') }) as never }, 'late/')
    await ofWindow.add(1, { ttl: 200 })
    await store.decrement('ada')
    await until('nothing is left of the hit that came too late', isOver)
    expect(await ofWindow.add()).toBe(1)
  })
})
