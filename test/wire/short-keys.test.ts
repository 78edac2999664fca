/** The fast path for short keys, hidden ones included, gives the same bytes as the encoders that it bypasses. */

import * as fc from 'fast-check'
import { pack } from 'msgpackr'
import { expect, it } from 'vitest'
import { HIDDEN } from '../../src/core/model/hidden-key.ts'
import { putText } from '../../src/storage/format/field.ts'
import { FrameReader } from '../../src/wire/encoding/frame-reader.ts'
import { packFrame } from '../../src/wire/encoding/frame-writer.ts'

const affix = fc.constantFrom('', '', HIDDEN, '\u{10fffe}', 'é')
const keys = fc
  .tuple(affix, fc.string({ unit: 'binary-ascii', maxLength: 70, size: 'max' }), affix)
  .map((parts) => parts.join(''))

async function forEachKey(check: (key: string) => void): Promise<void> {
  await fc.assert(fc.property(keys, check), { numRuns: 500 })
}

it('a frame contains the key as MessagePack', async () => {
  await forEachKey(
    (key) => void expect(Buffer.from(packFrame([key])).toString('hex')).toBe(pack([key]).toString('hex')),
  )
})

it('a key is read from a frame unchanged', async () => {
  await forEachKey((key) => void expect(new FrameReader(pack(key)).text(100, 'key')).toBe(key))
})

it('a log record contains the length of the key and its UTF-8', async () => {
  const bytes = Buffer.alloc(300)
  await forEachKey((key) => {
    const written = bytes.toString('utf8', 0, putText(bytes, 0, key))
    expect(written).toBe(String.fromCharCode(Buffer.byteLength(key)) + key)
  })
})
