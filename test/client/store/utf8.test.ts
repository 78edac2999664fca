/** The quick conversions of texts give the same results as those of the platform. */

import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { decodeText, encodeIntoPool, encodeText } from '../../../src/client/codecs/utf8.ts'
import { depth } from '../../support/depth.ts'

const aPart = fc.oneof(fc.string({ maxLength: 3 }), fc.string({ unit: 'binary', maxLength: 3 }), fc.constant('€'))
const aText = fc.tuple(aPart, fc.constantFrom(1, 21, 64, 65, 700, 2_048)).map(([part, count]) => part.repeat(count))

it.each([encodeText, encodeIntoPool])('%o returns UTF-8 that later calls leave unchanged', async (encode) => {
  await fc.assert(
    fc.property(fc.array(aText), (texts) => {
      const encoded = texts.map((text) => encode(text))
      expect(encoded.map((bytes) => Buffer.from(bytes).toString())).toEqual(texts)
      expect(encoded.map(decodeText)).toEqual(texts)
    }),
    { numRuns: depth(10, 100) },
  )
})
