/** A pull changes markers and elements in any order, and the index learns of all these changes together. */

import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { indexFault } from '../../../sim/checkers/values/kept-index.ts'
import { type Entry, liveEntry, tombstone } from '../../../src/core/model/entry.ts'
import { elementKeyOf, shardPrefixOf } from '../../../src/core/model/hidden-key.ts'
import { encodeMarker } from '../../../src/core/values/markers.ts'
import { LISTED_ROWS_MAX } from '../../../src/core/values/rows/families.ts'
import { collectionOf } from '../../../src/core/values/value.ts'
import { depth } from '../../support/depth.ts'
import { ORIGINS } from '../arbitraries.ts'
import { KEY, MemoryNode } from './memory-node.ts'

const [ORIGIN = '', OTHER_ORIGIN = ''] = ORIGINS

const memberKey = (name: string): string => elementKeyOf(KEY, `m${name}`)
const markerKey = (run: string): string => shardPrefixOf(KEY, 'd') + run
const member = (name: string, time: number): Entry => liveEntry(memberKey(name), time, ORIGIN, new Uint8Array())
/** It hides the writes up to the time 1. */
const marker = (run: string, time: number): Entry =>
  liveEntry(markerKey(run), time, ORIGIN, encodeMarker({ seen: [[ORIGIN, 1]], deletedAt: 2 }))

function membersAfter(pull: readonly Entry[]): readonly string[] | undefined {
  const node = new MemoryNode('run')
  const members = (): readonly string[] | undefined =>
    collectionOf(node.value)
      ?.byName(0, Number.POSITIVE_INFINITY)
      .flatMap(([name]) => (name.startsWith('filler') ? [] : name))
  // With these, the value keeps its index when its last marker goes.
  const fillers = Array.from({ length: LISTED_ROWS_MAX }, (_, at) => member(`filler${at}`, 100 + at))
  node.take([member('hidden', 1), marker('first', 2), member('shown', 3), ...fillers])
  expect(members()).toEqual(['shown'])
  node.take(pull)
  return members()
}

it('shows a hidden member that is written again while one marker replaces another', () => {
  const pull = [tombstone(markerKey('first'), 204, ORIGIN), member('hidden', 205), marker('second', 206)]
  expect(membersAfter(pull)).toEqual(['hidden', 'shown'])
})

it('shows a hidden member when its marker and another member are removed together', () => {
  const pull = [tombstone(markerKey('first'), 204, ORIGIN), tombstone(memberKey('shown'), 205, ORIGIN)]
  expect(membersAfter(pull)).toEqual(['hidden'])
})

/** A write of a pull. `back`: a marker hides the writes up to this many positions before it. */
const pulledWrite = fc.record({
  of: fc.constantFrom('member', 'marker'),
  name: fc.constantFrom('a', 'b', 'c'),
  isDelete: fc.boolean(),
  back: fc.integer({ min: 1, max: 8 }),
})

it('maintains an index that equals one rebuilt from the same entries, after any pulls', async () => {
  const pulls = fc.array(fc.array(pulledWrite, { maxLength: 6 }), { maxLength: 8 })
  const fillers = Array.from({ length: LISTED_ROWS_MAX }, (_, at) =>
    liveEntry(memberKey(`filler${at}`), 1 + at, OTHER_ORIGIN, new Uint8Array()),
  )
  const property = fc.property(pulls, (writesOfPulls) => {
    const node = new MemoryNode('run')
    const all: Entry[] = [...fillers]
    node.take(fillers)
    for (const writes of writesOfPulls) {
      const pull = writes.map(({ of, name, isDelete, back }, at) => {
        const time = all.length + at + 1
        if (isDelete) return tombstone(of === 'member' ? memberKey(name) : markerKey(name), time, ORIGIN)
        if (of === 'member') return member(name, time)
        // Rounded, so that different markers often hide the same entries.
        const seenUpTo = time - back - ((time - back) % 4)
        return liveEntry(markerKey(name), time, ORIGIN, encodeMarker({ seen: [[ORIGIN, seenUpTo]], deletedAt: time }))
      })
      all.push(...pull)
      node.take(pull)
      const fresh = new MemoryNode('fresh')
      fresh.take(all)
      expect(indexFault(node.value, fresh.value)).toBeUndefined()
    }
  })
  await fc.assert(property, { numRuns: depth(30, 300) })
})
