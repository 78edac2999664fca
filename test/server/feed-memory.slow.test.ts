/** A queued map, set or ranking is charged only for its key, so it must not keep its JSON. */

import { expect, it } from 'vitest'
import type { Entry } from '../../src/core/model/entry.ts'
import { JSON_CACHE_BYTES_MAX } from '../../src/core/values/json-cache.ts'
import { collectGarbageNow } from '../../src/platform/garbage-collector.ts'
import { WatchFeed } from '../../src/server/watch-feed.ts'
import { StandaloneHost } from '../support/standalone-host.ts'
import { VirtualTime } from '../support/virtual-time.ts'

const MAPS = 400
const FIELD_BYTES = 50_000
const MIRROR = { progress: undefined, partBytes: () => 100_000, progressed() {}, cursor() {} }

function bufferBytes(): number {
  collectGarbageNow()
  return process.memoryUsage().arrayBuffers
}

function setUp() {
  const time = new VirtualTime()
  const host = new StandaloneHost(time)
  const changeAll = async (element: string, bytes: number): Promise<void> => {
    const value = new Uint8Array(bytes).fill(0x78)
    for (let n = 0; n < MAPS; n++) host.write([{ kind: 'putElement', key: `map${n}`, element, value }], () => {})
    await time.settle()
  }
  const watch = async (mirror?: typeof MIRROR) => {
    const reader = { isReading: true, sizes: new Map<string, number>() }
    const canTake = (): boolean => reader.isReading
    const events = (entries: readonly Entry[]): void => {
      for (const { key, value } of entries) reader.sizes.set(key, value?.length ?? 0)
    }
    const sink = {
      canTake,
      canTakeState: canTake,
      events,
      overflow: () => expect.fail('overflow'),
      ended() {},
      cursor() {},
    }
    const budget = { max: 2 * MAPS, waiting: 0 }
    const feed = new WatchFeed({ reads: host.reads, range: {}, timers: time, budget, mirror, sink })
    await time.settle()
    return { reader, feed }
  }
  return { changeAll, watch }
}

it.each([
  ['a stalled watcher beside one that reads', undefined],
  ['a stalled mirror', MIRROR],
])('%s keeps no copies of the changed maps, and receives them later', async (_, mirror) => {
  const { changeAll, watch } = setUp()
  const { reader, feed } = await watch(mirror)
  await changeAll('flong', FIELD_BYTES)
  if (mirror === undefined) await watch()
  reader.isReading = false
  reader.sizes.clear()
  const formerBytes = bufferBytes()
  await changeAll('fshort', 100)
  expect(bufferBytes() - formerBytes).toBeLessThan(1.25 * JSON_CACHE_BYTES_MAX)
  reader.isReading = true
  feed.resume()
  expect([...reader.sizes.values()].filter((size) => size > FIELD_BYTES + 100)).toHaveLength(MAPS)
})
