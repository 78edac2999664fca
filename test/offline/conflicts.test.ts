/** A device does not round the long integers that another program has stored, and keeps a limited number of lost edits. */

import { expect, it } from 'vitest'
import { KeyPrefix } from '../../src/client/calls/key-prefix.ts'
import { json, string } from '../../src/client/codecs/codec.ts'
import { Conflicts, KEPT_BYTES_MAX, KEPT_EDITS_MAX } from '../../src/offline/conflicts.ts'
import { conflictOf } from '../../src/offline/storage/store-lines.ts'

const conflicts = new Conflicts({ name: 'notes', merge: ({ theirs }) => theirs }, json, new KeyPrefix(''), () => {})
const mine = string.encode('{"id":9007199254740992}')

it('values differ if only their rounded integers are equal', () => {
  expect(conflicts.isSame(mine, string.encode('{"id":9007199254740993}'))).toBe(false)
})

it.each([
  ['{"id":9007199254740993}', undefined],
  ['{"id":9007199254740991}', '{"id":9007199254740991}'],
])('a conflict with %s is merged only if no integer is rounded', (text, expected) => {
  const merged = conflicts.merge(conflictOf('k', { value: mine }, string.encode(text), 'theirs'))
  expect(merged && string.decode(merged)).toBe(expected)
})

it.each([
  { limit: 'number', count: KEPT_EDITS_MAX + 1, bytes: 1 },
  { limit: 'size', count: 5, bytes: KEPT_BYTES_MAX / 4 },
])('beyond the $limit of kept edits, the oldest is discarded with an error', async ({ count, bytes }) => {
  const removed: unknown[] = []
  const errors: string[] = []
  const options = { name: 'notes', onError: ({ message }: Error) => void errors.push(message) }
  const keeper = new Conflicts(options, string, new KeyPrefix(''), (id) => void (id === undefined || removed.push(id)))
  const value = new Uint8Array(bytes)
  for (let id = 0; id < count; id++) keeper.reportConflict(conflictOf(`k${id}`, { value }, undefined, 'theirs'), id)
  await new Promise(setImmediate)
  expect(removed).toEqual([0])
  expect(errors).toEqual([expect.stringContaining('"k0" is discarded')])
})
