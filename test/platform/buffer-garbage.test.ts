/** A process that fills its container collects unused buffers before V8 would. */

import { expect, it } from 'vitest'
import { type Engine, limitBufferGarbage } from '../../src/platform/buffer-garbage.ts'
import { VirtualTime } from '../suites/virtual-time.ts'

const MIB = 2 ** 20

/** The most garbage in a container of 384 MiB, if each of 60 checks finds another MiB. All sizes are in MiB. */
function peakGarbage(resident: number, heap: number): number {
  const time = new VirtualTime()
  let garbage = 0
  let peak = 0
  const engine: Engine = {
    usage: () => ({ bufferBytes: (100 + garbage) * MIB, heapBytes: heap * MIB }),
    residentBytes: () => resident * MIB,
    collect() {
      garbage = 0
    },
  }
  const end = limitBufferGarbage(time, { availableBytes: 384 * MIB, garbageBytesMax: 8 * MIB }, engine)
  for (let check = 0; check < 60; check++) {
    garbage++
    time.step()
    peak = Math.max(peak, garbage)
  }
  end()
  expect(time.armed).toBe(0)
  return peak
}

it('keeps the garbage of a crowded process within its limit', () => {
  expect(peakGarbage(300, 20)).toBe(8)
})

it('leaves a process with plenty of room to V8', () => {
  expect(peakGarbage(150, 20)).toBe(60)
})

it('collects less often beside a large heap', () => {
  expect(peakGarbage(300, 100)).toBe(25)
})
