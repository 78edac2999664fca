/** `null` is no bound for a read, and never widens a deletion. */

import { expect, it } from 'vitest'
import { startNode } from '../../support/nodes.ts'

it('reads without the bounds that are null', async () => {
  const kv = (await startNode()).sub('sub/')
  await kv.batch(['a', 'b'].map((key) => ({ type: 'put', key, value: 1 })))
  expect(await kv.keys({ gt: null, lt: null }).toArray()).toEqual(['a', 'b'])
  expect(await kv.count({ gt: null, gte: 'b', lte: null })).toBe(1)
})

it('refuses null as the bound of a deletion', async () => {
  const deleted = (await startNode()).deletePrefix('a/', { lt: null as never })
  await expect(deleted).rejects.toThrow('lt has no value')
})
