/** The space for a checkpoint behaves the same, whether this process has reserved it or the previous one. */

import { describe, expect, it } from 'vitest'
import { RESERVE_NAME } from '../../../src/core/ports.ts'
import { CheckpointReserve } from '../../../src/storage/checkpoint/checkpoint-reserve.ts'
import { benchOf } from '../log-fixture.ts'

/** The part of the file that precedes the extension. */
const OFFSET = 1_000
const BYTES = 20_000

describe.each([
  ['this process', 0],
  ['the previous process', BYTES],
])('the space that %s has reserved', (_, leftBytes) => {
  function reserved() {
    const { time, disk } = benchOf(new Map([[RESERVE_NAME, new Uint8Array(OFFSET + leftBytes)]]))
    const logger = { debug() {}, info() {}, warn() {}, error() {} }
    const reserve = new CheckpointReserve({ disk: disk.mount(), clock: time, logger })
    reserve.attach(OFFSET, OFFSET + leftBytes)
    if (leftBytes === 0) reserve.request(BYTES)
    time.runUntilIdle()
    return { time, disk, reserve }
  }

  it('covers a checkpoint of its size, but no larger one', () => {
    const { reserve } = reserved()
    expect(reserve.covers(BYTES)).toBe(true)
    expect(reserve.covers(2 * BYTES)).toBe(false)
  })

  it('is not written again', () => {
    const { time, disk, reserve } = reserved()
    const operations: string[] = []
    disk.onOperation((verb) => void operations.push(verb))
    reserve.request(BYTES)
    time.runUntilIdle()
    expect(operations).toEqual([])
  })

  it.each([0, BYTES / 2, 2 * BYTES])('is resized to %i bytes on request', (bytes) => {
    const { time, disk, reserve } = reserved()
    reserve.request(bytes)
    time.runUntilIdle()
    expect(disk.find(RESERVE_NAME)?.size).toBe(OFFSET + bytes)
  })

  it('is released for a write that does not fit otherwise', () => {
    const { time, disk, reserve } = reserved()
    disk.limitRoom(disk.usedBytes)
    const errors: unknown[] = []
    reserve.yieldingDisk().open('log', true, (_, file) => {
      file?.write(0, [new Uint8Array(BYTES / 2)], (error) => errors.push(error))
    })
    time.runUntilIdle()
    expect(errors).toEqual([undefined])
  })
})
