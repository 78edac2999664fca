/**
 * Watches of merged values and their elements resume on another node, although versions do not reflect every change.
 */

import { expect, it, onTestFinished } from 'vitest'
import { seededRng } from '../../../sim/seeded-rng.ts'
import { connectOver } from '../../../src/client/client.ts'
import { json } from '../../../src/client/codecs/codec.ts'
import type { Store, Watch } from '../../../src/client/store/store.ts'
import { embeddedStore } from '../../../src/node/embedded-store.ts'
import { DiskStage } from '../../host/disk-stage.ts'
import { startServer } from '../../support/session-server.ts'

const A = 'ws://client-a:1'

function eventsOf(watch: Watch): readonly string[] {
  const events: string[] = []
  void (async () => {
    for await (const event of watch)
      events.push(event.type === 'put' ? `${event.key}=${JSON.stringify(event.value)}` : event.type)
  })()
  return events
}

it('reports a score that an older addition has changed, and repeats no event', async () => {
  const stage = new DiskStage()
  const { time, net } = stage
  const options = { faults: true }
  const [a, b] = [stage.host('a', undefined, [], options).host, stage.host('b', undefined, ['a'], options).host]
  await time.advance(3_000)
  startServer(net, time, A, { host: a })
  const [atA, atB] = [a, b].map((host) => embeddedStore(host, json, async () => {}, { timers: time }).ranking('r'))
  await time.result(Promise.resolve(atA?.set('eve', 1)), 100)
  const kv = connectOver({ transport: net, timers: time, clock: time, rng: seededRng(1) })([A], { discover: false })
  onTestFinished(() => void kv.close())
  const [elements, whole] = [eventsOf(kv.ranking('r').watch()), eventsOf(kv.watch({ key: 'r' }))]
  await time.advance(200)
  a.refuse(['b'])
  await time.result(Promise.resolve(atB?.add('ada', 2)), 100)
  await time.result(Promise.all([atA?.add('ada', 5), atA?.set('bob', 3)]), 100)
  net.kill(A)
  a.refuse([])
  await time.advance(3_000)
  startServer(net, time, A, { host: b })
  await time.advance(5_000)
  expect(elements.toSorted()).toEqual(['ada=5', 'ada=7', 'bob=3', 'eve=1', 'ready'])
  expect(whole.slice(-2)).toEqual(['r=[["eve",1],["bob",3],["ada",5]]', 'r=[["eve",1],["bob",3],["ada",7]]'])
})

it.each([
  ['no other watch', undefined],
  ['a watch of another key', 'other'],
])('resets a watch of elements only for a delete that follows its start, beside %s', async (_, other) => {
  const stage = new DiskStage()
  const { time } = stage
  const { host } = stage.host('a', undefined, [])
  await time.advance(1_000)
  const kv = embeddedStore(host, json, async () => {}, { timers: time })
  if (other !== undefined) eventsOf(kv.watch({ key: other }))
  const board = kv.ranking('r')
  const fillAndDelete = async (): Promise<void> => {
    await time.result(Promise.all(Array.from({ length: 300 }, (_, at) => board.set(`${at}`, at))), 100)
    await time.result(kv.delete('r'), 100)
  }
  await fillAndDelete()
  const events = eventsOf(board.watch())
  await time.advance(200)
  await time.result(board.set('ada', 1), 100)
  expect(events).toEqual(['ready', 'ada=1'])
  await fillAndDelete()
  expect(events.slice(-2)).toEqual(['reset', 'ready'])
})

/** A client of node a, whose partition from b keeps garbage from being collected. */
async function clientOfSplitPair(prepare: (kv: Store) => Promise<unknown>) {
  const stage = new DiskStage()
  const { time, net } = stage
  const [a, b] = [stage.host('a', undefined, [], { faults: true }).host, stage.host('b', undefined, ['a']).host]
  await time.advance(3_000)
  startServer(net, time, A, { host: a })
  const atA = embeddedStore(a, json, async () => {}, { timers: time })
  await time.result(prepare(atA), 100)
  const kv = connectOver({ transport: net, timers: time, clock: time, rng: seededRng(1) })([A], { discover: false })
  onTestFinished(() => void kv.close())
  const events: string[] = []
  void (async () => {
    for await (const event of kv.watch()) events.push(event.type === 'delete' ? event.cause : event.type)
  })()
  await time.advance(2_500)
  a.refuse(['b'])
  const resumeAt = async (node: 'a' | 'b'): Promise<void> => {
    startServer(net, time, A, { host: { a, b }[node] })
    await time.advance(10_000)
  }
  return { time, atA, events, disconnect: () => net.kill(A), resumeAt }
}

it.each(['before', 'after'])('reports a delete %s a disconnect once, although its shards expire', async (when) => {
  const create = (kv: Store) => kv.counter('c').add(1, { ttl: 7_000 })
  const { time, atA, events, disconnect, resumeAt } = await clientOfSplitPair(create)
  if (when === 'after') disconnect()
  await time.result(atA.delete('c'), 3_000)
  disconnect()
  await time.advance(3_000)
  await resumeAt('a')
  expect(events).toEqual(['put', 'ready', 'delete'])
})

it.each([
  ['resumes on a node that has', 'a', []],
  ['begins again on a node that lacks', 'b', ['reset', 'put', 'ready']],
] as const)('%s the touch behind a reported expiry', async (_, node, laterEvents) => {
  const create = (kv: Store) => kv.put('k', 1).then(() => kv.touch('k', { ttl: 60_000 }))
  const { time, atA, events, disconnect, resumeAt } = await clientOfSplitPair(create)
  await time.result(atA.touch('k', { ttl: 1 }), 300)
  disconnect()
  await resumeAt(node)
  expect(events).toEqual(['put', 'ready', 'expire', ...laterEvents])
})
