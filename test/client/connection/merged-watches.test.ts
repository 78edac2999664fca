/**
 * Watches of merged values and their elements resume on another node, although versions do not reflect every change.
 */

import { expect, it, onTestFinished } from 'vitest'
import { seededRng } from '../../../sim/seeded-rng.ts'
import { connectOver } from '../../../src/client/client.ts'
import { json } from '../../../src/client/codecs/codec.ts'
import type { Watch } from '../../../src/client/store/store.ts'
import { embeddedStore } from '../../../src/node/embedded-store.ts'
import { DiskStage } from '../../host/disk-stage.ts'
import { startServer } from '../../suites/session-server.ts'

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
