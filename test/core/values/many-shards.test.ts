/** In a fleet, a counter can have a shard from every pod of the last three days. */

import { expect, it, onTestFinished, vi } from 'vitest'
import { Store } from '../../../src/core/store/store.ts'
import { readCounter } from '../../../src/core/values/counter.ts'
import { add } from '../../../src/core/values/operations.ts'
import { ShardCache } from '../../../src/core/values/rows/shard-cache.ts'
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
    expect(read).toHaveBeenCalledTimes(1)
  })
})

it.each(['', 'fvisits', 'zada'])(
  'an addition to the element "%s" and a read leave the other shards unread',
  (element) => {
    const node = countedByAllPods(element)
    node.write(add, element, 1)
    const reads = vi.spyOn(Store.prototype, 'borrowStored')
    onTestFinished(() => reads.mockRestore())
    node.write(add, element, 0.5)
    expect(readCounter(node.value.element(element)).total).toBe(PODS + 1.5)
    expect(reads.mock.calls.length).toBeLessThan(PODS / 4)
  },
)

it('a full cache of shards keeps its lists for a while, and then makes room', () => {
  const { shards } = countedByAllPods('').value.element('')
  const cache = new ShardCache(1_000_000)
  const owner = { visibleEntry: () => undefined }
  const cached = (): string[] => ['fa', 'fb'].filter((element) => cache.get(owner, element) !== undefined)
  cache.offer(owner, 'fa', shards, 0)
  cache.offer(owner, 'fb', shards, 9_999)
  expect(cached()).toEqual(['fa'])
  cache.offer(owner, 'fb', shards, 10_000)
  expect(cached()).toEqual(['fb'])
})

it('the cache of shards drops a list that outgrows its share of the memory limit', () => {
  const { shards } = countedByAllPods('').value.element('')
  const cache = new ShardCache(400_000)
  const owner = { visibleEntry: (key: string) => shards.find((shard) => shard.key === key) }
  cache.offer(owner, '', shards.slice(0, PODS / 4), 0)
  for (const { key } of shards.slice(PODS / 4)) cache.noteChange(owner, key)
  expect(cache.get(owner, '')).toHaveLength(PODS)
  expect(cache.get(owner, '')).toBeUndefined()
})
