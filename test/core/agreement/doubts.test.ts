/** Which results a write from a forgotten range could contradict. */

import { describe, expect, it } from 'vitest'
import { mayBeContradicted, settledTimeOf } from '../../../src/core/agreement/doubts.ts'
import { GrantedRanges, RANGE_LENGTH } from '../../../src/core/agreement/granted-ranges.ts'
import { type Entry, liveEntry, tombstone, withAgreedFlag } from '../../../src/core/model/entry.ts'
import { unixMsFromHlc } from '../../../src/core/model/hybrid-clock.ts'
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
    const restarted = { ...emptyVoter(0), doubts: { isOnlyDoubt: true, hasForgottenWrite: true, settledTime: 0 } }
    const own = { held, hasExpired: false, floor, settledTime: SETTLED }
    expect(mayBeContradicted(own, [...grants, restarted])).toBe(expected)
  })
})

describe('the late removal of an interrupted read', () => {
  it.each<[string, boolean, Entry | undefined]>([
    ['a recent agreed value', true, withAgreedFlag(value(SETTLED + 1), true)],
    ['a recent agreed delete', false, withAgreedFlag(tombstone('k', SETTLED + 1, ORIGIN), true)],
    ['an absence after an early collection', false, undefined],
  ])('can contradict %s: %s', (_, expected, held) => {
    const grant = { ...emptyVoter(0), doubts: { isOnlyDoubt: true, hasForgottenWrite: false, settledTime: 0 } }
    const own = { held, hasExpired: false, floor: SETTLED + 1, settledTime: SETTLED }
    expect(mayBeContradicted(own, [grant])).toBe(expected)
  })
})

describe('a late renewal of a plain value that has expired', () => {
  const EXPIRY_MS = unixMsFromHlc(SETTLED) + 1

  function isHeeded(expiresAt: number, hasForgottenWrite: boolean): boolean {
    const held = liveEntry('k', 1, ORIGIN, Buffer.from('v'), 0, expiresAt)
    const grant = { ...emptyVoter(0), held, doubts: { isOnlyDoubt: true, hasForgottenWrite, settledTime: 0 } }
    return mayBeContradicted({ held, hasExpired: true, floor: 0, settledTime: SETTLED }, [grant])
  }

  it('is possible if a voter has forgotten a write', () => {
    expect(isHeeded(EXPIRY_MS, true)).toBe(true)
  })

  it('is impossible after interrupted reads alone', () => {
    expect(isHeeded(EXPIRY_MS, false)).toBe(false)
  })

  it('is impossible once the expiry is settled', () => {
    expect(isHeeded(EXPIRY_MS - 1, true)).toBe(false)
  })
})

describe('a voter that forgets an open range to make room', () => {
  it.each([
    ['writes', RANGE_LENGTH],
    ['reads', 0],
  ] as const)('bounds forgotten writes after a range for %s by %i', (use, expected) => {
    const ranges = new GrantedRanges(1)
    ranges.grant('k', 1, 0, use)
    ranges.grant('other', 2, RANGE_LENGTH, 'writes')
    expect(ranges.forgottenWritesUntil).toBe(expected)
  })
})

describe('the settled time of a voter', () => {
  const grant = { ...emptyVoter(0), doubts: { isOnlyDoubt: true, hasForgottenWrite: true, settledTime: SETTLED } }

  it("counts if the coordinator's clock has reached it", () => {
    expect(settledTimeOf(1, [grant], SETTLED)).toBe(SETTLED)
  })

  it("is ignored if it is ahead of the coordinator's clock", () => {
    expect(settledTimeOf(1, [grant], SETTLED - 1)).toBe(1)
  })
})
