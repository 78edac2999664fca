/** Fills a node up to its memory limit. */

import type { Store } from '../../src/client/store/store.ts'
import type { HearsayError } from '../../src/core/errors.ts'

/** The options of a node that `fill` fills quickly. */
export const SMALL = { memoryBytesMax: 256 * 1024 } as const
export const FILLER = 'filler/'

/** Writes keys with the prefix `FILLER` until the store refuses one, and returns the error. */
export async function fill(store: Pick<Store<unknown>, 'put'>): Promise<HearsayError> {
  for (let index = 0; ; index++) {
    try {
      await store.put(`${FILLER}${index}`, 'x'.repeat(10_000))
    } catch (error) {
      return error as HearsayError
    }
  }
}
