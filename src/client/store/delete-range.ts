/**
 * Deletes all keys in a range with a series of batches. Each batch is atomic, but the deletion as a whole is not.
 * Several batches are in flight concurrently, so thousands of keys need only a few round trips. Revocations of
 * tokens remain unless the range aims at them, because a revoked token would work again.
 */

import { HearsayError, invalidArgument } from '../../core/errors.ts'
import { RESERVED_PREFIX, REVOKED_PREFIX } from '../../core/model/key.ts'
import { type KeyRange, prefixRange, rangeBehind } from '../../core/model/key-range.ts'
import { asMaybeApplied } from '../calls/call-options.ts'
import { toRange } from '../calls/range-options.ts'
import { warnIfPattern, warnOnce } from '../calls/warnings.ts'
import type { BatchDelete, DeletePrefixOptions, ScanOptions, Store, WriteOptions } from './store.ts'
import { STORE_PARTS, type StoreParts } from './store-parts.ts'

/** The number of keys per batch. A node deletes this many in less than 10 ms. */
const STEP_KEYS = 500
const STEPS_IN_FLIGHT_MAX = 8

interface DeleteRangeOptions extends WriteOptions {
  /** The program believes that it has limited the adapter to a part of the store. */
  readonly hasIgnoredScope?: boolean
  readonly reverse?: boolean | undefined
  /** The maximum number of keys. Default: all. */
  readonly limit?: number | undefined
}

/** The range of `deletePrefix`. Throws `ERR_INVALID_ARGUMENT` if an unset variable may have widened it. */
export function rangeToDelete(prefix: string, options: DeletePrefixOptions = {}): KeyRange {
  if (prefix === undefined || prefix === '') throw invalidArgument('an empty prefix would delete everything')
  warnIfPattern('deletePrefix', prefix)
  for (const bounds of [
    ['gt', 'gte'],
    ['lt', 'lte'],
  ] as const) {
    const named = bounds.find((bound) => bound in options)
    if (named !== undefined && !bounds.some((bound) => options[bound]))
      throw invalidArgument(`${named} has no value: omit it to delete without that bound`)
  }
  const { gt, gte, lt, lte } = options
  const range = toRange({ prefix, gt, gte, lt, lte })
  // With the prefix `orders/`, `gt: '2025'` would exclude nothing.
  const isRelative = (bound?: string): boolean => typeof bound === 'string' && bound[0] !== prefix[0]
  if ([gt, gte, lt, lte].some(isRelative))
    throw invalidArgument('a bound lies outside the prefix: bounds are whole keys, which begin with the prefix')
  return range
}

/**
 * Deletes the keys in order, and returns their number. Keys that are written concurrently into the part already
 * processed remain. An error has `maybeApplied` if some keys were already deleted.
 */
export async function deleteRange<V>(
  store: Pick<Store<V>, 'keys' | 'batch'>,
  range: KeyRange,
  { reverse = false, limit = Number.POSITIVE_INFINITY, hasIgnoredScope, ack, signal, timeout }: DeleteRangeOptions = {},
): Promise<number> {
  const prefix = prefixOf(store)
  const isEverything = prefix === '' && limit === Number.POSITIVE_INFINITY && !Object.values(range).some(Boolean)
  if (isEverything && hasIgnoredScope)
    throw invalidArgument(
      'clear would delete all keys, because the adapter ignores its namespace: use store.sub(prefix)',
    )
  if (isEverything) warnOnce('clear deletes all keys of the cluster, because the adapter did not get a sub-store')
  const isExcluded = excludedKeys(store, range)
  let rest = range
  let deleted = 0
  const deleteAll = (step: readonly BatchDelete[]): Promise<void> =>
    inAcceptedBatches(step, async (deletes) => {
      await store.batch(deletes, { ack, signal, timeout })
      deleted += deletes.length
    })
  try {
    while (deleted < limit) {
      const wanted = Math.min(limit - deleted, STEP_KEYS * STEPS_IN_FLIGHT_MAX)
      const keys = await readKeys(store, { ...rest, reverse, limit: wanted, signal, timeout })
      const last = keys.at(-1)
      if (last === undefined) break
      const doomed = keys.filter((key) => !isExcluded(key))
      const steps = Array.from({ length: Math.ceil(doomed.length / STEP_KEYS) }, (_, step) =>
        doomed.slice(step * STEP_KEYS, (step + 1) * STEP_KEYS).map((key) => ({ type: 'del', key }) as const),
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

/**
 * Writes deletes that need not be atomic, and halves them while the node refuses them as too large. Their keys may hold
 * merged values with more elements than it can remove at once.
 */
export async function inAcceptedBatches(
  deletes: readonly BatchDelete[],
  write: (batch: readonly BatchDelete[]) => Promise<void>,
): Promise<void> {
  try {
    await write(deletes)
  } catch (error) {
    const isTooLarge = error instanceof HearsayError && error.code === 'ERR_BATCH_TOO_LARGE'
    if (!isTooLarge || deletes.length === 1) throw error
    const half = Math.ceil(deletes.length / 2)
    await inAcceptedBatches(deletes.slice(0, half), write)
    await inAcceptedBatches(deletes.slice(half), write)
  }
}

/** An application's wrapper of a store does not reveal its prefix. */
function prefixOf(store: object): string | undefined {
  return (store as { readonly [STORE_PARTS]?: StoreParts })[STORE_PARTS]?.prefix
}

/** Returns whether a key is a revocation that the range covers only by accident. */
export function excludedKeys(store: object, { gt, gte, lt, lte }: KeyRange): (key: string) => boolean {
  const storePrefix = prefixOf(store) ?? ''
  const isReserved = (bound?: string): boolean =>
    bound !== undefined && (storePrefix + bound).startsWith(RESERVED_PREFIX)
  const endsInReserved = isReserved(lt ?? lte) || storePrefix + lt === prefixRange(RESERVED_PREFIX).lt
  const isIntended = storePrefix.startsWith(REVOKED_PREFIX) || (isReserved(gt ?? gte) && endsInReserved)
  return (key) => !isIntended && (storePrefix + key).startsWith(REVOKED_PREFIX)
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
