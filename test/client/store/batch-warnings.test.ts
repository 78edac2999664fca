/** A batch warns about an `expiresAt` only if its key would lose the expiry. */

import { describe, expect, it } from 'vitest'
import { startNode } from '../../support/nodes.ts'
import { warningsOf } from '../../support/warnings.ts'

describe.each([
  { type: 'put', key: 'k', value: 1 },
  { type: 'add', key: 'k', by: 1 },
] as const)('expiresAt in an operation of the type $type', (operation) => {
  it.each([
    [undefined, 1],
    [60_000, 0],
  ])('beside the ttl %s causes %i warnings', async (ttl, count) => {
    const node = await startNode()
    const copied = { ...operation, expiresAt: Date.now() + 60_000, ttl }
    expect(await warningsOf(() => node.batch([copied]))).toHaveLength(count)
  })
})
