/** Each call of an application appears once on the tracing channel, without its values, and behaves as it does untraced. */

import { tracingChannel } from 'node:diagnostics_channel'
import { inspect } from 'node:util'
import { describe, expect, it } from 'vitest'
import type { TracedCall } from '../../src/client/calls/call-tracing.ts'
import { json } from '../../src/client/codecs/codec.ts'
import type { Elections } from '../../src/client/leases/lease.ts'
import { COUNTER_CALLS, MAP_CALLS, RANKING_CALLS, SET_CALLS, STORE_CALLS } from '../../src/client/store/call-table.ts'
import { SCAN_PAGE_ENTRIES } from '../../src/client/store/scan-pages.ts'
import type { Store } from '../../src/client/store/store.ts'
import { storePartsOf } from '../../src/client/store/store-parts.ts'
import type { HearsayError } from '../../src/core/errors.ts'
import type { HearsayNode } from '../../src/node/create-node.ts'
import { atEnd } from '../support/cleanup.ts'
import { startClient, startNode, startVoter } from '../support/nodes.ts'

const PRIVATE = 'very-private'
const secret = 'a-secret-for-tracing-0123456789abcdef'

/** Returns a function that returns the calls that have ended since its last use, and checks that no other has started. */
function record(): () => Promise<TracedCall[]> {
  const channel = tracingChannel<TracedCall>('hearsay:call')
  const open = new Set<TracedCall>()
  const ended: TracedCall[] = []
  const subscribers = {
    start: (call: TracedCall) => open.add(call),
    asyncEnd: (call: TracedCall) => open.delete(call) && ended.push(call),
  } as never
  channel.subscribe(subscribers)
  atEnd(() => channel.unsubscribe(subscribers))
  return async () => {
    await new Promise(setImmediate)
    expect([...open]).toEqual([])
    expect(inspect(ended, { depth: null })).not.toContain(PRIVATE)
    return ended.splice(0)
  }
}

async function untilReady(events: AsyncIterable<{ type: string }>): Promise<void> {
  for await (const { type } of events) if (type === 'ready') return
}

type Case = readonly [subject: object, call: (kv: Store) => Promise<unknown>]

const KEY = { key: 'app/k' }
const PREFIX = { prefix: 'app/k' }

function casesOf<Handle>(
  type: string,
  open: (kv: Store) => Handle,
  calls: Record<string, (handle: Handle) => Promise<unknown>>,
): Record<string, Case> {
  return Object.fromEntries(
    Object.entries(calls).map(([name, call]) => [`${type}.${name}`, [{ key: `app/${type}` }, (kv) => call(open(kv))]]),
  )
}

type Collection = ReturnType<Store['map' | 'set' | 'ranking']>
const COLLECTION = {
  size: (all: Collection) => all.size(),
  watch: (all: Collection) => untilReady(all.watch()),
  mirror: (all: Collection) => all.mirror().ready,
  delete: (all: Collection) => all.delete(PRIVATE),
}

const CASES: Record<string, Case> = {
  put: [KEY, (kv) => kv.put('k', PRIVATE)],
  get: [KEY, (kv) => expect(kv.get('k')).resolves.toBe(PRIVATE)],
  getEntry: [KEY, (kv) => kv.getEntry('k')],
  has: [KEY, (kv) => kv.has('k')],
  touch: [KEY, (kv) => kv.touch('k', { ttl: 60_000 })],
  update: [KEY, (kv) => kv.update('k', () => PRIVATE)],
  publish: [KEY, (kv) => kv.publish('k', PRIVATE)],
  batch: [PREFIX, (kv) => kv.batch(['k😀', 'k😁'].map((key) => ({ type: 'put', key, value: PRIVATE })))],
  getMany: [PREFIX, (kv) => kv.getMany(['k1', 'k'])],
  scan: [PREFIX, (kv) => kv.scan('k').toArray()],
  keys: [PREFIX, (kv) => kv.keys({ prefix: 'k', limit: 1 }).next()],
  count: [{ prefix: 'app/' }, (kv) => kv.count()],
  watch: [KEY, (kv) => untilReady(kv.watch({ key: 'k' }))],
  mirror: [PREFIX, (kv) => kv.mirror('k').ready],
  subscribe: [PREFIX, (kv) => kv.subscribe('k').ready],
  token: [{ prefix: 'app/' }, (kv) => kv.token({ name: PRIVATE, read: [''] })],
  delete: [KEY, (kv) => kv.delete('k')],
  ...casesOf('counter', (kv) => kv.counter('counter'), {
    set: (counter) => counter.set(1),
    add: (counter) => expect(counter.add(2)).resolves.toBe(3),
    get: (counter) => counter.get(),
  }),
  ...casesOf('map', (kv) => kv.map('map'), {
    set: (map) => map.set(PRIVATE, PRIVATE),
    add: (map) => map.add('n'),
    get: (map) => map.get(PRIVATE),
    has: (map) => map.has(PRIVATE),
    entries: (map) => map.entries(),
    ...COLLECTION,
  }),
  ...casesOf('set', (kv) => kv.set('set'), {
    add: (set) => set.add(PRIVATE),
    has: (set) => set.has(PRIVATE),
    values: (set) => set.values(),
    ...COLLECTION,
  }),
  ...casesOf('ranking', (kv) => kv.ranking('ranking'), {
    set: (ranking) => ranking.set(PRIVATE, 1),
    add: (ranking) => ranking.add(PRIVATE),
    score: (ranking) => ranking.score(PRIVATE),
    top: (ranking) => ranking.top(),
    ...COLLECTION,
  }),
}

