/** An addition whose connection breaks counts at most once, and succeeds wherever a node can know its outcome. */

import { describe, expect, it } from 'vitest'
import { RateLimitStore } from '../../../src/adapters/rate-limit.ts'
import type { Client } from '../../../src/client/client.ts'
import type { MemoryEnd } from '../../support/memory-net.ts'
import { A, AGE_MS, B, connected, errorOf, withTwoNodes } from '../../support/virtual-client.ts'

const UNKNOWN_OUTCOME = { code: 'ERR_UNREACHABLE', maybeApplied: true }

const SALE = [
  { type: 'put', key: 'sale', value: 'tea' },
  { type: 'add', key: 'n', by: 100 },
] as const

const ADDITIONS: readonly (readonly [what: string, add: (kv: Client<string>) => Promise<unknown>])[] = [
  ['a counter', (kv) => kv.counter('n').add(100)],
  ['a field', (kv) => kv.map('n').add('eggs', 100)],
  ['a score', (kv) => kv.ranking('n').add('ada', 100)],
  ['a counter in a batch', (kv) => kv.batch(SALE)],
]

/** A client of two nodes that do not replicate. The first one applies writes, and answers none. */
async function withSilentFirstNode() {
  const parts = withTwoNodes()
  await parts.time.advance(AGE_MS)
  parts.a.holdAnswers = true
  return parts
}

/** The sessions receive no further frame. */
function dropRequests(ends: readonly MemoryEnd[]): void {
  for (const { other } of ends) if (other !== undefined) other.stalled = true
}

describe('an addition whose node is lost before it has replicated it', () => {
  it.each(ADDITIONS)('to %s is not applied again at the next node', async (_, add) => {
    const { time, net, b, kv } = await withSilentFirstNode()
    const outcome = errorOf(add(kv))
    await time.settle()
    net.kill(A)
    expect(await time.result(outcome, 1_000)).toMatchObject(UNKNOWN_OUTCOME)
    expect(b.reads.get('n')).toBeUndefined()
  })

  it('is not applied again by a new process with the same name and address', async () => {
    const { time, net, host, kv, serve } = await connected({ urls: [A] })
    const restarted = serve(B).host
    await time.advance(AGE_MS)
    host.holdAnswers = true
    const outcome = errorOf(kv.counter('n').add(100))
    await time.settle()
    net.kill(A)
    serve(A, { host: restarted })
    expect(await time.result(outcome, 1_000)).toMatchObject(UNKNOWN_OUTCOME)
  })

  it('fails no request of a rate limiter, and is not counted again', async () => {
    const { time, net, b, kv } = await withSilentFirstNode()
    const hits = new RateLimitStore(kv).increment('ada')
    await time.settle()
    net.kill(A)
    expect(await time.result(hits, 5_000)).toMatchObject({ totalHits: 1 })
    expect(b.reads.get('rate-limit/ada')).toBeUndefined()
  })
})

describe('an addition whose client reconnects to the same process', () => {
  it('is applied if the request was lost, even at a node that has just started', async () => {
    const { time, net, host, kv, serve, ends } = await connected({ urls: [A] })
    dropRequests(ends)
    const sum = kv.counter('n').add(100)
    await time.settle()
    net.kill(A)
    serve(A, { host })
    expect(await time.result(sum, 1_000)).toBe(100)
  })

  it('counts once if only the answer was lost', async () => {
    const { time, net, host, kv, serve } = await connected({ urls: [A] })
    host.holdAnswers = true
    const sum = kv.counter('n').add(100)
    await time.settle()
    net.kill(A)
    host.release()
    serve(A, { host })
    expect(await time.result(sum, 1_000)).toBe(100)
  })

  it('counts once in a batch whose answer was lost', async () => {
    const { time, net, host, kv, serve } = await connected({ urls: [A] })
    host.holdAnswers = true
    const sum = kv.batch(SALE).then(() => kv.counter('n').get())
    await time.settle()
    net.kill(A)
    host.release()
    serve(A, { host })
    expect(await time.result(sum, 1_000)).toBe(100)
  })

  it('is not applied if another node got an attempt in between', async () => {
    const { time, net, host, kv, serve, ends } = await connected()
    dropRequests(ends)
    const outcome = errorOf(kv.counter('n').add(100))
    await time.settle()
    const other = serve(B).host
    other.write = () => {}
    net.kill(A)
    await time.advance(1_000)
    serve(A, { host })
    net.kill(B)
    expect(await time.result(outcome, 5_000)).toMatchObject(UNKNOWN_OUTCOME)
  })
})

describe('an addition that has not left the client when its connection breaks', () => {
  it('is applied at the next node', async () => {
    const { time, net, kv } = withTwoNodes()
    await time.settle()
    const sum = kv.counter('n').add(100)
    net.ends[0]?.events?.closed('the connection was lost')
    net.kill(A)
    expect(await time.result(sum, 1_000)).toBe(100)
  })
})
