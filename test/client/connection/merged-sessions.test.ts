/** A client that moves to another node never sees a merged value go back, although its version names only the latest change. */

import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { seededRng } from '../../../sim/seeded-rng.ts'
import { KeyvHearsay } from '../../../src/adapters/keyv.ts'
import { RateLimitStore } from '../../../src/adapters/rate-limit.ts'
import { type Client, connectOver } from '../../../src/client/client.ts'
import type { Change } from '../../../src/core/model/write-request.ts'
import type { Host } from '../../../src/host/host.ts'
import { DiskStage } from '../../host/disk-stage.ts'
import { startServer } from '../../support/session-server.ts'

const URL = 'ws://clients:1'
/** Less than the time for which a client waits for a node to catch up, ms. */
const LAG_MS = 500

const addToScore = (by: number): Change => ({ kind: 'add', key: 'board', element: 'zada', by })

/**
 * The client is connected to the node a, where the score is 3. The node b has added 2 of these, and has never received the older
 * addition of 1.
 */
async function withLaggingNode() {
  const stage = new DiskStage()
  const { time, net } = stage
  const a = stage.host('a', undefined, [], { faults: true }).host
  const b = stage.host('b', undefined, ['a'], { faults: true }).host
  await time.advance(3_000)
  const write = async (host: Host, change: Change): Promise<void> => {
    host.write([change], () => {})
    await time.advance(10)
  }
  await write(a, { kind: 'add', key: 'first', element: '', by: 1 })
  const toB = net.ends.flatMap((end) => (end.remote === 'b' ? [end] : end.remote === 'a' ? [end.other ?? end] : []))
  for (const end of toB) end.stalled = true
  await write(a, addToScore(1))
  await write(b, addToScore(2))
  startServer(net, time, URL, { host: a })
  const kv = connectOver({ transport: net, timers: time, clock: time, rng: seededRng(1) })([URL], { discover: false })
  onTestFinished(() => void kv.close())
  await time.advance(10)
  const moveToB = async (): Promise<void> => {
    net.kill(URL)
    startServer(net, time, URL, { host: b })
    await time.settle()
  }
  /** Moves the client to b, makes a call there, and lets b catch up a little later. */
  const afterMove = async <T>(call: () => Promise<T>): Promise<T> => {
    await moveToB()
    const result = call()
    await time.advance(LAG_MS)
    for (const end of toB) end.resume()
    return time.result(result, LAG_MS)
  }
  return { time, kv, moveToB, afterMove }
}

const READS: readonly (readonly [how: string, read: (kv: Client) => Promise<unknown>])[] = [
  ['get', (kv) => kv.get('board')],
  ['a read of its elements', (kv) => kv.ranking('board').top()],
  ['a mirror of its elements', (kv) => kv.ranking('board').mirror().ready],
]

describe('a client that moves to a node which lacks an older addition', () => {
  it.each(READS)('waits for it if it has seen the value through %s', async (_, read) => {
    const { time, kv, afterMove } = await withLaggingNode()
    await time.result(read(kv), 10)
    expect(await afterMove(() => kv.ranking('board').top())).toEqual([['ada', 3]])
  })

  it('does not wait for it if it has not seen the value', async () => {
    const { kv, afterMove } = await withLaggingNode()
    expect(await afterMove(() => kv.ranking('board').top())).toEqual([['ada', 2]])
  })

  it('removes that addition too when it deletes the value', async () => {
    const { time, kv, afterMove } = await withLaggingNode()
    await time.result(kv.get('board'), 10)
    await afterMove(() => kv.delete('board'))
    expect(await time.result(kv.get('board'), 10)).toBeUndefined()
  })

  it('publishes no message ahead of a write that waits', async () => {
    const { time, kv, moveToB } = await withLaggingNode()
    await time.result(kv.get('board'), 10)
    await moveToB()
    const published = vi.fn()
    const calls = Promise.all([kv.put('news', 1), kv.publish('news', 1).then(published)])
    await time.advance(LAG_MS)
    expect(published).not.toHaveBeenCalled()
    await time.result(calls, 3_000)
  })

  it.each<[string, (kv: Client) => Promise<unknown>]>([
    ['a write of Keyv', (kv) => new KeyvHearsay(kv, { timeout: 1_000 }).set('ada', '1')],
    ['a hit of a rate limit', (kv) => new RateLimitStore(kv, 'hits/', { timeout: 1_000 }).increment('ada')],
  ])('completes %s although the node never catches up', async (_, call) => {
    const { time, kv, moveToB } = await withLaggingNode()
    await time.result(kv.get('board'), 10)
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
    onTestFinished(() => void vi.useRealTimers())
    await moveToB()
    const outcome = call(kv).then(
      () => 'done',
      (error) => error.code,
    )
    for (let passedMs = 0; passedMs < 3_000; passedMs += 50) {
      await time.advance(50)
      vi.advanceTimersByTime(50)
    }
    expect(await outcome).toBe('done')
  })

  it('adds without waiting', async () => {
    const { time, kv, afterMove } = await withLaggingNode()
    await time.result(kv.get('board'), 10)
    expect(await afterMove(() => kv.ranking('board').add('ada', 4))).toBe(6)
  })
})
