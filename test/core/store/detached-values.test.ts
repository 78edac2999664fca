/** Detaching an entry changes only where its bytes are stored. */

import { expect, it } from 'vitest'
import { liveEntry, withAgreedFlag } from '../../../src/core/model/entry.ts'
import { formatOrigin } from '../../../src/core/model/origin.ts'
import { detachedEntry } from '../../../src/core/store/table/detached-values.ts'
import { LASTING_SLAB_BYTES } from '../../../src/core/store/table/value-slab.ts'

it('a detached entry keeps its agreed flag', () => {
  const view = new Uint8Array(2 * LASTING_SLAB_BYTES).subarray(0, 4)
  const origin = formatOrigin({ name: 'a', run: 1, birth: 0, random: '0123456789' })
  const detached = detachedEntry(withAgreedFlag(liveEntry('key', 1, origin, view, undefined), true))
  expect(detached.value).not.toBe(view)
  expect(detached.isAgreed).toBe(true)
})
