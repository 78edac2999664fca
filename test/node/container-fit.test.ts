/** The division of a container leaves the store the memory that it may need. */

import { expect, it } from 'vitest'
import { TRANSFER_SHARE } from '../../src/core/memory/memory-guard.ts'
import { footprintBytes, withDeadSpace } from '../../src/node/container-fit.ts'

const CEILING = 1 + TRANSFER_SHARE

it('clients are offered no memory that the store may take', () => {
  for (let fullness = 0; fullness < CEILING; fullness += 1 / 256)
    expect(footprintBytes(fullness, 1)).toBeGreaterThanOrEqual(withDeadSpace(fullness, 1))
})

it('a store with its dead space is largest at the ceiling', () => {
  for (let fullness = 0; fullness < CEILING; fullness += 1 / 256)
    expect(withDeadSpace(fullness, 1)).toBeLessThan(withDeadSpace(CEILING, 1))
})
