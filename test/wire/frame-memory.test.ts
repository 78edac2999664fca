/** Queues count the length of a frame, so its buffer must not be much longer. */

import { expect, it } from 'vitest'
import { FrameWriter, packFrame } from '../../src/wire/encoding/frame-writer.ts'

it('does not double the buffer for the short fields after a long value', () => {
  const frame = packFrame(['key', new Uint8Array(900_000), 2 ** 40, 'origin'])
  expect(frame.buffer.byteLength).toBeLessThan(1.01 * frame.length)
})

it.each([100, 4_000, 64_000])('holds no spare bytes behind a full page of %i-byte values', (valueBytes) => {
  const values = Array.from({ length: Math.ceil((256 * 1024) / valueBytes) }, () => new Uint8Array(valueBytes))
  const frame = packFrame(values, new FrameWriter())
  expect(frame.buffer.byteLength).toBe(frame.length)
})

it('does not hand a large buffer to the short frame after a discarded one', () => {
  const writer = new FrameWriter()
  writer.write(new Uint8Array(9_000_000))
  expect(packFrame(['short'], writer).buffer.byteLength).toBeLessThanOrEqual(1024)
})

it('holds no spare bytes behind a frame that just outgrows the reused buffer', () => {
  const writer = new FrameWriter()
  packFrame([new Uint8Array(760 * 1024)], writer)
  const frame = packFrame([new Uint8Array(770 * 1024)], writer)
  expect(frame.buffer.byteLength).toBeLessThan(1.01 * frame.length)
})
