/** The fast paths for shards and hidden keys give the same results as the built-in functions. */

import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { readNaturals, writeNaturals } from '../../../src/core/model/json-text.ts'
import { isKeyAt, readKey } from '../../../src/core/store/table/key-bytes.ts'

const natural = fc.oneof(
  fc.maxSafeNat(),
  fc.nat(),
  fc.tuple(fc.nat(9_007_199), fc.constantFrom(-1, 0, 1)).map(([high, low]) => Math.abs(high * 1e9 + low)),
)

it('writes and reads arrays of natural numbers as JSON does', async () => {
  await fc.assert(
    fc.property(fc.array(natural, { minLength: 1, maxLength: 3 }), (numbers) => {
      expect(Buffer.from(writeNaturals(numbers)).toString()).toBe(JSON.stringify(numbers))
      expect(readNaturals(writeNaturals(numbers))).toEqual(numbers)
    }),
    { numRuns: 1_000 },
  )
})

it.each(['', '[', '[]', '[1,]', '[1,-2]', '[1.5]', '[1e3]', '[1,[2]]', '[1]2]', '{}', '[9007199254740993]'])(
  'leaves %j to JSON.parse',
  (text) => expect(readNaturals(Buffer.from(text))).toBeUndefined(),
)

it('reads and compares keys that begin with the last code point', async () => {
  const unit = fc.constantFrom('\u{10ffff}', '\u{10fffe}', 'a', 'b', '\0', 'é', 'x'.repeat(29))
  const key = fc.array(unit, { maxLength: 5 }).map((units) => units.join(''))
  await fc.assert(
    fc.property(key, key, (one, other) => {
      const bytes = Buffer.from(`-${one}\u{10ffff}`)
      const length = Buffer.byteLength(one)
      expect(readKey(bytes, 1, length)).toBe(one)
      expect(isKeyAt(bytes, 1, length, one)).toBe(true)
      expect(isKeyAt(bytes, 1, length, other)).toEqual(one === other)
    }),
    { numRuns: 1_000 },
  )
})
