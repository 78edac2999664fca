/** Checkpoints cost about as much as the writes that cause them, unless the disk has no space for that. */

import { describe, expect, it } from 'vitest'
import { systemError } from '../../../sim/disk/standing-fault.ts'
import { liveEntry } from '../../../src/core/model/entry.ts'
import { type Disk, RESERVE_NAME } from '../../../src/core/ports.ts'
import { CHECKPOINT_DRAFT } from '../../../src/storage/format/segment.ts'
import { bench, close, recordOf, SELF } from '../log-fixture.ts'
import { type ModelLog, openModel } from '../model-log.ts'

const KEYS = 200
const VALUE_BYTES = 1_000
/** The size of a checkpoint, with keys and frames. */
const LIVE_BYTES = KEYS * (VALUE_BYTES + 45)
const SEGMENT_BYTES = 16_000
const ROUNDS = 3

function open(segmentBytesMax = SEGMENT_BYTES): ModelLog {
  return openModel(bench(), { segmentBytesMax })
}

function openWithUsage(usage: Disk['usage']): ModelLog {
  const on = bench()
  const disk = Object.assign(on.disk.mount(), { usage })
  on.disk.mount = () => disk
  return openModel(on, { segmentBytesMax: SEGMENT_BYTES })
}

function usedBytesOf(logs: readonly ModelLog[]): number {
  return logs.reduce((sum, { on }) => sum + on.disk.usedBytes, 0)
}

/** Fills the logs side by side, and overwrites them as fast as they allow. Returns their peak size together. */
function overwrite(logs: readonly ModelLog[], rounds = ROUNDS): number {
  let peakBytes = 0
  for (let n = 0; n < (1 + rounds) * KEYS; n++) {
    for (const { on, log, rooms, append } of logs) {
      append(recordOf(liveEntry(`key-${n % KEYS}`, 1001 + n, SELF, new Uint8Array(VALUE_BYTES))))
      while (log.pendingBytes > 0) {
        if (rooms.length > 0) expect.fail('the disk is full')
        on.time.step()
        peakBytes = Math.max(peakBytes, usedBytesOf(logs))
      }
    }
  }
  return peakBytes
}

function writeAmplification(model: ModelLog): number {
  overwrite([model])
  model.on.time.runUntilIdle()
  return 1 + model.log.counters.checkpointsWritten / ROUNDS
}

describe('an overwritten byte costs at most 3.5 bytes', () => {
  it.each([0.5, 1, 2, 5, 50])('in a store of %f segments without a memory limit', (segments) => {
    expect(writeAmplification(open(Math.round(LIVE_BYTES / segments)))).toBeLessThanOrEqual(3.5)
  })

  it('in a full store on a disk of the documented size', () => {
    const model = open()
    model.state.memoryLimitBytes = () => LIVE_BYTES
    model.on.disk.limitRoom(3 * LIVE_BYTES + SEGMENT_BYTES)
    expect(writeAmplification(model)).toBeLessThanOrEqual(3.5)
  })

  it('on a large disk that mostly holds other files', () => {
    const model = openWithUsage((done) => done(undefined, { usedBytes: 90 * LIVE_BYTES, freeBytes: 10 * LIVE_BYTES }))
    expect(writeAmplification(model)).toBeLessThanOrEqual(3.5)
  })
})

describe.each([2.2, 2.4, 2.6, 2.8, 3.3])('a disk of %f times the data', (factor) => {
  it('fits every checkpoint', () => {
    const model = open()
    model.on.disk.limitRoom(Math.round(factor * LIVE_BYTES))
    overwrite([model])
    expect(model.warnings).toEqual([])
  })

  it('fits the simultaneous checkpoints of five replicas', () => {
    const diskBytes = 5 * factor * LIVE_BYTES
    const logs: ModelLog[] = []
    const usage: Disk['usage'] = (done) => {
      const usedBytes = usedBytesOf(logs)
      done(undefined, { usedBytes, freeBytes: diskBytes - usedBytes })
    }
    while (logs.length < 5) logs.push(openWithUsage(usage))
    expect(overwrite(logs, 1)).toBeLessThan(diskBytes)
  })
})

describe('overwrites continue', () => {
  it.each([5, 50])('if a neighbour leaves 2.3 times the data of a disk of %d times that', (factor) => {
    const model = open()
    model.on.disk.limitRoom(factor * LIVE_BYTES)
    overwrite([model], 0.4)
    model.on.time.runUntilIdle()
    model.on.disk.limitRoom(Math.max(model.on.disk.usedBytes, Math.round(2.3 * LIVE_BYTES)))
    overwrite([model], 0.5)
    expect(model.warnings).toEqual([])
  })

  it.each([2.2, 2.5, 3.4])('under a hidden quota of %f times the data', (factor) => {
    const model = openWithUsage((done) => done(undefined, { usedBytes: 0, freeBytes: 100 * LIVE_BYTES }))
    model.on.disk.limitRoom(Math.round(factor * LIVE_BYTES))
    overwrite([model], 1.5)
    expect(model.warnings).toEqual([])
  })
})

it('the space for checkpoints is reserved only once', () => {
  const model = open()
  overwrite([model], 0.5)
  const written = new Set<string>()
  model.on.disk.onOperation((verb, name) => void (verb === 'write' && written.add(name)))
  overwrite([model], 0)
  expect(written).toContain(CHECKPOINT_DRAFT)
  expect(written).not.toContain(RESERVE_NAME)
})

it.each([false, true])('the space for checkpoints is reserved unless it is memory: %s', (isMemory) => {
  const model = openWithUsage((done) => done(undefined, { usedBytes: 0, freeBytes: 100 * LIVE_BYTES, isMemory }))
  overwrite([model], 0)
  model.on.time.runUntilIdle()
  const written = new Set<string>()
  model.on.disk.onOperation((verb, name) => void (verb === 'write' && written.add(name)))
  overwrite([model], 0)
  expect(written.has(RESERVE_NAME)).toBe(!isMemory)
})

it('a store that only grows reserves no space for a checkpoint', () => {
  expect(overwrite([open()], 0)).toBeLessThan(1.2 * LIVE_BYTES)
})

it('a full store leaves some of the documented space for a catch-up, even if the disk reports more', () => {
  const model = open()
  model.state.memoryLimitBytes = () => LIVE_BYTES
  expect(overwrite([model])).toBeLessThan(2.6 * LIVE_BYTES)
})

it('a log that cannot measure its disk assumes a small one, and warns once', () => {
  const model = openWithUsage((done) => done(systemError('ENOSYS', 'not supported'), undefined))
  expect(overwrite([model], 1)).toBeLessThan(2.2 * LIVE_BYTES)
  expect(model.warnings).toHaveLength(1)
})

it('a restart does not make a postponed checkpoint due', () => {
  const model = open()
  overwrite([model], 0.5)
  close(model.on, model.log)
  const { log, appendEach } = openModel(model.on, { segmentBytesMax: SEGMENT_BYTES })
  appendEach({ kind: 'floor', floor: 1 })
  expect(log.counters.checkpointsWritten).toBe(0)
})