it('has a case for each asynchronous call of a store', () => {
  const rules = [STORE_CALLS, COUNTER_CALLS, MAP_CALLS, SET_CALLS, RANKING_CALLS].flatMap((table) =>
    Object.values(table),
  )
  const missing = rules.map(({ call }) => call).filter((call) => !(call in CASES || call.endsWith('Sync')))
  expect(missing).toEqual(['deletePrefix', 'counter', 'map', 'ranking'])
})

describe.each<[string, (node: HearsayNode) => Store & Elections]>([
  ['an embedded node', (node: HearsayNode) => node],
  ['a client', (node: HearsayNode) => startClient(node.url, { secret })],
])('the tracing channel of %s', (_, open) => {
  it('shows each call once, with its full key and its node, and without a result', async () => {
    const node = await startVoter({ secret })
    const root = open(node)
    const kv = root.sub('app/')
    const ended = record()
    for (const [operation, [subject, call]] of Object.entries(CASES)) {
      await call(kv)
      expect(await ended()).toEqual([{ operation, ...subject, node: node.name }])
    }

    await root.lead('job', (lease) => lease.save(PRIVATE))
    const ofLease = ['acquire', 'lease.save', 'lease.release']
    expect(await ended()).toEqual(ofLease.map((operation) => ({ operation, key: 'job', node: node.name })))
  })

  it('shows one call for a scan, the bulk reads of adapters, and the steps of deletePrefix', async () => {
    const kv = open(await startNode({ secret }))
    await kv.batch(Array.from({ length: 450 }, (_, at) => ({ type: 'put', key: `k${at}`, value: at })))
    const ended = record()
    await kv.scan().toArray()
    for await (const _key of kv.keys()) break
    await storePartsOf(kv).getEntries(['k1'], {})
    await kv.deletePrefix('k')
    const operations = (await ended()).map(({ operation }) => operation)
    expect(operations).toEqual(['scan', 'keys', 'getMany', 'keys', 'batch', 'deletePrefix'])
  })

  it('shows one call for a scan of several pages, also if its loop ends early', async () => {
    const kv = open(await startNode({ secret }))
    await Promise.all(Array.from({ length: SCAN_PAGE_ENTRIES + 1 }, (_, at) => kv.put(`k${at}`, at)))
    const ended = record()
    await kv.scan().toArray()
    for await (const _key of kv.keys()) break
    expect((await ended()).map(({ operation }) => operation)).toEqual(['scan', 'keys'])
  })

  it('shows the error that the caller gets', async () => {
    const kv = open(await startNode({ secret }))
    await kv.put('k', 1)
    const ended = record()
    const aborting = new AbortController()
    const calls = [
      () => kv.put('k', PRIVATE, { ifVersion: null }),
      () => kv.put({ card: PRIVATE } as never, 'k'),
      () => kv.batch([null] as never),
      () => kv.getMany(undefined as never),
      () => kv.scan({ maxStaleness: -1 }).toArray(),
      () => Promise.all([kv.watch({ signal: aborting.signal }).next(), aborting.abort()]),
    ]
    for (const call of calls) {
      const error = await call().then(
        () => expect.unreachable(),
        (error: unknown) => error,
      )
      expect(await ended()).toMatchObject([{ error }])
    }
  })

  it('shows the reason of a codec only to the caller', async () => {
    const refuse = (value: unknown): never => {
      throw new Error(`${value} is no number`)
    }
    const kv = open(await startNode({ secret })).sub('', { ...json, encode: refuse })
    const ended = record()
    await expect(kv.put('k', PRIVATE)).rejects.toThrow(`${PRIVATE} is no number`)
    expect(await ended()).toMatchObject([{ error: { code: 'ERR_INVALID_VALUE' } }])
  })
})

it.each([`ws://user:${PRIVATE}@HOST`, `ws://HOST/?key=${PRIVATE}`])('does not show the address %s', async (address) => {
  const node = await startNode({ secret })
  const kv = startClient(address.replace('HOST', new URL(node.url).host), { secret: `not-${secret}` })
  const ended = record()
  const { code, maybeApplied } = await kv.get('k').then(
    () => expect.unreachable(),
    (error: HearsayError) => error,
  )
  expect(await ended()).toMatchObject([{ error: { code, maybeApplied } }])
})

it('does not show the calls that an embedded node serves over HTTP', async () => {
  const node = await startNode()
  await node.put('k', 1)
  const ended = record()
  expect(await (await fetch(`${node.url.replace('ws', 'http')}/kv/k`)).text()).toBe('1')
  expect(await ended()).toEqual([])
})
