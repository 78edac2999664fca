/** Only a borrowed value retains a chunk of the store. Detaching an entry changes only where its bytes are stored. */

import { expect, it } from 'vitest'
import { type Entry, liveEntry, withAgreedFlag } from '../../../src/core/model/entry.ts'
import { formatOrigin } from '../../../src/core/model/origin.ts'
import { seedOf } from '../../../src/core/sketch/key-hash.ts'
import { Store } from '../../../src/core/store/store.ts'
import { detachedEntry } from '../../../src/core/store/table/detached-values.ts'
import { LASTING_SLAB_BYTES } from '../../../src/core/store/table/value-slab.ts'

const ORIGIN = formatOrigin({ name: 'a', run: 1, birth: 0, random: '0123456789' })
const VALUE = new Uint8Array(10_000).fill(7)

function storeWithKey(): Store {
  const store = new Store(
    seedOf('test'),
    () => {},
    () => 0,
  )
  store.apply(liveEntry('key', 1, ORIGIN, VALUE))
  return store
}

it.each<[string, (store: Store) => Entry | undefined]>([
  ['held', (store) => store.held('key')],
  ['stored', (store) => store.stored('key')],
  ['entryAt', (store) => store.records.entryAt(store.rowOf('key'))],
])('%s returns a value that retains no chunk', (_, read) => {
  const value = read(storeWithKey())?.value
  expect(value).toEqual(VALUE)
  expect(value?.buffer.byteLength).toBe(VALUE.length)
})

it('borrowing a value does not copy it', () => {
  const store = storeWithKey()
  expect(store.borrow('key')?.value?.buffer).toBe(store.borrowStored('key')?.value?.buffer)
})

it('a detached entry keeps its agreed flag', () => {
  const view = new Uint8Array(2 * LASTING_SLAB_BYTES).subarray(0, 4)
  const detached = detachedEntry(withAgreedFlag(liveEntry('key', 1, ORIGIN, view, undefined), true))
  expect(detached.value).not.toBe(view)
  expect(detached.isAgreed).toBe(true)
})
