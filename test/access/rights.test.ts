/** Rights by key prefix, checked against the individual keys of a range. */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { ALL_RIGHTS, isWithin, mayRead, mayReadRange, mayWrite, type Rights } from '../../src/access/rights.ts'
import { inRange, type KeyRange, prefixRange } from '../../src/core/model/key-range.ts'
import { depth } from '../support/depth.ts'

const letters = (maxLength: number): fc.Arbitrary<string> =>
  fc.array(fc.constantFrom('a', 'b', '/', '\u{10ffff}'), { maxLength }).map((all) => all.join(''))
const aPrefix = letters(2)
const aKey = letters(4).filter((key) => key !== '')
const someRights: fc.Arbitrary<Rights> = fc.record({
  read: fc.array(aPrefix, { maxLength: 2 }),
  write: fc.array(aPrefix, { maxLength: 2 }),
  status: fc.boolean(),
  admin: fc.integer({ min: 0, max: 9 }).map((n) => n === 0),
})
const aRange: fc.Arbitrary<KeyRange> = fc.oneof(
  fc.record({ gte: aKey, lt: aKey }),
  fc.record({ gt: aKey, lte: aKey }),
  fc.record({ gte: aKey }),
  fc.record({ lt: aKey }),
  aPrefix.map(prefixRange),
)

describe('rights', () => {
  it('allow a range only if they allow every key in it', async () => {
    await fc.assert(
      fc.property(someRights, aRange, aKey, (rights, range, key) => {
        if (mayReadRange(rights, range) && inRange(key, range)) expect(mayRead(rights, key)).toBe(true)
      }),
      { numRuns: depth(1_500, 5_000) },
    )
  })

  it('allow the range of each of their prefixes', async () => {
    await fc.assert(
      fc.property(someRights, aKey, (rights, rest) => {
        for (const prefix of [...rights.read, ...rights.write])
          expect(mayReadRange(rights, prefixRange(prefix + rest))).toBe(true)
      }),
    )
  })

  it('to write include reading, and allow nothing outside the prefix', () => {
    const rights = { read: ['config/'], write: ['rooms/1/'], status: false, admin: false }
    expect(['rooms/1/a', 'rooms/10/a', 'config/a'].map((key) => mayWrite(rights, key))).toEqual([true, false, false])
    expect(['rooms/1/a', 'rooms/10/a', 'config/a'].map((key) => mayRead(rights, key))).toEqual([true, false, true])
    expect(mayReadRange(rights, { gte: 'config/' })).toBe(false)
  })

  it('reserve the keys under hearsay/ for administrators', () => {
    const writer = { ...ALL_RIGHTS, admin: false }
    expect(mayWrite(writer, 'hearsay/revoked/shop')).toBe(false)
    expect(mayRead(writer, 'hearsay/revoked/shop')).toBe(true)
    expect(mayWrite(ALL_RIGHTS, 'hearsay/revoked/shop')).toBe(true)
  })

  it('are a subset of other rights only if they allow nothing more', async () => {
    await fc.assert(
      fc.property(someRights, someRights, aKey, (inner, outer, key) => {
        if (!isWithin(inner, outer)) return
        if (mayRead(inner, key)) expect(mayRead(outer, key)).toBe(true)
        if (mayWrite(inner, key)) expect(mayWrite(outer, key)).toBe(true)
        expect(outer.admin || !inner.admin).toBe(true)
        expect(outer.admin || outer.status || !inner.status).toBe(true)
      }),
      { numRuns: depth(1_500, 5_000) },
    )
  })
})
