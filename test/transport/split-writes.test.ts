/** Long writes reach a socket in slices. */

import { Writable } from 'node:stream'
import { finished } from 'node:stream/promises'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { RECORD_BYTES, splitWrites } from '../../src/transport/split-writes.ts'

it('keeps all bytes in order, and makes no write longer than one part', async () => {
  const law = fc.property(fc.array(fc.nat(4 * RECORD_BYTES)), async (lengths) => {
    const writes: Buffer[] = []
    const socket = new Writable({
      decodeStrings: false,
      writev(parts, done) {
        writes.push(Buffer.concat(parts.map(({ chunk }) => Buffer.from(chunk))))
        queueMicrotask(done)
      },
    })
    splitWrites(socket, () => RECORD_BYTES)
    const texts = lengths.map((length, at) => ''.padEnd(length, `part ${at},`))
    for (const [at, text] of texts.entries()) socket.write(at % 2 === 0 ? Buffer.from(text) : text)
    await finished(socket.end())
    expect(writes.join('')).toBe(texts.join(''))
    expect(Math.max(...writes.map(({ length }) => length))).toBeLessThanOrEqual(RECORD_BYTES)
  })
  await fc.assert(law)
})
