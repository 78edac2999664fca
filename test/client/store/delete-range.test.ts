/** Deleting a range reports whether a failure left it partly done. */

import { expect, it } from 'vitest'
import { deleteRange } from '../../../src/client/store/delete-range.ts'
import type { Store } from '../../../src/client/store/store.ts'
import { HearsayError } from '../../../src/core/errors.ts'

it('fails as maybe applied once a step has deleted keys', async () => {
  const error = new HearsayError('ERR_OVERLOADED', 'too much')
  const steps = [() => {}, () => Promise.reject(error)]
  const store = {
    keys: () => ({ toArray: async () => Array.from({ length: 1_000 }, (_, i) => `k${i}`) }),
    batch: async () => steps.shift()?.(),
  } as unknown as Store<unknown>
  await expect(deleteRange(store, {})).rejects.toMatchObject({ code: 'ERR_OVERLOADED', maybeApplied: true })
  for (let i = 0; i < 2; i++) steps.push(() => Promise.reject(error))
  await expect(deleteRange(store, {})).rejects.toBe(error)
})

it('deletes thousands of keys in a few round trips', async () => {
  const left = Array.from({ length: 10_000 }, (_, i) => `k${String(i).padStart(5, '0')}`)
  let [roundTrips, underWay] = [0, 0]
  const roundTrip = async (): Promise<void> => {
    if (underWay++ === 0) roundTrips++
    await new Promise((resolve) => setImmediate(resolve))
    underWay--
  }
  const store = {
    keys: ({ gt = '', limit = 0 }) => ({
      toArray: async () => {
        await roundTrip()
        return left.filter((key) => key > gt).slice(0, limit)
      },
    }),
    batch: roundTrip,
  } as unknown as Store<unknown>
  expect(await deleteRange(store, {})).toBe(10_000)
  expect(roundTrips).toBeLessThan(10)
})

it('reads the keys again if a failover has ended their scan', async () => {
  const scans = [() => Promise.reject(new HearsayError('ERR_VIEW_LOST', 'another node')), async () => ['a', 'b']]
  const store = { keys: () => ({ toArray: scans.shift() }), batch: async () => {} } as unknown as Store<unknown>
  expect(await deleteRange(store, {})).toBe(2)
})
