/** Store keys for Level keys: any bytes, in the same order, and unchanged text. */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { toLevelKey, toStoreKey } from '../../src/adapters/level-key.ts'
import { compareKeys, utf8Length } from '../../src/core/model/key.ts'
import { aCharacter } from '../core/arbitraries.ts'
import { depth } from '../support/depth.ts'

const RUNS = { numRuns: depth(1_500, 5_000) }

/** Bytes that begin, continue and break characters, more often than random bytes do. */
const telling = fc.constantFrom(0, 0x41, 0x7f, 0x80, 0x8f, 0x90, 0x9f, 0xa0, 0xbf, 0xc0, 0xc1, 0xc2, 0xdf, 0xe0, 0xed)
const leading = fc.constantFrom(0xee, 0xef, 0xf0, 0xf3, 0xf4, 0xf5, 0xf8, 0xff)
const bytes = fc.array(fc.oneof(telling, leading, fc.nat(255)), { maxLength: 7 }).map((key) => Uint8Array.from(key))
const text = fc
  .array(
    fc.constantFrom('\0', 'a', '\x7f', '\x80', 'é', '߿', 'ࠀ', '퟿', '\ue000', '\uffff', '𐀀', '\u{10fffe}', '\u{10ffff}'),
    { maxLength: 4 },
  )
  .map((key) => Uint8Array.from(Buffer.from(key.join(''))))
const levelKey = fc.oneof(
  bytes,
  text,
  fc.tuple(text, bytes).map((parts) => Uint8Array.from(Buffer.concat(parts))),
)

describe('keys of Level', () => {
  it('survive a round trip through a valid store key', async () => {
    await fc.assert(
      fc.property(levelKey, (key) => {
        const stored = toStoreKey(key)
        expect(utf8Length(stored)).toBeGreaterThan(0)
        expect(toLevelKey(stored, 'view')).toEqual(key)
      }),
      RUNS,
    )
  })

  it('keep their order', async () => {
    await fc.assert(
      fc.property(text, levelKey, levelKey, (shared, one, other) => {
        const [a, b] = [Buffer.concat([shared, one]), Buffer.concat([shared, other])]
        expect(Math.sign(compareKeys(toStoreKey(a), toStoreKey(b)))).toBe(Buffer.compare(a, b))
      }),
      RUNS,
    )
  })

  it('map text and its bytes to one store key, and keep text unchanged', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: aCharacter, minLength: 1 }), (key) => {
        const stored = toStoreKey(key)
        expect(toStoreKey(Buffer.from(key))).toBe(stored)
        expect(toLevelKey(stored, 'utf8')).toBe(key)
        if (!key.startsWith('\0') && !key.includes('\u{10ffff}')) expect(stored).toBe(key)
      }),
      RUNS,
    )
  })
})
