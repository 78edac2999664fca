/**
 * The files of a host stay within the documented space: twice its data and one segment on a small disk, and otherwise
 * three times its memory limit.
 */

import { expect, it } from 'vitest'
import { REPLICA_DEFAULTS } from '../../src/core/replica-options.ts'
import { HOST_DEFAULTS } from '../../src/host/host-options.ts'
import { DiskStage, put } from './disk-stage.ts'

const SEGMENT_BYTES = 100_000
const VALUE = 'x'.repeat(1_000)

it('a checkpoint that becomes due while a pull is merged stays within the documented space', async () => {
  const stage = new DiskStage()
  const disk = stage.disk()
  // Just above the bound that the test checks.
  disk.limitRoom(9.2 * SEGMENT_BYTES)
  const replica = { ...REPLICA_DEFAULTS, sliceEntriesMax: 1, pieceBytesMax: 4_000 }
  const options = { segmentBytesMax: SEGMENT_BYTES, replica }
  const peer = stage.host('a', undefined, [], options).host
  const stopped = stage.host('b', disk.mount(), ['a'], options).host
  await stage.time.advance(3_000)
  stopped.close(() => {})
  await stage.time.advance(3_000)
  for (let n = 0; n < 400; n++) put(peer, `k${n}`, VALUE)

  const { host } = stage.host('b', disk.mount(), ['a'], options)
  let peakBytes = 0
  disk.onOperation(() => {
    peakBytes = Math.max(peakBytes, disk.usedBytes)
    return undefined
  })
  while (!host.reads.isApplying) await stage.time.advance(1)
  let mergingMs = 0
  while (!host.isWritingCheckpoint) {
    if (host.reads.isApplying) mergingMs++
    put(peer, 'overwritten', VALUE)
    await stage.time.advance(1)
  }
  // The background work alone merges one entry per ms.
  expect(mergingMs).toBeLessThan(200)
  await stage.time.advance(3_000)

  expect(host.checkpointsWritten).toBe(1)
  expect(peakBytes).toBeLessThan(2 * host.replica.checkpointBytes + SEGMENT_BYTES)
})

it.each([0.3, 0.5, 0.6, 0.95])(
  'a node that is %f full and returns after every key has changed needs at most 2.8 times its memory limit',
  async (share) => {
    const stage = new DiskStage()
    const disk = stage.disk()
    const memoryBytesMax = 2_000_000
    const replica = { ...REPLICA_DEFAULTS, memoryBytesMax, pieceBytesMax: 4_000 }
    // The queue of the log has the same share of the limit as in a container of 384 MiB.
    const limits = { ...HOST_DEFAULTS, logQueueBytesMax: (16 / 179) * memoryBytesMax }
    const options = { segmentBytesMax: SEGMENT_BYTES, limits, replica }
    const peer = stage.host('a', undefined, [], options).host
    const keys = Array.from({ length: (share * memoryBytesMax) / 1_100 }, (_, n) => `k${n}`)
    let peakBytes = 0
    disk.onOperation(() => {
      peakBytes = Math.max(peakBytes, disk.usedBytes)
      return undefined
    })
    await stage.time.advance(1_000)
    for (const letter of 'abcd') {
      for (const key of keys) put(peer, key, letter.repeat(VALUE.length))
      const { host } = stage.host('b', disk.mount(), ['a'], options)
      await stage.time.advance(10_000)
      expect(keys.filter((key) => host.reads.get(key)?.value?.[0] !== letter.charCodeAt(0))).toEqual([])
      // Every second catch-up begins with a checkpoint that is almost due.
      for (const key of 'ac'.includes(letter) ? keys : []) {
        if (disk.usedBytes > 1.55 * host.replica.checkpointBytes) break
        put(peer, key, VALUE)
        await stage.time.advance(4)
      }
      host.close(() => {})
      await stage.time.advance(3_000)
    }
    expect(peakBytes).toBeLessThan(2.8 * memoryBytesMax + SEGMENT_BYTES)
  },
)

it.each([0.65, 0.75, 0.85])(
  'a full node whose checkpoint becomes due near the end of a pull of %f of its keys needs at most 2.6 times its limit',
  async (changedShare) => {
    const stage = new DiskStage()
    const disk = stage.disk()
    const memoryBytesMax = 2_000_000
    const replica = { ...REPLICA_DEFAULTS, memoryBytesMax, pieceBytesMax: 4_000, sliceEntriesMax: 4 }
    const limits = { ...HOST_DEFAULTS, logQueueBytesMax: (16 / 179) * memoryBytesMax }
    const options = { segmentBytesMax: SEGMENT_BYTES, limits, replica }
    const peer = stage.host('a', undefined, [], options).host
    const keys = Array.from({ length: (0.95 * memoryBytesMax) / 1_100 }, (_, n) => `k${n}`)
    let peakBytes = 0
    disk.onOperation(() => {
      peakBytes = Math.max(peakBytes, disk.usedBytes)
      return undefined
    })
    await stage.time.advance(1_000)
    for (const share of [1, changedShare]) {
      for (const key of keys.slice(0, share * keys.length)) put(peer, key, VALUE)
      const { host } = stage.host('b', disk.mount(), ['a'], options)
      await stage.time.advance(10_000)
      host.close(() => {})
      await stage.time.advance(3_000)
    }
    expect(peakBytes).toBeLessThan(2.6 * memoryBytesMax)
  },
)
