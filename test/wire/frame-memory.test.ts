/** Queues count the length of a frame, so its buffer must not be much longer. */

import { expect, it } from 'vitest'
import { packFrame } from '../../src/wire/encoding/frame-writer.ts'

it('does not double the buffer for the short fields after a long value', () => {
  const frame = packFrame(['key', new Uint8Array(900_000), 2 ** 40, 'origin'])
  expect(frame.buffer.byteLength).toBeLessThan(1.01 * frame.length)
})
