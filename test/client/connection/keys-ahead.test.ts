/**
 * A client sends agreed calls to another node while its own has no quorum. It remembers the versions that it has seen
 * there, so that it never reads older ones from its own node. Beyond 10,000 keys it remembers them only roughly.
 */

import { expect, it } from 'vitest'
import { KeysAhead } from '../../../src/client/connection/keys-ahead.ts'
import { CausalContext } from '../../../src/core/model/causal-context.ts'
import { prefixRange } from '../../../src/core/model/key-range.ts'

const VERSION = { time: 1, origin: 'n1/1' }
const KEYS = Array.from({ length: 11_000 }, (_, at) => `${at % 2 === 0 ? 'locks' : 'stock'}/${at}`)

function aheadOf(keys: readonly string[]): KeysAhead {
  const ahead = new KeysAhead()
  for (const key of keys) ahead.note(key, VERSION)
  return ahead
}

it('keeps exact versions for the 10,000 most recently used keys', () => {
  const keys = KEYS.slice(0, 10_000)
  const ahead = aheadOf([...keys, 'locks/0', 'one more'])
  expect(keys.filter((key) => ahead.versionOf(key) === undefined)).toEqual(['stock/1'])
})

it('still knows a version for each older key', () => {
  const ahead = aheadOf(KEYS)
  expect(KEYS.slice(0, 1_000).filter((key) => ahead.overflowOf([key]).length === 0)).toEqual([])
})

it('includes older keys in a range', () => {
  expect(aheadOf(KEYS).versionsIn({ gte: 'locks/0', lte: 'locks/0' })).toEqual([VERSION])
})

it('spares the prefixes between those of the older keys', () => {
  expect(aheadOf(KEYS).versionsIn(prefixRange('sessions/'))).toEqual([])
})

it('forgets all keys when the home node has their writes', () => {
  const ahead = aheadOf(KEYS)
  const writes = new CausalContext()
  writes.note(VERSION)
  ahead.covered(writes)
  expect(ahead.isEmpty).toBe(true)
})
