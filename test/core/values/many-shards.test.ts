/** In a fleet, a counter can have a shard from every pod of the last three days. */

import { expect, it, onTestFinished, vi } from 'vitest'
import { Store } from '../../../src/core/store/store.ts'
import { add } from '../../../src/core/values/operations.ts'
import { MemoryNode } from './memory-node.ts'

const PODS = 100

function countedByAllPods(element: string): MemoryNode {
  const node = new MemoryNode('reader')
  for (let pod = 0; pod < PODS; pod++) node.take(new MemoryNode(`pod${pod}`).write(add, element, 1))
  return node
}

it('indexes a counted member of a ranking with about one read of each shard', () => {
  const node = countedByAllPods('zada')
  const reads = vi.spyOn(Store.prototype, 'borrowStored')
  onTestFinished(() => reads.mockRestore())
  expect(node.value.count('ranking')).toBe(1)
  expect(reads.mock.calls.length).toBeLessThan(2 * PODS)
})

it('does not decode the remaining shards after each one that a call deletes', () => {
  countedByAllPods('').write((value) => {
    const [kept, ...others] = value.element('').shards
    const bytes = kept?.value
    const read = vi.fn(() => bytes)
    Object.defineProperty(kept, 'value', { get: read })
    for (const { key } of others) value.make({ kind: 'delete', key })
    expect(value.exists).toBe(true)
    expect(read).toHaveBeenCalledTimes(2)
  })
})
