/** The removals that a replica remembers for watchers take bounded memory. */

import { expect, it } from 'vitest'
import { tombstone } from '../../../src/core/model/entry.ts'
import { RecentRemovals } from '../../../src/core/store/recent-removals.ts'

it('keeps fewer removals of long keys, and raises its floor to the latest one that it drops', () => {
  const recent = new RecentRemovals()
  const key = 'k'.repeat(1_024)
  for (let time = 1; time <= 10_000; time++) recent.add(tombstone(key, time, 'a'))
  expect(recent.removals.length).toBeLessThanOrEqual(4_096)
  expect(recent.floor).toBe(10_000 - recent.removals.length)
})
