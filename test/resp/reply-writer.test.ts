/** A writer that spreads its replies over several buffers returns the same bytes as one with a single buffer would. */

import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { BUFFER_BYTES, ReplyWriter } from '../../src/resp/reply-writer.ts'

const length = fc.constantFrom(0, 10, 2_000, BUFFER_BYTES / 2, BUFFER_BYTES - 12, BUFFER_BYTES, 3 * BUFFER_BYTES)
const step = fc.record({
  kind: fc.constantFrom('bulk', 'append', 'undone', 'take'),
  lengths: fc.array(length, { maxLength: 4 }),
})

it('returns the bytes that were written and not cut', async () => {
  const law = fc.property(fc.array(step), (steps) => {
    const writer = new ReplyWriter()
    const taken: Buffer[] = []
    let expected = ''
    for (const [index, { kind, lengths }] of steps.entries()) {
      const start = writer.length
      const target = kind === 'append' ? new ReplyWriter() : writer
      const values = lengths.map((bytes) => String(index % 10).repeat(bytes))
      for (const value of values) target.text(value)
      if (kind === 'undone') writer.truncate(start)
      else expected += values.map((value) => `$${value.length}\r\n${value}\r\n`).join('')
      if (kind === 'append') writer.append(target)
      if (kind === 'take') taken.push(...writer.take())
    }
    // A failed comparison of such long texts would take minutes to print.
    expect(Buffer.concat([...taken, ...writer.take()]).equals(Buffer.from(expected))).toBe(true)
  })
  await fc.assert(law)
})
