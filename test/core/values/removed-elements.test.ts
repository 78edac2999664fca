/** A value is read the same way whether it is listed or indexed, and in whichever order its removals arrive. */

import { describe, expect, it } from 'vitest'
import { type Entry, liveEntry, tombstone } from '../../../src/core/model/entry.ts'
import { elementKeyOf } from '../../../src/core/model/hidden-key.ts'
import { LISTED_ROWS_MAX } from '../../../src/core/values/rows/families.ts'
import { KEY, MemoryNode } from './memory-node.ts'

const written = (element: string, time: number): Entry =>
  liveEntry(elementKeyOf(KEY, element), time, 'writer', Uint8Array.of(1), 0, undefined)
const removed = (element: string, time: number): Entry => tombstone(elementKeyOf(KEY, element), time, 'writer')

describe.each([3, 2 * LISTED_ROWS_MAX])('a map with %i fields', (count) => {
  function withFields(): MemoryNode {
    const node = new MemoryNode('reader')
    node.take(Array.from({ length: count }, (_, at) => written(`f${at}`, 10 + at)))
    return node
  }

  it('gives way to a concurrent set once the only field that is later than its member is removed', () => {
    const node = withFields()
    node.take([written('mada', 1_000), written('flatest', 2_000)])
    expect(node.value.type).toBe('map')
    node.take([removed('flatest', 3_000)])
    expect(node.value.type).toBe('set')
  })

  it('keeps the version of its latest removal when an earlier removal arrives late', () => {
    const node = withFields()
    node.take([removed('f0', 2_000)])
    expect(node.value.version?.time).toBe(2_000)
    node.take([removed('f1', 1_000)])
    expect(node.value.version?.time).toBe(2_000)
  })
})
