/** A watch resumes on a node that still shows an expired value, or repeats an event. */

import { expect, it } from 'vitest'
import { WatchDedup } from '../../../src/client/connection/watch-dedup.ts'
import { liveEntry, tombstone } from '../../../src/core/model/entry.ts'
import { OLD_RUNS } from '../../../src/core/state/watch-cursors.ts'

const ORIGIN = 'a/1/0/aaaaaaaaaa'
const EXPIRES_AT = 5_000

it.each([
  ['drops the value if only the clock of that node is slower', EXPIRES_AT, false],
  ['reports the value if a touch has renewed it', EXPIRES_AT + 1, true],
])('%s', (_, expiresAt, isReported) => {
  const dedup = new WatchDedup()
  dedup.addIfNew(tombstone('k', 10, ORIGIN, 0, EXPIRES_AT), true)
  dedup.expectRepeats()
  expect(dedup.addIfNew(liveEntry('k', 10, ORIGIN, Uint8Array.of(1), 0, expiresAt), false)).toBe(isReported)
  expect(dedup.hasUnconfirmedExpiry).toBe(false)
})

it('reports an expiry that has a lower version than the merged value had', () => {
  const dedup = new WatchDedup()
  dedup.addIfNew(liveEntry('k', 20, ORIGIN, Uint8Array.of(1), 0, EXPIRES_AT), true)
  dedup.expectRepeats()
  expect(dedup.addIfNew(tombstone('k', 10, ORIGIN, 0, EXPIRES_AT), false)).toBe(true)
})

it.each([
  ['forgets an event that a cursor covers', [[ORIGIN, 10]], true],
  ['drops the repeat of an event that was ahead of the next cursor', [[ORIGIN, 9]], false],
  ['does so too if the cursor has no write of that author', [], false],
] as const)('%s', (_, latestWrites, isReported) => {
  const dedup = new WatchDedup()
  const entry = liveEntry('k', 10, ORIGIN, Uint8Array.of(1), 0)
  dedup.addIfNew(entry, true)
  dedup.advanceTo({ latestWrites, restHash: undefined, at: 20 })
  dedup.expectRepeats()
  expect(dedup.addIfNew(entry, false)).toBe(isReported)
})

it.each([
  ['drops the repeat of a recent event whose author a shortened cursor does not list', 9 + OLD_RUNS, false],
  ['forgets an event that is old enough for the hash of a shortened cursor', 10 + OLD_RUNS, true],
])('%s', (_, at, isReported) => {
  const dedup = new WatchDedup()
  const entry = liveEntry('k', 10, ORIGIN, Uint8Array.of(1), 0)
  dedup.addIfNew(entry, true)
  dedup.advanceTo({ latestWrites: [], restHash: '0123456789abcdef', at })
  dedup.expectRepeats()
  expect(dedup.addIfNew(entry, false)).toBe(isReported)
})
