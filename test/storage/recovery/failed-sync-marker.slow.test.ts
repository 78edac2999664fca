/**
 * After a failed sync, written data is readable but not durable, and the next sync reports success. Every later start
 * makes the log durable before the node tells its peers what it has read.
 */

import { describe, expect, it } from 'vitest'
import { systemError } from '../../../sim/disk/standing-fault.ts'
import { seededRng } from '../../../sim/seeded-rng.ts'
import type { Rng } from '../../../src/core/model/rng.ts'
import { RESERVE_NAME } from '../../../src/core/ports.ts'
import { CHECKPOINT_DRAFT, SYNC_FAILED } from '../../../src/storage/format/segment.ts'
import { depth } from '../../support/depth.ts'
import { story } from '../checkpoint/model-state.ts'
import { type Bench, beginOpen, bench, close, crash, open, openWell, write, writes } from '../log-fixture.ts'
import { Lives } from '../model-log.ts'

const SHAPE = { keys: 6, valueBytesMax: 30 }

/** Fails the sync at which `left` reaches 0. `isUntold`: the log has not created its marker for that failure yet. */
function failSyncs({ disk }: Bench, left: number): { left: number; isUntold: boolean } {
  const syncs = { left, isUntold: false }
  disk.onOperation((verb, name) => {
    if (verb === 'open' && name === SYNC_FAILED) syncs.isUntold = false
    if (verb !== 'sync' || --syncs.left !== 0) return undefined
    syncs.isUntold = name.endsWith('.log')
    return systemError('EIO', 'bad')
  })
  return syncs
}

/**
 * Several lives of one log, each with a sync that may fail at any time and a crash at any time. Returns the number of
 * starts that found a marker.
 */
function liveInDoubt(seed: number): number {
  const on = bench(seed)
  const rng: Rng = seededRng(seed + 1_000_000)
  const lives = new Lives(on, story(seed, SHAPE), { segmentBytesMax: 900 })
  const syncs = failSyncs(on, 0)
  let doubts = 0
  for (let life = 0; life < 8; life++) {
    if (on.disk.names().includes(SYNC_FAILED)) doubts++
    syncs.left = 1 + Math.floor(rng() * 8)
    const opened = lives.live(Math.floor(rng() * 120), 3)
    // The log creates its marker before it reports anything, so let it do so before the crash.
    while (syncs.isUntold && on.time.step());
    if (opened.error !== undefined) expect(opened.error.code).toBe('ERR_DISK_FAILED')
    crash(on, rng() < 0.6 ? 'none' : 'unsynced')
  }
  return doubts
}

describe('a log after a failed sync', () => {
  it('is copied by the next start when the start before could not sync it', () => {
    for (let seed = 1; seed <= depth(4, 12); seed++) {
      const on = bench(seed)
      const { log } = openWell(on, { fsync: 'never' })
      for (let n = 1; n <= 5; n++) log.append(n, write(n, 500))
      log.flush()
      on.time.runUntilIdle()
      crash(on, 'none')
      failSyncs(on, 1)
      expect(open(on).error).toMatchObject({ code: 'ERR_DISK_FAILED' })
      crash(on, 'none')
      // A start that was killed while it copied the segment.
      beginOpen(on)
      while (!on.disk.names().includes(CHECKPOINT_DRAFT) && on.time.step());
      expect(on.disk.names()).toContain(CHECKPOINT_DRAFT)
      crash(on, 'none')
      const next = openWell(on)
      expect(next.warnings).toEqual([])
      next.log.append(1, write(6))
      next.log.flush()
      on.time.runUntilIdle()
      expect(next.durable).toEqual([1])
      crash(on, 'unsynced')
      expect(openWell(on).records).toStrictEqual(writes(1, 6).map((_, i) => write(i + 1, i < 5 ? 500 : 8)))
      expect(on.disk.names()).not.toContain(SYNC_FAILED)
    }
  })

  it('is copied on a full disk into the space of useless files, or waits for more space and takes none meanwhile', () => {
    const on = bench()
    const { log } = openWell(on, { segmentBytesMax: 1_000_000 })
    log.append(1, write(1, 50_000))
    close(on, log)
    const image = on.disk.image()
    image.set(SYNC_FAILED, new Uint8Array())
    on.disk.restore(image)
    expect(image.get(RESERVE_NAME)?.length).toBeGreaterThan(60_000)
    const makeRoom = on.disk.limitRoom(on.disk.usedBytes + 100)
    const opened = openWell(on, { segmentBytesMax: 1_000_000 })
    expect(opened.records).toHaveLength(1)
    close(on, opened.log)
    makeRoom()

    image.delete(RESERVE_NAME)
    on.disk.restore(image)
    const makeMore = on.disk.limitRoom(on.disk.usedBytes + 30_000)
    for (let start = 1; start <= 2; start++) {
      expect(open(on).error).toMatchObject({ code: 'ERR_DISK_FULL', retryable: true })
      expect(on.disk.names()).not.toContain(CHECKPOINT_DRAFT)
      crash(on, 'none')
    }
    makeMore()
    expect(openWell(on).records).toHaveLength(1)
  })

  it('begins again when its very first write fails, whatever a power loss leaves of that write', () => {
    for (let seed = 1; seed <= depth(30, 200); seed++) {
      const on = bench(seed)
      const stop = on.disk.onOperation((verb) => (verb === 'write' ? systemError('EIO', 'bad', 1) : undefined))
      expect(open(on).error).toMatchObject({ code: 'ERR_DISK_FAILED' })
      stop()
      crash(on, 'unsynced')
      expect(openWell(on).records).toEqual([])
    }
  })

  it('keeps the records that were reported durable, whenever syncs fail and processes end', () => {
    const seeds = depth(15, 300)
    let doubts = 0
    for (let seed = 1; seed <= seeds; seed++) doubts += liveInDoubt(seed)
    expect(doubts).toBeGreaterThan(seeds)
  })
})
