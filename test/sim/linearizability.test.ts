/** The linearizability checker accepts exactly the histories that have a valid sequential order. */

import { expect, it } from 'vitest'
import { isLinearizable, type RegisterCall } from '../../sim/oracle/linearizability.ts'

type Times = readonly [begin: number, end?: number]
const read = (found: string, [begin, end]: Times): RegisterCall => ({
  words: '',
  begin,
  end,
  fits: (value) => value === found,
  writes: undefined,
})
const swap = (from: string, writes: string, times: Times): RegisterCall => ({ ...read(from, times), writes })

it.each([
  ['a read during a write finds either value', true, [swap('', 'a', [1, 6]), read('', [2, 3]), read('a', [4, 5])]],
  [
    'a read returns an older value than an earlier read',
    false,
    [swap('', 'a', [1, 6]), read('a', [2, 3]), read('', [4, 5])],
  ],
  ['a read misses a completed write', false, [swap('', 'a', [1, 2]), read('', [3, 4])]],
  ['two calls create one key', false, [swap('', 'a', [1, 4]), swap('', 'b', [2, 3])]],
  ['an incomplete write never takes effect', true, [swap('', 'a', [1]), swap('', 'b', [2, 3]), read('b', [4, 5])]],
  ['an incomplete write takes effect late', true, [swap('', 'a', [1]), read('', [2, 3]), read('a', [4, 5])]],
  [
    'an incomplete write takes effect after its condition became false',
    false,
    [swap('', 'a', [1]), swap('', 'b', [2, 3]), read('a', [4, 5])],
  ],
])('%s: %s', (_, expected, history) => {
  expect(isLinearizable(history)).toBe(expected)
})
