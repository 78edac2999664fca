/** A reconciliation that needs a snapshot waits for the sketch, which catches up in slices. */

import { expect, it } from 'vitest'
import { liveEntry } from '../../../src/core/model/entry.ts'
import type { CellsRequest, EntriesRequest } from '../../../src/core/protocol/reconcile-message.ts'
import { EarlyMessages } from '../../../src/core/reconcile/early-messages.ts'
import type { Store } from '../../../src/core/store/store.ts'
import { ORIGINS } from '../arbitraries.ts'
import { newStore } from '../store/stepped-store.ts'

const [RUN = ''] = ORIGINS

function storeOf(keys: number): Store {
  const store = newStore()
  for (let i = 1; i <= keys; i++) store.apply(liveEntry(`k${i}`, i, RUN, new Uint8Array(0)))
  return store
}

function requestOf(exchange: number): CellsRequest {
  return { kind: 'cellsRequest', exchange, from: 0, to: 8, versionVector: [], restHash: undefined }
}

it('defers a request that needs a snapshot until background work has nearly completed the sketch', () => {
  const store = storeOf(20_000)
  const early = new EarlyMessages(store)
  const received = { from: 'b', run: RUN, body: requestOf(2) }
  expect(early.hold({ ...received, body: requestOf(1) })).toBe(true)
  expect(early.hold(received)).toBe(true)
  let slices = 0
  let ready = early.runBackgroundWork()
  for (let waiting = store.summary.pendingUpdates; early.isBusy; slices++) {
    expect(ready).toBeUndefined()
    ready = early.runBackgroundWork()
    expect(waiting - store.summary.pendingUpdates).toBeLessThanOrEqual(4_096)
    waiting = store.summary.pendingUpdates
  }
  expect(slices > 2).toBe(true)
  expect(ready).toEqual(received)
  expect(store.summary.pendingUpdates).toBeLessThanOrEqual(4_096)
  expect(early.hold(received)).toBe(false)
})

it('passes on later messages of an exchange, and forgets those of a closed link', () => {
  const early = new EarlyMessages(storeOf(5_000))
  const body: EntriesRequest = { kind: 'entriesRequest', exchange: 1, batch: 0, keyHashes: [1] }
  expect(early.hold({ from: 'b', run: RUN, body })).toBe(false)
  expect(early.hold({ from: 'b', run: RUN, body: requestOf(1) })).toBe(true)
  early.forgetPeer('b')
  expect(early.isBusy).toBe(false)
})
