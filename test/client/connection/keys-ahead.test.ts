/**
 * A client sends agreed calls to another node while its own has no quorum. It remembers the versions that it has seen
 * there, so that it never reads older ones from its own node. The number of these keys is limited.
 */

import { expect, it } from 'vitest'
import { KeysAhead } from '../../../src/client/connection/keys-ahead.ts'

it('forgets the least recently used of more than 10,000 keys', () => {
  const ahead = new KeysAhead()
  const version = { time: 1, origin: 'n1/1' }
  const keys = Array.from({ length: 10_000 }, (_, at) => `k${at}`)
  for (const key of [...keys, 'k0', 'one more']) ahead.note(key, version)
  expect(keys.filter((key) => !ahead.has(key))).toEqual(['k1'])
})
