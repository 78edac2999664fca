/** The division of a container leaves the store the memory that it may need. */

import { expect, it } from 'vitest'
import { TRANSFER_SHARE } from '../../src/core/memory/memory-guard.ts'
import { deadShareMaxAt } from '../../src/core/store/table/dead-space.ts'
import { footprintBytes } from '../../src/node/container-fit.ts'

const CEILING = 1 + TRANSFER_SHARE

/** The size of the store's buffers with their dead space, in multiples of the limit. */
function withDeadSpace(fullness: number): number {
  return fullness / (1 - deadShareMaxAt(fullness))
}

it('clients are offered no memory that the store may take', () => {
  for (let fullness = 0; fullness < CEILING; fullness += 1 / 256)
    expect(footprintBytes(fullness, 1)).toBeGreaterThanOrEqual(withDeadSpace(fullness))
})

it('a store with its dead space is largest at the ceiling', () => {
  for (let fullness = 0; fullness < CEILING; fullness += 1 / 256)
    expect(withDeadSpace(fullness)).toBeLessThan(withDeadSpace(CEILING))
})
