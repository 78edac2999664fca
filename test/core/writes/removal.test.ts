/** A removal applies to the version of a value that its author has seen, and to no newer one. */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { compareWrites, type Entry, liveEntry, mergeEntry, tombstone } from '../../../src/core/model/entry.ts'
import type { ComputedChange } from '../../../src/core/model/entry-change.ts'
import type { Change } from '../../../src/core/model/write-request.ts'
import { cluster, contentHash } from '../clusters.ts'
import { deliverAll, linkAll, ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'

const HOUR = 3_600_000

/** Only the core computes removals, and only for merged values. The cast lets a plain key show their rules. */
function remove(node: ReplicaBench, key: string): void {
  const removal: ComputedChange = { kind: 'removeVersion', key }
  node.writeAll([removal as unknown as Change])
}

describe('a removal', () => {
  it('removes the value on all nodes, and notifies watchers once', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    a.write('k', 'v')
    deliverAll(a, b)
    remove(b, 'k')
    deliverAll(a, b)
    runHeartbeats(2, a, b)
    for (const node of [a, b]) {
      expect(node.read('k')).toBeUndefined()
      expect(node.shown.map(({ kind }) => kind)).toEqual(['live', 'tombstone'])
      expect(node.replica.store.liveCount).toBe(0)
    }
    runHeartbeats(20, a, b)
    for (const node of [a, b]) expect(node.replica.store.heldCount).toBe(0)
  })

  it.each([
    ['before', 0, 5],
    ['after', 5, 0],
  ])('beats a touch that another node makes %s it', (_name, removalMs, touchMs) => {
    const [a, b] = cluster(['a', 'b'] as const)
    a.write('k', 'v')
    deliverAll(a, b)
    unlinkAll(a, b)
    a.advance(removalMs)
    b.advance(touchMs)
    remove(a, 'k')
    b.write('k', undefined, HOUR)
    linkAll(a, b)
    runHeartbeats(3, a, b)
    expect([a, b].map((node) => node.read('k'))).toEqual([undefined, undefined])
    expect(contentHash(a)).toBe(contentHash(b))
  })

  it('loses to a newer put that its author had not seen', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    a.write('k', 'old')
    deliverAll(a, b)
    unlinkAll(a, b)
    a.write('k', 'new')
    b.advance(50)
    remove(b, 'k')
    linkAll(a, b)
    runHeartbeats(3, a, b)
    expect([a, b].map((node) => node.read('k'))).toEqual(['new', 'new'])
  })

  it('is recovered from the log', () => {
    const a = ReplicaBench.ready('a')
    a.write('k', 'v')
    remove(a, 'k')
    const again = ReplicaBench.ready('a', { log: a.records, wallMs: a.wallMs, randomSeed: 2 })
    expect(again.read('k')).toBeUndefined()
  })

  it('is ordered consistently with puts, deletes and touches', async () => {
    const version = fc.record({ time: fc.integer({ min: 1, max: 4 }), origin: fc.constantFrom('a/1/0/x', 'b/1/0/x') })
    const write = fc.record({ version, renews: fc.option(version), ends: fc.boolean(), isDelete: fc.boolean() })
    const entry = write.map(({ version: { time, origin }, renews, ends, isDelete }): Entry => {
      if (renews === null)
        return isDelete ? tombstone('k', time, origin) : liveEntry('k', time, origin, new Uint8Array(1))
      return liveEntry('k', time + 4, origin, new Uint8Array(1), 0, ends ? 0 : 9, renews)
    })
    const merged = (entries: readonly Entry[]): Entry | undefined =>
      entries.reduce<Entry | undefined>((held, next) => mergeEntry(held, next), undefined)
    await fc.assert(
      fc.property(fc.array(entry, { minLength: 1, maxLength: 6 }), (entries) => {
        const [one, other] = [merged(entries), merged(entries.toReversed())]
        expect(one !== undefined && other !== undefined && compareWrites(one, other)).toBe(0)
      }),
    )
  })
})
