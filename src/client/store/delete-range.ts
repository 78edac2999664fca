/**
 * Deletes all keys in a range with a series of batches. Each batch is atomic, but the deletion as a whole is not.
 * Several batches are in flight concurrently, so thousands of keys need only a few round trips.
 */

import { HearsayError } from '../../core/errors.ts'
import { type KeyRange, rangeBehind } from '../../core/model/key-range.ts'
import { asMaybeApplied } from '../calls/call-options.ts'
import type { ScanOptions, Store, WriteOptions } from './store.ts'

/** The number of keys per batch. A node deletes this many in less than 10 ms. */
const STEP_KEYS = 500
const STEPS_IN_FLIGHT_MAX = 8

interface DeleteRangeOptions extends WriteOptions {
  readonly reverse?: boolean | undefined
  /** The maximum number of keys. Default: all. */
  readonly limit?: number | undefined
}

/**
 * Deletes the keys in order, and returns their number. Keys that are written concurrently into the part already
 * processed remain. An error has `maybeApplied` if some keys were already deleted.
 */
export async function deleteRange(
  store: Pick<Store<unknown>, 'keys' | 'batch'>,
  range: KeyRange,
  { reverse = false, limit = Number.POSITIVE_INFINITY, ack, signal, timeout }: DeleteRangeOptions = {},
): Promise<number> {
  let rest = range
  let deleted = 0
  const deleteAll = async (deletes: readonly { type: 'del'; key: string }[]): Promise<void> => {
    try {
      await store.batch(deletes, { ack, signal, timeout })
      deleted += deletes.length
    } catch (error) {
      // The keys may hold merged values with more elements than the node can remove at once.
      const isTooLarge = error instanceof HearsayError && error.code === 'ERR_BATCH_TOO_LARGE'
      if (!isTooLarge || deletes.length === 1) throw error
      const half = Math.ceil(deletes.length / 2)
      await deleteAll(deletes.slice(0, half))
      await deleteAll(deletes.slice(half))
    }
  }
  try {
    while (deleted < limit) {
      const wanted = Math.min(limit - deleted, STEP_KEYS * STEPS_IN_FLIGHT_MAX)
      const keys = await readKeys(store, { ...rest, reverse, limit: wanted, signal, timeout })
      const last = keys.at(-1)
      if (last === undefined) break
      const steps = Array.from({ length: Math.ceil(keys.length / STEP_KEYS) }, (_, step) =>
        keys.slice(step * STEP_KEYS, (step + 1) * STEP_KEYS).map((key) => ({ type: 'del', key }) as const),
      )
      const outcomes = await Promise.allSettled(steps.map(deleteAll))
      const failed = outcomes.find((outcome) => outcome.status === 'rejected')
      if (failed !== undefined) throw failed.reason
      if (keys.length < wanted) break
      rest = rangeBehind(rest, last, reverse)
    }
    return deleted
  } catch (error) {
    if (deleted === 0 || !(error instanceof HearsayError) || error.maybeApplied) throw error
    throw asMaybeApplied(error)
  }
}

/** A failover ends the scan, whose snapshot was on the former node. The deletion needs no particular snapshot. */
async function readKeys(store: Pick<Store<unknown>, 'keys'>, options: ScanOptions): Promise<readonly string[]> {
  try {
    return await store.keys(options).toArray()
  } catch (error) {
    const isViewLost = error instanceof HearsayError && error.code === 'ERR_VIEW_LOST'
    if (!isViewLost) throw error
    return store.keys(options).toArray()
  }
}
