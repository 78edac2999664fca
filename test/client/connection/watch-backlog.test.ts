/** The backlog of a slow reader skips changes, but only whole batches. */

import { expect, it } from 'vitest'
import { WatchBacklog } from '../../../src/client/connection/watch-backlog.ts'
import type { WatchItem } from '../../../src/client/store/byte-store.ts'
import { liveEntry } from '../../../src/core/model/entry.ts'
import { PEER_ORIGIN } from '../../support/peer.ts'

it('delivers boundaries with whole batches even to a reader that never catches up', () => {
  const copy = new Map<string, number>()
  const states: string[] = []
  const sink = {
    hasRoom: false,
    push(item: WatchItem): void {
      if (typeof item === 'object' && 'key' in item) copy.set(item.key, item.time)
      sink.hasRoom = false
    },
    boundary: () => void states.push([...copy.values()].join()),
  }
  const backlog = new WatchBacklog(sink)
  for (let round = 1; round <= 9; round++) {
    for (const key of ['a', 'b', 'c']) backlog.add(liveEntry(key, round, PEER_ORIGIN, new Uint8Array(1)))
    backlog.boundary()
    sink.hasRoom = true
    backlog.deliver()
  }
  expect(states).toEqual(['1,1,1', '3,3,3', '6,6,6'])
})
