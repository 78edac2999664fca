/** A link reuses the memory of long frames, but never that of a frame which the socket has yet to write. */

import { setImmediate } from 'node:timers/promises'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { collectGarbageNow } from '../../src/platform/garbage-collector.ts'
import { SendBuffers } from '../../src/transport/send-buffers.ts'
import { sendBorrowed } from '../../src/wire/encoding/borrowed-frames.ts'
import { dialled, until, witnessed } from './sockets.ts'

const MIB = 2 ** 20

describe('the buffers of long frames', () => {
  it('are reused for a frame of similar length once they are released', () => {
    const buffers = new SendBuffers()
    const first = buffers.copy(new Uint8Array(100_000))
    expect(buffers.copy(new Uint8Array(100_000)).buffer).not.toBe(first.buffer)
    buffers.release(first)
    expect(buffers.copy(new Uint8Array(100_500)).buffer).toBe(first.buffer)
  })

  it('are freed by a full garbage collection while they are idle', async () => {
    const buffers = new SendBuffers()
    buffers.release(buffers.copy(new Uint8Array(MIB)))
    expect(buffers.idleBytes).toBe(MIB)
    await setImmediate()
    collectGarbageNow()
    expect(buffers.idleBytes).toBe(0)
  })

  it('exceed their frame by at most an eighth, and idle ones take at most 4 MiB', async () => {
    const lengths = fc.array(fc.oneof(fc.integer({ min: 1, max: 50_000 }), fc.integer({ min: 1, max: 5 * MIB })))
    const property = fc.property(lengths, (frames) => {
      const buffers = new SendBuffers()
      for (const length of frames) {
        const copy = buffers.copy(new Uint8Array(length))
        expect(copy.buffer.byteLength).toBeLessThanOrEqual(1.125 * length)
        buffers.release(copy)
        expect(buffers.idleBytes).toBeLessThanOrEqual(4 * MIB)
      }
    })
    await fc.assert(property, { numRuns: 10 })
  })
})

it.each(['dialled', 'accepted'])('delivers borrowed frames whole and in order over a link that was %s', async (end) => {
  const { port, saw, links } = await witnessed()
  const { link, near } = await dialled(port)
  await until(() => saw[0]?.isOpen === true)
  const sender = end === 'dialled' ? link : links[0]!
  const receiver = end === 'dialled' ? saw[0]! : near
  const lengths = [10, 5_000, 60_000, 300, 20_000, 60_000, 60_000]
  const scratch = new Uint8Array(60_000)
  const sent: string[] = []
  // Each burst exceeds the buffers of the kernel, and the second one reuses the memory of the first.
  for (let burst = 0; burst < 2; burst++) {
    for (let i = 0; i < 280; i++) {
      const frame = scratch.subarray(0, lengths[i % lengths.length]).fill(sent.length % 251)
      sent.push(`${frame.length} times ${frame[0]}`)
      sendBorrowed(sender, frame)
    }
    await until(() => receiver.frames.length === sent.length)
  }
  const describeFrame = (frame: Uint8Array): string =>
    Buffer.alloc(frame.length, frame[0]).equals(frame) ? `${frame.length} times ${frame[0]}` : 'mixed bytes'
  expect(receiver.frames.map(describeFrame)).toEqual(sent)
})

it('leaves a long frame unchanged when it masks it, since other links share it', async () => {
  const { port, saw } = await witnessed()
  const { link } = await dialled(port)
  const frame = new Uint8Array(50_000).fill(7)
  link.send(frame)
  await until(() => saw[0]?.frames.length === 1)
  expect(frame.every((byte) => byte === 7)).toBe(true)
})
