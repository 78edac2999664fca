/** The trace and the report show each call of a program, its leases and processes, and the writes that have vanished. */

import { inflateRawSync } from 'node:zlib'
import { beforeAll, describe, expect, it } from 'vitest'
import type { Recording } from '../../../sim/history/recording.ts'
import { type Cluster, killNode, runProcess, type SimulateResult } from '../../../sim/index.ts'
import { simulateQuietly } from '../../../sim/program/simulate.ts'
import { answersOf } from '../../../sim/report/page/board/answers.ts'
import { Board } from '../../../sim/report/page/board/board.ts'
import { shortcutsFor } from '../../../src/adapters/store-settings.ts'
import { partsOf } from '../../../src/client/client-parts.ts'

function recordingOf(result: SimulateResult): Recording {
  const [, packed = ''] = /id="recording">([^<]*)/.exec(result.report()) ?? []
  return JSON.parse(inflateRawSync(Buffer.from(packed, 'base64')).toString())
}

const run = (workload: (cluster: Cluster) => Promise<void>, more = {}) =>
  simulateQuietly({ likeLocal: true, seconds: 10, workload, ...more })

it('records values that cannot be read, and leaves it to the client to refuse them', async () => {
  const { proxy, revoke } = Proxy.revocable({}, {})
  revoke()
  const result = await run(async (cluster) => {
    const kv = cluster.connect('n1')
    await expect(kv.put('a', proxy)).rejects.toHaveProperty('code', 'ERR_INVALID_VALUE')
    await expect(kv.put('b', { proxy })).rejects.toHaveProperty('code', 'ERR_INVALID_VALUE')
    const batch = kv.batch([{ type: Object.create(null), key: 'a', value: 1 }])
    await expect(batch).rejects.toHaveProperty('code', 'ERR_INVALID_ARGUMENT')
    await runProcess(cluster, 'worker', async () => ({ proxy }))
  })
  expect(result.error).toBeUndefined()
  expect(result.trace()).toMatch(/put b: .*ERR_INVALID_VALUE/)
  expect(result.trace()).toMatch(/batch: .*ERR_INVALID_ARGUMENT/)
})

it('keeps an issued token out of the trace and the report', async () => {
  const result = await run(async (cluster) => {
    const kv = cluster.connect('n1')
    // The cluster of a program has no secret to sign with.
    partsOf(kv).bytes.token = async () => 'a credential'
    expect(await kv.token({ name: 'reader', read: ['shop/'] })).toBe('a credential')
  })
  expect(result.trace()).toContain('token: ok')
  expect(result.trace() + JSON.stringify(recordingOf(result))).not.toContain('a credential')
})

describe('the calls of a program', () => {
  let result: SimulateResult
  beforeAll(async () => {
    result = await run(async (cluster) => {
      const kv = cluster.connect('n1')
      const news = kv.subscribe('news')
      await news.ready
      await kv.publish('news', { id: 7 })
      await news.next()
      await kv.sub('shop/').put('a', 1, { ttl: 60_000 })
      await kv.get('shop/a')
      await kv.get('none', { agree: true })
      await kv.scan('shop/').toArray()
      await kv.update('u', () => 5)
      await kv.map('m').set('f', 'x')
      await kv.map('m').entries()
      await kv.counter('c').add(2)
      await kv.watch('shop/').next()
      await kv.mirror('shop/').ready
      await kv.put('shop/a', 2, { ifVersion: null }).catch(() => {})
      await using lease = await kv.acquire('job')
      await lease.save(3)
      cluster.say('done')
    })
  })

  it.each([
    'subscribe news: ok',
    'publish news: ok .*given {id: 7}',
    'receives message on news: {id: 7}',
    'put shop/a: ok .*given 1, {ttl: 60000}',
    'get shop/a: ok .*returns 1',
    'agreed get none: ok .*returns undefined',
    'scan shop/: ok .*returns {shop/a: 1}',
    'update u: ok .*returns 5',
    'map.entries m: ok .*returns {f: "x"}',
    'counter.add c: ok .*given 2, returns 2',
    'watch shop/: ok',
    'mirror shop/: ok',
    'put shop/a: ERR_\\w+: failed',
    'acquire job: ok .*returns token \\d+',
    'lease.save job: ok .*given 3',
    'lease.release job: ok',
  ])('are in the trace once: %s', (line) => {
    expect(result.trace().match(new RegExp(`c1 at n1 +${line}`, 'gm'))).toHaveLength(1)
  })

  it('stay out of the history, except for writes and plain gets', async () => {
    const { calls } = await run(async (cluster) => {
      const kv = cluster.connect('n1')
      await Promise.all([kv.get('k', { agree: true }), kv.scan().toArray(), kv.map('m').entries(), kv.publish('c', 1)])
      await Promise.all([kv.watch().next(), kv.acquire('job'), kv.put('k', 1), kv.get('k')])
    })
    expect(calls).toBe(2)
  })

  it('are followed by its remark', () => {
    expect(recordingOf(result).events).toContainEqual(expect.objectContaining({ remark: 'done' }))
  })
})

