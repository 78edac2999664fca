/** The reader skips an expected text only if the frame has exactly that text. */

import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { FrameReader } from '../../src/wire/encoding/frame-reader.ts'
import { packFrame } from '../../src/wire/encoding/frame-writer.ts'

const aText = fc
  .tuple(fc.constantFrom(0, 30, 31, 32, 97), fc.constantFrom('', 'a', 'b'))
  .map(([length, end]) => 'a'.repeat(length) + end)

it('skips the expected text, and does not consume a different or truncated one', async () => {
  await fc.assert(
    fc.property(aText, aText, fc.boolean(), (written, expected, isCut) => {
      const field = packFrame([written]).subarray(1, isCut ? -1 : undefined)
      const reader = new FrameReader(field)
      const isSkipped = reader.skipText(expected)
      expect(isSkipped).toBe(written === expected && !isCut)
      if (isCut) return
      if (!isSkipped) expect(reader.text(128, 'text')).toBe(written)
      expect(reader.isAtEnd).toBe(true)
    }),
    { numRuns: 500 },
  )
})
