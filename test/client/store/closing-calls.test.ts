/** `close` completes the calls that were made before it, and waits for nothing else. */

import { describe, expect, it, vi } from 'vitest'
import { closeAtOnce } from '../../../src/client/client-parts.ts'
import type { Elections, Lease } from '../../../src/client/leases/lease.ts'
import { COMPLETION_MS_MAX } from '../../../src/client/store/running-calls.ts'
import type { Store } from '../../../src/client/store/store.ts'
import { startClient, startNode, startVoter } from '../../support/nodes.ts'
import { A, connected, errorOf, virtual, withTwoNodes } from '../../support/virtual-client.ts'
import type { VirtualTime } from '../../support/virtual-time.ts'

const CLOSED = { code: 'ERR_CLOSED' }

function fill(kv: Store, count: number): Promise<unknown[]> {
  return Promise.all(Array.from({ length: count }, (_, at) => kv.put(`k/${at}`, at)))
}

/** Returns the virtual time that `closing` takes, up to the next 50 ms. */
async function durationOf(time: VirtualTime, closing: Promise<void>): Promise<number> {
  const startMs = time.monoMs()
  let isClosed = false
  void closing.then(() => {
    isClosed = true
  })
  while (!isClosed && time.monoMs() - startMs < 20_000) await time.advance(50)
  return time.monoMs() - startMs
}

it('a client that has not connected yet completes 2,000 puts', async () => {
  const node = await startNode()
  const kv = startClient(node.url)
  const written = fill(kv, 2_000)
  await kv.close()
  expect(await node.count()).toBe(2_000)
  await written
})

describe.each<[string, () => Promise<Store & Elections>]>([
  ['a node', () => startVoter()],
  ['a client', async () => startClient((await startVoter()).url)],
])('%s that closes', (_, open) => {
  it('completes queued updates of a sub-store', async () => {
    const kv = await open()
    const counts = kv.sub<number>('counts/')
    const updates = [1, 2, 3].map(() => counts.update('a', async (count = 0) => count + 1))
    const [results] = await Promise.all([Promise.all(updates), kv.close()])
    expect(results).toEqual([1, 2, 3])
  })

  it('completes an agreed write', async () => {
    const kv = await open()
    const [written] = await Promise.all([kv.put('a', 1, { agree: true }), kv.close()])
    expect(written.time).toBeGreaterThan(0)
  })

  it('completes a deletePrefix and a toArray that take several requests', async () => {
    const kv = await open()
    await fill(kv, 4_500)
    const [keys, deleted] = await Promise.all([kv.keys().toArray(), kv.deletePrefix('k/'), kv.close()])
    expect(keys).toHaveLength(4_500)
    expect(deleted).toBe(4_500)
  })

  it('refuses new calls, and ends watches and waits for a lease, while an earlier call is still running', async () => {
    const kv = await open()
    const lock = await kv.acquire('lock')
    const waiting = errorOf(kv.acquire('lock'))
    const watch = kv.watch()
    await watch.next()
    const event = errorOf(watch.next())
    const unread = kv.keys()
    const value = Promise.withResolvers<number>()
    const updated = kv.update('a', () => value.promise)
    const closed = kv.close()
    expect(await waiting).toMatchObject(CLOSED)
    expect(await event).toMatchObject(CLOSED)
    expect(await errorOf(kv.put('b', 1))).toMatchObject(CLOSED)
    expect(await errorOf(kv.acquire('other'))).toMatchObject(CLOSED)
    expect(await errorOf(unread.toArray())).toMatchObject(CLOSED)
    expect(lock.signal.aborted).toBe(true)
    value.resolve(7)
    await closed
    expect(await updated).toBe(7)
  })

  it('keeps the lease of finished work until its calls have completed', async () => {
    const kv = await open()
    const began = Promise.withResolvers<Lease>()
    const led = kv.lead('job', (lease) => {
      began.resolve(lease)
      return lease.ended
    })
    const lease = await began.promise
    const wasKept = kv.update('a', async () => {
      await lease.ended
      await new Promise(setImmediate)
      return Reflect.get(lease, 'isKept')
    })
    const isKeptAfterLead = led.then(() => Reflect.get(lease, 'isKept'))
    await kv.close()
    expect(await wasKept).toBe(true)
    expect(await isKeptAfterLead).toBe(false)
  })

  it('completes no call after a lease is lost', async () => {
    const kv = await open()
    const lock = await kv.acquire('lock', { leaseMs: 2_000 })
    const updated = kv.update('a', async () => {
      await lock.ended
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2_100)
      return 1
    })
    const [error] = await Promise.all([errorOf(updated), kv.close()])
    expect(error).toMatchObject(CLOSED)
  })

  it('completes the saves of a lease', async () => {
    const kv = await open()
    const lock = await kv.acquire('lock')
    await Promise.all([lock.save(1), lock.save(2), kv.close()])
    expect(lock.state).toBe(2)
  })

  it('completes a read of a set with several pages', async () => {
    const kv = await open()
    for (let part = 0; part < 21; part++)
      await kv.set('s').add(...Array.from({ length: 500 }, (_, at) => `${part}/${at}`))
    const [members] = await Promise.all([kv.set('s').values(), kv.close()])
    expect(members.size).toBe(10_500)
  })

  it('releases its locks only after the earlier calls', async () => {
    const kv = await open()
    const lock = await kv.acquire('lock')
    const updated = kv.update('a', () => lock.ended.then(() => 1)).then(() => Reflect.get(lock, 'isReleased'))
    await kv.close()
    expect(await updated).toBe(false)
  })
})

it('a client with watches, but without pending calls, closes at once', async () => {
  const { kv, time } = await connected()
  kv.mirror()
  kv.subscribe()
  await time.settle()
  expect(await durationOf(time, kv.close())).toBe(50)
})

it('a client does not wait once every address has failed', async () => {
  const { client, time } = virtual()
  const kv = client()
  const failed = errorOf(kv.put('a', '1'))
  expect(await durationOf(time, kv.close())).toBeLessThan(500)
  expect(await failed).toMatchObject({ ...CLOSED, maybeApplied: false })
})

it('a client completes its calls at another node if its own dies', async () => {
  const { kv, net, time } = withTwoNodes()
  await time.settle()
  net.kill(A)
  const read = kv.get('a')
  await durationOf(time, kv.close())
  expect(await read).toBeUndefined()
})

it('a node that never answers delays close by three seconds, even a second close', async () => {
  const { client, net, time } = virtual()
  net.deaf = true
  const kv = client()
  const failed = errorOf(kv.get('a'))
  void kv.close()
  const admin = errorOf(kv.admin.status())
  const tookMs = await durationOf(time, kv.close())
  expect(tookMs).toBeGreaterThanOrEqual(COMPLETION_MS_MAX)
  expect(tookMs).toBeLessThanOrEqual(COMPLETION_MS_MAX + 100)
  expect(await failed).toMatchObject(CLOSED)
  expect(await admin).toMatchObject(CLOSED)
})

it('completes its calls under the fake timers of a test', async () => {
  const kv = startClient((await startNode()).url)
  await kv.get('a')
  vi.useFakeTimers()
  try {
    const [written] = await Promise.all([kv.put('a', 1), kv.close()])
    expect(written.acks).toBe(1)
  } finally {
    vi.useRealTimers()
  }
})

it('an interrupted command does not complete its calls', async () => {
  const node = await startNode()
  const kv = startClient(node.url)
  const failed = errorOf(kv.put('a', 1))
  await closeAtOnce(kv)
  expect(await failed).toMatchObject({ ...CLOSED, maybeApplied: false })
})
