/** A pull changes markers and elements in any order, and the index learns of all these changes together. */

import { expect, it } from 'vitest'
import { type Entry, liveEntry, tombstone } from '../../../src/core/model/entry.ts'
import { elementKeyOf, shardPrefixOf } from '../../../src/core/model/hidden-key.ts'
import { encodeMarker } from '../../../src/core/values/markers.ts'
import { LISTED_ROWS_MAX } from '../../../src/core/values/rows/families.ts'
import { collectionOf } from '../../../src/core/values/value.ts'
import { ORIGINS } from '../arbitraries.ts'
import { KEY, MemoryNode } from './memory-node.ts'

const [ORIGIN = ''] = ORIGINS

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

it('shows a hidden member whose marker goes together with another member', () => {
  const pull = [tombstone(markerKey('first'), 204, ORIGIN), tombstone(memberKey('shown'), 205, ORIGIN)]
  expect(membersAfter(pull)).toEqual(['hidden'])
})
