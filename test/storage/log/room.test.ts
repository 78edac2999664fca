/** The log extends its last segment in advance. The room behind the records is no damage, and counts nowhere. */

import { expect, it } from 'vitest'
import { systemError } from '../../../sim/disk/standing-fault.ts'
import { segmentName } from '../../../src/storage/format/segment.ts'
import { type FileScan, type ReadDisk, scanFiles } from '../../../src/storage/reader/file-scan.ts'
import {
  appendAll,
  bench,
  benchOf,
  bytesOf,
  close,
  flipped,
  imageOf,
  openWell,
  surveyOf,
  writes,
} from '../log-fixture.ts'

const FIRST = segmentName(1)

function withRoom(bytes: Uint8Array, roomBytes: number): Uint8Array {
  return Buffer.concat([bytes, new Uint8Array(roomBytes)])
}

it('is not part of the size or of the damage that a survey reports, except in an earlier segment', () => {
  const bytes = bytesOf(imageOf(writes(1, 5), true), FIRST)
  const found = (first: Uint8Array) => surveyOf(benchOf(new Map([[FIRST, withRoom(first, 9_000)]])))
  expect(found(bytes)).toMatchObject({ bytes: bytes.length, damageCount: 0 })
  expect(found(flipped(bytes, bytes.length >> 1))?.damageCount).toBe(1)
  const two = imageOf(writes(1, 9), true, 500)
  const earlier = new Map([...two, [FIRST, withRoom(bytesOf(two, FIRST), 50)]])
  expect(surveyOf(benchOf(earlier))?.damage[0]).toMatchObject({ file: FIRST, bytes: 50 })
})

it('may fill with records while a tool reads the file', async () => {
  const all = writes(1, 2_000)
  const later = bytesOf(imageOf(all, true, 1 << 24), FIRST)
  const before = withRoom(later.subarray(0, 9_000), later.length - 9_000)
  let reads = 0
  const disk: ReadDisk = {
    open: (_name, _create, done) =>
      done(undefined, {
        sizeAtOpen: later.length,
        read: (at, into, read) => {
          const bytes = (reads++ < 2 ? before : later).subarray(at, at + into.length)
          into.set(bytes)
          queueMicrotask(() => read(undefined, into.subarray(0, bytes.length)))
        },
        close: (closed) => closed(undefined),
      }),
  }
  const scan = await new Promise<FileScan | undefined>((resolve) => {
    scanFiles(disk, [{ name: FIRST }], { depth: 'records' }, (_, scans) => resolve(scans[0]))
  })
  expect(scan).toMatchObject({ records: all.length, invalidRangeCount: 0, bytes: later.length })
})

it('is not made where the file system refuses it', () => {
  const on = bench()
  const { log, failures, durable } = openWell(on, { segmentBytesMax: 1_000 })
  on.disk.onOperation((verb) => (verb === 'truncate' ? systemError('EINVAL', 'no') : undefined))
  appendAll(on, log, writes(1, 30))
  expect(durable.at(-1)).toBe(30)
  expect(failures).toEqual([])
  expect(log.counters.logsRenewed).toBe(0)
  close(on, log)
})
