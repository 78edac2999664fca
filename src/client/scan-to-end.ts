/** A scan for tools, which may read so slowly that the node drops their snapshot. */

import { HearsayError } from '../core/errors.ts'
import type { ScanOptions, Store, StoreEntry } from './store/store.ts'

/**
 * Scans a range to its end. If the node drops the snapshot of the scan, a new scan continues after the last key, with a
 * later snapshot.
 */
export async function* scanToEnd(
  client: Pick<Store<Uint8Array>, 'scan'>,
  options: ScanOptions,
): AsyncIterableIterator<StoreEntry<Uint8Array>> {
  let { limit, gt, gte, lt, lte, ...rest } = options
  let isOver = false
  while (!isOver) {
    isOver = true
    try {
      for await (const entry of client.scan({ ...rest, limit, gt, gte, lt, lte })) {
        isOver = false
        if (limit !== undefined) limit--
        if (options.reverse === true) [lt, lte] = [entry.key, undefined]
        else [gt, gte] = [entry.key, undefined]
        yield entry
      }
      return
    } catch (error) {
      if (isOver || !(error instanceof HearsayError) || error.code !== 'ERR_VIEW_LOST') throw error
    }
  }
}
