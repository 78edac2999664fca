/** The manual's remedy for concurrent batches: the same keys in the same order. */

import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { cluster } from '../clusters.ts'
import { keysOf, put } from '../memory/short-memory.ts'
import { deliverAll } from '../replica-bench.ts'

it('one of two batches in the same millisecond wins all keys, if both list them in the same order', async () => {
  const keys = keysOf('k', 6)
  await fc.assert(
    fc.property(fc.array(fc.nat(8), { minLength: 2, maxLength: 2 }), (earlierWrites) => {
      const nodes = cluster(['a', 'b'] as const)
      for (const [at, node] of nodes.entries()) {
        for (const key of keysOf('other', earlierWrites[at] ?? 0)) node.write(key, 'x')
        node.writeAll(keys.map((key) => put(key, 1)))
      }
      deliverAll(...nodes)
      const authors = nodes.flatMap(({ replica }) => keys.map((key) => replica.store.held(key)?.origin))
      expect(new Set(authors).size).toBe(1)
    }),
    { numRuns: 30 },
  )
})