it('leaves adapters their shortcuts, and runs no getter of a value', async () => {
  let reads = 0
  const { error } = await run(async (cluster) => {
    const kv = cluster.connect('n1')
    expect(shortcutsFor(kv.sub('a/'), 'getMany')).toBeDefined()
    await kv.put('k', Object.defineProperty({}, 'count', { get: () => ++reads, enumerable: true }))
  })
  expect(error).toBeUndefined()
  expect(reads).toBe(1)
})

describe('a leader that is paused', () => {
  let recording: Recording
  beforeAll(async () => {
    const result = await run(async (cluster) => {
      const done = runProcess(cluster, 'old', async ({ connect, sleep }) => {
        const kv = connect('n1')
        await kv.acquire('job', { leaseMs: 2_000 })
        await sleep(1_000)
        await kv.put('k', 'late')
      })
      await cluster.sleep(500)
      cluster.pause('old')
      await runProcess(cluster, 'new', ({ connect }) => connect('n3').lead('job', () => 1, { leaseMs: 2_000 }))
      await cluster.sleep(500)
      cluster.resume('old')
      await done
    })
    recording = recordingOf(result)
  })

  it('has a lease that ends when it expires, before that of its successor begins', () => {
    const [old, next] = recording.events.filter((event) => event.kind === 'span').filter(({ of }) => of === 'lease')
    expect(old).toMatchObject({ process: 'old', end: 'expired', words: expect.stringMatching(/job, token \d+/) })
    expect(next).toMatchObject({ process: 'new', end: 'released' })
    expect(old?.untilMs).toBeLessThan(next?.atMs ?? 0)
  })

  it('has its late write marked', () => {
    expect(recording.events.filter((event) => 'isLate' in event)).toMatchObject([{ words: 'put k', process: 'old' }])
  })

  it('is in the headlines, and has a lane', () => {
    const board = new Board(recording)
    expect(answersOf(board)).toMatchObject({ faults: ['1 fault', 'Paused process: old'] })
    expect(answersOf(board).writes[0]).toBe('1 write, 2 leases')
    expect(board.lanes.callers.map(({ name }) => name)).toEqual(['old', 'new'])
  })
})

describe('the headline of losses', () => {
  const cutOffWrite = (then: (cluster: Cluster) => unknown) => async (cluster: Cluster) => {
    await cluster.partition(['n1', 'n2'], ['n3'])
    await cluster.connect('n3', { discover: false }).put('k', 1)
    await then(cluster)
  }
  const restart = async (cluster: Cluster) => {
    await cluster.crash('n3')
    await cluster.start('n3')
  }
  const fail = (cluster: Cluster) => {
    cluster.crash('n3')
    throw new Error('ends while the only copy is down')
  }
  const emptied = { faults: [{ kind: 'emptyDisk', atMs: 3_000, forMs: 500, node: 'n3' }] }

  it.each<[string, string, (cluster: Cluster) => unknown, object?]>([
    ['1 acknowledged write vanished', 'a lost disk', (cluster) => cluster.sleep(5_000), emptied],
    ['1 acknowledged write vanished', 'a removed node', (cluster) => killNode(cluster, 'n3')],
    ['1 acknowledged write vanished', 'a restart without a disk', restart, { isDiskless: true }],
    ['No lost updates', 'a restart with a disk', restart],
    ['No lost updates', 'a failure while the node is down', fail],
    [
      'No lost updates',
      'a lost disk whose write was copied',
      (cluster) => Promise.all([cluster.heal(), cluster.sleep(5_000)]),
      emptied,
    ],
  ])('says "%s" after %s', async (headline, _, then, more) => {
    const board = new Board(recordingOf(await run(cutOffWrite(then), more)))
    expect(answersOf(board).losses[0]).toBe(headline)
  })
})
