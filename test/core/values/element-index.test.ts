/** The index of a large value sorts elements by name, whether they are stored as entries or as shards. */

import * as fc from 'fast-check'
import { expect, it, vi } from 'vitest'
import { toElement } from '../../../src/core/model/hidden-key.ts'
import { compareKeys } from '../../../src/core/model/key.ts'
import type { Change } from '../../../src/core/model/write-request.ts'
import { RowNumbers } from '../../../src/core/store/table/row-numbers.ts'
import { LISTED_ROWS_MAX } from '../../../src/core/values/rows/families.ts'
import { ValueIndex } from '../../../src/core/values/rows/value-index.ts'
import { depth } from '../../support/depth.ts'
import { ReplicaBench } from '../replica-bench.ts'

const key = 'k'
/** These fields make the value large enough for an index. */
const FILLERS = Array.from({ length: LISTED_ROWS_MAX + 1 }, (_, at) => `filler${at}`)
/** The characters that terminate or escape a name in the key of a shard, and an ordinary one. */
const UNITS = ['\0', '\u0001', '\u0002', 'a']
const SHORT_NAMES = UNITS.flatMap((first) => [first, ...UNITS.map((second) => first + second)])
const NAMES = ['', ...SHORT_NAMES].map((suffix) => `a${suffix}`)

function fieldOf(name: string, isCounted: boolean): Change {
  const element = toElement('map', name)
  return isCounted
    ? { kind: 'add', key, element, by: 1 }
    : { kind: 'putElement', key, element, value: Buffer.from('1') }
}

it('lists each field once and in order, even if names contain U+0000', async () => {
  const counted = fc.subarray(NAMES)
  const order = fc.shuffledSubarray(NAMES, { minLength: NAMES.length })
  const law = fc.property(order, counted, (names, countedNames) => {
    const node = ReplicaBench.ready('a')
    node.change(...FILLERS.map((name) => fieldOf(name, false)))
    for (const name of names) node.change(fieldOf(name, countedNames.includes(name)))
    const fields = node.value(key).collection('map')?.byName(0, Number.POSITIVE_INFINITY)
    expect(fields?.map(([name]) => name)).toEqual([...names, ...FILLERS].sort(compareKeys))
  })
  await fc.assert(law, { numRuns: depth(15, 1_000) })
})

it('reads each counted field once while it is built, however many slices that takes', () => {
  const node = ReplicaBench.ready('a')
  node.change(...FILLERS.map((name) => fieldOf(name, true)))
  const { store, values } = node.replica
  const sources = { store, families: values.families, scores: new RowNumbers(Float64Array) }
  const index = new ValueIndex(key, sources, node.wallMs)
  const reads = vi.spyOn(index, 'element')
  while (!index.isComplete) index.build(5)
  expect(index.count('map')).toBe(FILLERS.length)
  expect(reads.mock.calls.length).toBeLessThanOrEqual(FILLERS.length)
})
