/** Which results a write from a forgotten range could contradict. */

import { describe, expect, it } from 'vitest'
import { mayBeContradicted } from '../../../src/core/agreement/doubts.ts'
import { type Entry, liveEntry, tombstone, withAgreedFlag } from '../../../src/core/model/entry.ts'
import { aheadOrigin, flaggingBirth, formatOrigin } from '../../../src/core/model/origin.ts'
import type { Grant } from '../../../src/core/protocol/agreement-message.ts'

const RUN = { name: 'a', run: 1, birth: flaggingBirth(0), random: 'aaaaaaaaaa' }
const ORIGIN = formatOrigin(RUN)
const OLDER_ORIGIN = formatOrigin({ ...RUN, birth: 0 })
const SETTLED = 100_000

const value = (time: number, origin = ORIGIN): Entry => liveEntry('k', time, origin, Buffer.from('v'))
const emptyVoter = (floor: number): Grant => ({
  kind: 'grant',
  key: 'k',
  attempt: 1,
  incarnation: 1,
  held: undefined,
  floor,
  isOpen: true,
})

describe('a forgotten write', () => {
  it.each<[string, boolean, Entry | undefined, number, Grant[]]>([
    ['a recent plain value', false, value(SETTLED + 1), 0, []],
    ['a plain value from the future', false, value(SETTLED + 1, aheadOrigin(RUN, 2 ** 40)), 0, []],
    ['a recent agreed value', true, withAgreedFlag(value(SETTLED + 1), true), 0, []],
    ['a settled agreed value', false, withAgreedFlag(value(SETTLED), true), 0, []],
    ['a recent value of an older release', true, value(SETTLED + 1, OLDER_ORIGIN), 0, []],
    ['a settled value of an older release', false, value(SETTLED, OLDER_ORIGIN), 0, []],
    ['an absence after settled collections', false, undefined, SETTLED, [emptyVoter(SETTLED)]],
    ['an absence after an early collection', true, undefined, SETTLED + 1, []],
    ["an absence after a voter's early collection", true, undefined, 0, [emptyVoter(SETTLED + 1)]],
    [
      "an old tombstone after a voter's early collection",
      true,
      tombstone('k', 1, ORIGIN),
      0,
      [emptyVoter(SETTLED + 1)],
    ],
  ])('can contradict %s: %s', (_, expected, held, floor, grants) => {
    expect(mayBeContradicted({ held, hasExpired: false, floor, settledTime: SETTLED }, grants)).toBe(expected)
  })
})
