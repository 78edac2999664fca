/** A call whose signal has aborted is never sent afterwards, wherever it waits. */

import { describe, expect, it } from 'vitest'
import { seededRng } from '../../../sim/seeded-rng.ts'
import { toPromise } from '../../../src/client/calls/call-promise.ts'
import { string } from '../../../src/client/codecs/codec.ts'
import type { ByteStore } from '../../../src/client/store/byte-store.ts'
import { STORE_PARTS } from '../../../src/client/store/store-parts.ts'
import { embeddedStore } from '../../../src/node/embedded-store.ts'
import { connected, errorOf } from '../../support/virtual-client.ts'

const IN_FLIGHT_MAX = 1_024
const NOT_APPLIED = { code: 'ERR_ABORTED', maybeApplied: false }

function times<T>(length: number, make: (index: number) => T): T[] {
  return Array.from({ length }, (_, index) => make(index))
}

/** A client whose further calls must wait, because reads with this signal use all its capacity. */
async function busy(signal: AbortSignal, options?: Parameters<typeof connected>[0]) {
  const parts = await connected(options)
  for (let index = 0; index < IN_FLIGHT_MAX; index++) parts.kv.get('stock', { signal }).catch(() => {})
  return parts
}

describe('a queued write', () => {
  it('is not sent when the reads ahead of it abort with the same signal', async () => {
    const job = new AbortController()
    const { time, kv } = await busy(job.signal)
    const outcome = errorOf(kv.put('order', 'x', { signal: job.signal }))
    job.abort()
    expect(await time.result(outcome)).toMatchObject(NOT_APPLIED)
    expect(await time.result(kv.has('order'))).toBe(false)
  })

  it('is not sent when the program aborts its calls one by one, even if it fills a frame', async () => {
    const [reads, write] = [new AbortController(), new AbortController()]
    const { time, kv } = await busy(reads.signal)
    const outcome = errorOf(kv.put('order', 'x'.repeat(100_000), { signal: write.signal }))
    reads.abort()
    write.abort()
    expect(await time.result(outcome)).toMatchObject(NOT_APPLIED)
    expect(await time.result(kv.has('order'))).toBe(false)
  })

  it('is not sent if it finds room before the listener of its signal has run', async () => {
    const [reads, write] = [new AbortController(), new AbortController()]
    const { time, kv } = await busy(reads.signal)
    write.signal.addEventListener('abort', (event) => event.stopImmediatePropagation())
    const outcome = errorOf(kv.put('order', 'x', { signal: write.signal }))
    write.abort()
    reads.abort()
    expect(await time.result(outcome)).toMatchObject(NOT_APPLIED)
  })

  it('uses the room of aborted reads at once, so that the next call fits into the queue', async () => {
    const reads = new AbortController()
    const { time, kv } = await busy(reads.signal, { queueMax: 1 })
    const first = kv.put('order/1', 'x')
    reads.abort()
    await time.result(Promise.all([first, kv.put('order/2', 'x')]))
    expect(await time.result(kv.count('order/'))).toBe(2)
  })

  it('is sent after the aborts without a further call or reply', async () => {
    const reads = new AbortController()
    const { time, ends, kv } = await busy(reads.signal)
    for (const end of ends) end.stalled = true
    void kv.put('order', 'x')
    await time.settle()
    const { sentBytes } = kv.traffic
    reads.abort()
    await time.settle()
    expect(kv.traffic.sentBytes).toBeGreaterThan(sentBytes)
  })
})

describe('a write that waits for its frame', () => {
  it('sends nothing if it is alone', async () => {
    const { time, kv } = await connected()
    const { sentBytes } = kv.traffic
    const job = new AbortController()
    const outcome = errorOf(kv.put('order', 'x', { signal: job.signal }))
    job.abort()
    expect(await time.result(outcome)).toMatchObject(NOT_APPLIED)
    expect(kv.traffic.sentBytes).toBe(sentBytes)
  })

  it.each([1, 2, 3])('is applied unless it fails without maybeApplied, in a random mix (seed %i)', async (seed) => {
    const { time, kv } = await connected()
    const rng = seededRng(seed)
    const jobs = times(8, () => new AbortController())
    const outcomes = times(200, (index) => {
      const job = Math.floor(rng() * (jobs.length + 2))
      const put = kv.put(`order/${index}`, 'x'.repeat(rng() * 4_000), { signal: jobs[job]?.signal })
      if (job < jobs.length && rng() < 0.2) jobs.splice(job, 1, new AbortController())[0]?.abort()
      return put.then(
        () => true,
        ({ maybeApplied }) => maybeApplied,
      )
    })
    const wereSent = await time.result(Promise.all(outcomes))
    const stored = await time.result(kv.getMany(times(200, (index) => `order/${index}`)))
    expect(stored.map((value) => value !== undefined)).toEqual(wereSent)
    expect(wereSent).toContain(false)
  })
})

it('a write that was sent before the abort fails with maybeApplied', async () => {
  const { time, host, kv } = await connected()
  host.holdAnswers = true
  const job = new AbortController()
  const outcome = errorOf(kv.put('order', 'x', { signal: job.signal }))
  await time.settle()
  job.abort()
  expect(await outcome).toMatchObject({ code: 'ERR_ABORTED', maybeApplied: true })
})

it('a write whose signal only fires the event is sent, and fails with maybeApplied', async () => {
  const { time, kv } = await connected()
  const { signal } = new AbortController()
  const outcome = errorOf(kv.put('order', 'x', { signal }))
  signal.dispatchEvent(new Event('abort'))
  expect(await time.result(outcome)).toMatchObject({ code: 'ERR_ABORTED', maybeApplied: true })
  expect(await time.result(kv.has('order'))).toBe(true)
})

it.each([false, true])('an embedded node gets no write that aborted while it waited (agree: %s)', async (agree) => {
  const { time, host } = await connected()
  const store = embeddedStore(host, string, async () => {}, { timers: time, clock: time })
  const { bytes } = (store as unknown as { readonly [STORE_PARTS]: { readonly bytes: ByteStore } })[STORE_PARTS]
  const put = { kind: 'put', key: 'order', value: string.encode('x') } as const
  const written = toPromise<unknown>((done) =>
    bytes.write([put], { agree, signal: AbortSignal.abort() }, done, undefined),
  )
  expect(await time.result(errorOf(written))).toMatchObject(NOT_APPLIED)
  expect(store.hasSync('order')).toBe(false)
})
