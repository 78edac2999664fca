/** Adapters wait through a short outage of their node, and fail fast during a long one. Time is virtual. */

import { promisify } from 'node:util'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { CircuitBreaker, type OutageOptions } from '../../src/adapters/circuit-breaker.ts'
import { KeyvHearsay } from '../../src/adapters/keyv.ts'
import { RateLimitStore } from '../../src/adapters/rate-limit.ts'
import { SessionStore } from '../../src/adapters/session.ts'
import type { Store } from '../../src/client/store/store.ts'
import { A, B, errorOf, virtual } from '../support/virtual-client.ts'
import type { VirtualTime } from '../support/virtual-time.ts'

beforeEach(() => void vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] }))
afterEach(() => void vi.useRealTimers())

/** Moves the timers of the client and those of the adapters together. */
async function pass(time: VirtualTime, ms: number): Promise<void> {
  for (let passedMs = 0; passedMs < ms; passedMs += 50) {
    await time.advance(50)
    vi.advanceTimersByTime(50)
  }
}

function limiter(store: Store<unknown>, passOnStoreError: boolean, options?: OutageOptions): () => Promise<unknown> {
  const hits = new RateLimitStore(store, 'hits/', options)
  hits.init({ windowMs: 1_000, passOnStoreError })
  return () => hits.get('ada')
}

function cache(store: Store<unknown>, options?: OutageOptions): () => Promise<unknown> {
  const keyv = new KeyvHearsay(store, options)
  return () => keyv.set('ada', '1')
}

function sessions(store: Store<unknown>, options?: OutageOptions): () => Promise<unknown> {
  const saved = new SessionStore(store, options)
  return promisify(saved.length.bind(saved))
}

describe('an adapter whose node is away', () => {
  it.each([
    ['a limiter', 3_000, (store: Store<unknown>) => limiter(store, false)],
    ['a limiter that lets requests pass', 1_000, (store: Store<unknown>) => limiter(store, true)],
    ['Keyv', 3_000, cache],
    ['sessions', 3_000, sessions],
  ])('fails calls of %s after %d ms, and then immediately until the node returns', async (_, waitMs, open) => {
    const { time, serve, client } = virtual({ urls: [A] })
    const call = open(client())
    const first = errorOf(call())
    await pass(time, waitMs)
    expect(await first).toMatchObject({ code: 'ERR_UNREACHABLE', maybeApplied: true })
    await pass(time, 20_000)
    expect(await errorOf(call())).toMatchObject({ code: 'ERR_UNREACHABLE', maybeApplied: false })
    serve(A)
    await pass(time, 5_100)
    await Promise.all([call(), pass(time, 50)])
  })

  describe.each<[string, (store: Store<unknown>, options?: OutageOptions) => () => Promise<unknown>]>([
    ['a limiter', (store, options) => limiter(store, false, options)],
    ['a limiter that lets requests pass', (store, options) => limiter(store, true, options)],
    ['Keyv', cache],
    ['sessions', sessions],
  ])('%s', (_, open) => {
    it.each([
      ['the client', 30_000, undefined, 20_000],
      ['the client, if that equals its default', 10_000, undefined, 4_000],
      ["the adapter, beyond the client's default", undefined, 30_000, 20_000],
    ])('waits for the timeout of %s', async (_, clientMs, adapterMs, outageMs) => {
      const { time, serve, client } = virtual({ urls: [A], timeout: clientMs })
      const call = open(client().sub('part/'), { timeout: adapterMs })()
      await Promise.all([
        call,
        pass(time, outageMs).then(() => {
          serve(A)
          return pass(time, 5_100)
        }),
      ])
    })

    it('prefers its own timeout to a longer one of the client', async () => {
      const { time, client } = virtual({ urls: [A], timeout: 30_000 })
      const failed = errorOf(open(client(), { timeout: 2_000 })())
      await pass(time, 2_000)
      expect(await failed).toMatchObject({ code: 'ERR_UNREACHABLE' })
    })
  })

  it('waits through a restart', async () => {
    const { time, serve, client } = virtual({ urls: [A] })
    const written = cache(client())()
    await pass(time, 1_400)
    serve(A)
    await pass(time, 1_600)
    expect(await written).toBe(true)
  })

  it.each([3_000, 200])('waits for a slow call while the node answers probes, with a timeout of %d ms', async (ms) => {
    const { time, serve, client } = virtual({ urls: [A] })
    serve(A)
    const slow = new CircuitBreaker(client(), ms).run(
      () => new Promise((resolve) => time.after(5_000, () => resolve('done'))),
    )
    await pass(time, 5_000)
    expect(await slow).toBe('done')
  })

  it('waits for a slow call while a distant node answers probes late', async () => {
    const { time } = virtual()
    const later = (ms: number) => new Promise<boolean>((resolve) => time.after(ms, () => resolve(true)))
    const has: Store<unknown>['has'] = (_, { timeout = 0 } = {}) =>
      Number(timeout) < 400 ? Promise.reject(new Error('too late')) : later(400)
    const slow = new CircuitBreaker({ has }).run(() => later(5_000))
    await pass(time, 5_000)
    expect(await slow).toBe(true)
  })

  it('switches from a frozen node to another one before a call fails', async () => {
    const { time, net, serve, client } = virtual()
    for (const address of [A, B]) serve(address)
    const call = limiter(client(), false)
    await pass(time, 100)
    for (const end of net.ends) end.stalled = true
    const hits = call()
    await pass(time, 3_000)
    expect(await hits).toBeUndefined()
  })

  it('stays at a node while a large write holds up the probes', async () => {
    const { time, net, serve, client } = virtual()
    for (const address of [A, B]) serve(address)
    const keyv = new KeyvHearsay(client())
    await pass(time, 100)
    const ends = [...net.ends]
    for (const end of ends) end.stalled = true
    const written = keyv.set('ada', 'x'.repeat(100_000))
    await pass(time, 2_500)
    expect(ends.map(({ over }) => over)).toEqual([false])
    for (const end of ends) end.resume()
    await Promise.all([written, pass(time, 50)])
  })

  it('stays at a node while the client competes for a lease', async () => {
    const { time, net, serve, client } = virtual()
    for (const address of [A, B]) serve(address)
    const kv = client()
    await pass(time, 100)
    const ends = [...net.ends]
    for (const end of ends) end.stalled = true
    void errorOf(kv.acquire('job'))
    void errorOf(cache(kv)())
    await pass(time, 2_500)
    expect(ends.map(({ over }) => over)).toEqual([false])
  })

  it('refuses a wrong timeout', () => {
    const kv = virtual().client()
    for (const timeout of [0, Number.NaN, '5' as never])
      expect(() => new KeyvHearsay(kv, { timeout })).toThrow('timeout must be')
  })
})
