/** How a device tracks the entries of the nodes, estimates cluster time, and detects that a node has caught up. */

import { expect, it } from 'vitest'
import { liveEntry } from '../../src/core/model/entry.ts'
import { hlcFromUnixMs } from '../../src/core/model/hybrid-clock.ts'
import { ConnectedNode } from '../../src/offline/connected-node.ts'
import { NodeEntries } from '../../src/offline/node-entries.ts'
import { NodeTime } from '../../src/offline/node-time.ts'
import { VirtualTime } from '../support/virtual-time.ts'

const ORIGIN = 'n1/1/0/aaaaaaaaaa'
const OTHER = 'n2/1/0/aaaaaaaaaa'
const CONTACT = { savedMs: 1, behindMs: 0, valueBytesMax: 1_000 }
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)
const cursor = (origin: string, time: number) => ({
  latestWrites: [[origin, time]] as const,
  restHash: undefined,
  at: time,
})

/** Entries that a node has shown whole. */
function shown(...keys: readonly string[]): NodeEntries {
  const entries = new NodeEntries({ bytesMax: 1_000, changed: () => {}, hasChange: () => true, full: () => {} })
  for (const key of keys) entries.stageEvent(liveEntry(key, 10, ORIGIN, bytes('1')))
  entries.reached('', cursor(ORIGIN, 10))
  return entries
}

/** The entries of the next start. */
function restarted(entries: NodeEntries): NodeEntries {
  const again = shown()
  const taken = entries.takeRecord(CONTACT, true)
  again.restore(taken ? [taken] : [])
  again.resume()
  return again
}

it('only a node that has received a value can remove it or replace it with an older one', () => {
  const older = liveEntry('older', 5, OTHER, bytes('0'))
  const entries = shown('k', 'older')
  entries.reset('')
  entries.stageEvent(older)
  entries.reached('', cursor(OTHER, 20))
  expect(entries.unconfirmed().map(({ key, time }) => [key, time])).toEqual([
    ['k', 10],
    ['older', 10],
  ])
  entries.reached('', cursor(ORIGIN, 20))
  expect(entries.live('k')).toBeUndefined()
  expect(entries.live('older')).toEqual(older)
  expect(entries.unconfirmed()).toEqual([])
})

it('a key that a batch has deleted stays deleted for as long as the device keeps the puts of that batch', () => {
  const entries = new NodeEntries({ bytesMax: 1_000, changed: () => {}, hasChange: () => false, full: () => {} })
  const put = liveEntry('put', 10, ORIGIN, bytes('1'))
  const deleted = liveEntry('deleted', 5, ORIGIN, bytes('0'))
  entries.stageEvent(put)
  entries.reached('', cursor(ORIGIN, 11))
  entries.reset('')
  entries.stageEvent(deleted)
  entries.reached('', cursor(ORIGIN, 5))
  expect(entries.all()).toEqual([put])
  entries.discard(put)
  entries.releaseRevived()
  expect(entries.live('deleted')).toEqual(deleted)
})

it('staged events survive a restart, and show only at the next boundary', () => {
  const entries = shown('a', 'b')
  entries.stageEvent(liveEntry('a', 20, ORIGIN, bytes('2')))
  entries.progressed('', { isLarge: false, key: 'a', cursor: cursor(ORIGIN, 21) })
  const again = restarted(entries)
  expect(again.live('a')?.time).toBe(10)
  again.applyStaged()
  expect(again.live('a')?.time).toBe(20)
})

it('a response that is ahead of the watch takes precedence over older events', () => {
  const entries = shown('k')
  const entry = liveEntry('k', 30, OTHER, bytes('3'))
  entries.merge(entry)
  entries.stageEvent(liveEntry('k', 20, ORIGIN, bytes('2')))
  entries.applyStaged()
  expect(entries.live('k')).toEqual(entry)
  entries.stageEvent(entry)
  entries.applyStaged()
  expect(entries.unconfirmed()).toEqual([])
})

