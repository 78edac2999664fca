/** The rule `refuse`: a full node still accepts writes that add no data. */

import { expect, it } from 'vitest'
import type { Change } from '../../../src/core/model/write-request.ts'
import { ReplicaBench } from '../replica-bench.ts'
import { fill, refusalOf } from './short-memory.ts'

it.each([
  ['a counter', ''],
  ['a field', 'fvisits'],
  ['a score', 'zada'],
])('a full node accepts any number of additions to %s that it has added to before', (_, element) => {
  const node = ReplicaBench.ready('a', { replica: { memoryBytesMax: 50_000 } })
  const addition: Change = { kind: 'add', key: 'n', element, by: 1 }
  node.change(addition)
  fill(node)
  expect(refusalOf(node, { ...addition, key: 'new' })).toBe('ERR_MEMORY_FULL')
  for (let total = 2; total <= 100; total++) expect(node.change(addition)).toEqual([total])
})
