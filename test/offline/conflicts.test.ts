/** A device must not round the long integers that another program has stored. */

import { expect, it } from 'vitest'
import { KeyPrefix } from '../../src/client/calls/key-prefix.ts'
import { json, string } from '../../src/client/codecs/codec.ts'
import { Conflicts } from '../../src/offline/conflicts.ts'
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