it('the next start needs the whole state if the node does not repeat the events after the cursor', () => {
  const entries = shown('k')
  const entry = liveEntry('k', 20, ORIGIN, bytes('2'))
  entries.stageEvent(entry)
  const again = restarted(entries)
  expect(again.position.cursor?.at).toBe(10)
  expect(again.needsReset).toBe(true)
  again.stageEvent(entry)
  expect(again.needsReset).toBe(false)
})

it('a counter can change without getting a greater version', () => {
  const entries = shown('k')
  const before = entries.live('k')?.value
  entries.stageEvent(liveEntry('k', 10, ORIGIN, bytes('1')))
  entries.applyStaged()
  expect(entries.live('k')?.value).toBe(before)
  entries.stageEvent(liveEntry('k', 10, ORIGIN, bytes('11')))
  entries.applyStaged()
  expect(entries.live('k')?.value).toEqual(bytes('11'))
})

it('the last record saves the cursor even if no key has changed', () => {
  const entries = shown('k')
  entries.takeRecord(CONTACT, false)
  entries.reached('', cursor(ORIGIN, 30))
  expect(entries.takeRecord(CONTACT, false)).toBeUndefined()
  expect(restarted(entries).position.cursor?.at).toBe(30)
})

it('the time of a change is right after the machine has slept', () => {
  const HOUR = 3_600_000
  const time = { wall: Date.UTC(2026, 0, 1, 9), mono: 0 }
  const nodeTime = new NodeTime({ wallMs: () => time.wall, monoMs: () => time.mono }, 'another start')
  nodeTime.observe(hlcFromUnixMs(time.wall))
  // The monotonic clock stands still meanwhile.
  time.wall += 8 * HOUR
  const change = { madeMs: time.wall, behindMs: nodeTime.behindMs }
  time.wall += HOUR
  time.mono += HOUR
  nodeTime.observe(hlcFromUnixMs(time.wall))
  expect(nodeTime.whenMade(change as Parameters<NodeTime['whenMade']>[0])).toBe(change.madeMs)
})

it('setting the clock back does not make a change appear more recent', () => {
  const time = { wall: Date.UTC(2026, 0, 1, 9), mono: 0 }
  const nodeTime = new NodeTime({ wallMs: () => time.wall, monoMs: () => time.mono }, 'another start')
  const startMs = time.wall
  nodeTime.observe(hlcFromUnixMs(startMs))
  const change = { madeMs: startMs, behindMs: nodeTime.behindMs }
  time.mono += 1_000
  time.wall -= 3_600_000
  nodeTime.observe(hlcFromUnixMs(startMs + 1_000))
  expect(nodeTime.whenMade(change as Parameters<NodeTime['whenMade']>[0])).toBe(startMs)
})

it('a change counts as the oldest if the clock was set back before the device first connected', () => {
  const time = { wall: Date.UTC(2026, 0, 1, 9), mono: 0 }
  const nodeTime = new NodeTime({ wallMs: () => time.wall, monoMs: () => time.mono }, 'another start')
  const change = { madeMs: time.wall, behindMs: nodeTime.behindMs }
  time.mono += 1_000
  time.wall -= 3_600_000
  nodeTime.observe(hlcFromUnixMs(Date.UTC(2026, 0, 1, 9)))
  expect(nodeTime.whenMade(change as Parameters<NodeTime['whenMade']>[0])).toBe(0)
})

it('a device polls less often while a member is absent', async () => {
  const time = new VirtualTime()
  let reads = 0
  const read = async () => {
    reads++
    return { entry: undefined, stalenessMs: time.nowMs + 1 }
  }
  const device = { bytes: { read }, clock: time, timers: time, prefix: {} }
  void new ConnectedNode({} as never, device as never).freshAt(0)
  await time.advance(60_000)
  expect(reads).toBeGreaterThan(10)
  expect(reads).toBeLessThan(30)
})
