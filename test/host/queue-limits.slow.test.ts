/** The queues of a host keep no more memory than their limits allow. */

import { expect, it } from 'vitest'
import type { Disk, Link } from '../../src/core/ports.ts'
import { HOST_DEFAULTS } from '../../src/host/host-options.ts'
import { SendQueue } from '../../src/host/links/send-queue.ts'
import { survivorsOf } from '../support/garbage.ts'
import { DiskStage, put, testOptions, textOf } from './disk-stage.ts'

/** Delays each write to the disk by the current result of `delayMs`. */
function slowDown(stage: DiskStage, disk: Disk, delayMs: () => number): Disk {
  const open = disk.open.bind(disk)
  disk.open = (name, create, done) =>
    open(name, create, (error, file) => {
      const write = file?.write.bind(file)
      if (file !== undefined) file.write = (...what) => void stage.time.after(delayMs(), () => write?.(...what))
      done(error, file)
    })
  return disk
}

it("a node with a slow disk queues a limited amount of its peer's writes, and pulls the rest later", async () => {
  const stage = new DiskStage()
  let delayMs = 0
  const disk = slowDown(stage, stage.disk().mount(), () => delayMs)
  const slow = stage.host('a', disk, [], { limits: { ...HOST_DEFAULTS, logQueueBytesMax: 1_000_000 } })
  const peer = stage.host('b', undefined, ['a'])
  await stage.time.advance(3_000)
  delayMs = 2_000
  for (let n = 1; n <= 50; n++) {
    put(peer.host, `k${n}`, 'x'.repeat(50_000))
    await stage.time.advance(10)
  }
  expect(slow.host.logPendingBytes).toBeLessThan(1_100_000)
  delayMs = 0
  await stage.time.advance(15_000)
  expect(textOf(slow.host, 'k50')).toHaveLength(50_000)
})

it('the revisions of one turn count towards the backlog of the log', async () => {
  const stage = new DiskStage()
  const disk = slowDown(stage, stage.disk().mount(), () => 20)
  const limits = { ...HOST_DEFAULTS, logPendingBytesMax: 200_000 }
  const replica = { ...testOptions('a', {}).replica, historyPrefixes: ['k'] }
  const { host } = stage.host('a', disk, [], { limits, replica })
  for (let n = 1; n <= 20; n++) {
    await stage.time.advance(1_000)
    put(host, `k${n}`, 'x'.repeat(50_000))
  }
  await stage.time.advance(1_000)
  for (let n = 1; n <= 20; n++) put(host, `k${n}`, 'short')
  await stage.time.advance(1)
  expect(host.logPendingBytes).toBeGreaterThan(150_000)
  expect(host.logPendingBytes).toBeLessThan(260_000)
})

const LOG_LIMITS = ['logQueueBytesMax', 'logPendingBytesMax'] as const

it.each(LOG_LIMITS)('a joining node copies at the pace of its disk, and drops no piece at %s', async (limit) => {
  const stage = new DiskStage()
  const source = stage.host('a', undefined)
  await stage.time.advance(1_000)
  for (let n = 1; n <= 100; n++) put(source.host, `k${n}`, 'x'.repeat(30_000))
  const disk = slowDown(stage, stage.disk().mount(), () => 200)
  const joiner = stage.host('b', disk, ['a'], { limits: { ...HOST_DEFAULTS, [limit]: 2_000_000 } })
  await stage.time.advance(10_000)
  expect(textOf(joiner.host, 'k100')).toHaveLength(30_000)
  expect(joiner.host.status().counters.contentsShed).toBe(0)
})

it('a send queue frees a sent frame while others still wait', async () => {
  const link = { queuedBytes: 1, send: (): void => void link.queuedBytes++ }
  const queue = new SendQueue(link as Partial<Link> as Link, 0)
  const frames = Array.from({ length: 3 }, () => {
    const frame = new Uint8Array(100)
    queue.send(frame, false)
    return new WeakRef(frame)
  })
  link.queuedBytes = 0
  queue.drain()
  expect(await survivorsOf(frames.slice(0, 1))).toBe(0)
  expect(queue.queuedBytes).toBe(201)
})
