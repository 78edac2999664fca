/**
 * A log rewrite after a disk failure: it reports no record too early, never uses a file in an unknown state again,
 * leaves no useless files, and always ends.
 */

import { describe, expect, it } from 'vitest'
import { systemError } from '../../../sim/disk/standing-fault.ts'
import { CHECKPOINT_DRAFT, SYNC_FAILED, segmentName } from '../../../src/storage/format/segment.ts'
import type { FsyncMode, LogOptions } from '../../../src/storage/log/log-options.ts'
import { depth } from '../../support/depth.ts'
import { filesOf } from '../checkpoint/model-state.ts'
import { type Bench, bench, close, crash, failing, NO_EVENTS, pass, repeatUntil, write } from '../log-fixture.ts'
import { type ModelLog, openModel } from '../model-log.ts'

const FIRST = segmentName(1)

interface Running extends ModelLog {
  /** Appends the next write. */
  put(): void
  /** Fails one operation of this kind. The returned function tells whether that has happened. */
  failOnce(verb: string, name: string, code?: string): () => boolean
}

function run(on: Bench, options: Partial<LogOptions> = {}): Running {
  const opened = openModel(on, { segmentBytesMax: 1 << 20, ...options })
  const put = (): void => opened.append(write(opened.appended.length + 1, 100))
  const failOnce = (verb: string, name: string, code = 'EIO'): (() => boolean) => {
    let hasFailed = false
    on.disk.onOperation((asked, of) => {
      if (hasFailed || asked !== verb || of !== name) return undefined
      hasFailed = true
      return systemError(code, 'bad')
    })
    return () => hasFailed
  }
  return { ...opened, put, failOnce }
}

/** A log whose first segment can no longer be synced, so a rewrite is about to begin. */
function runBroken(on: Bench, options: Partial<LogOptions> = {}): Running {
  const running = run(on, options)
  running.put()
  on.time.runUntilIdle()
  const hasFailed = running.failOnce('sync', FIRST)
  running.put()
  // Not every mode syncs by itself.
  running.log.flush(true)
  repeatUntil(on, hasFailed)
  return running
}

/** Expects that the rewritten log works to its end, and that another start can read it. */
function expectWhole({ on, log, state, put, durable, failures }: Running): void {
  on.time.runUntilIdle()
  put()
  log.flush(true)
  on.time.runUntilIdle()
  expect(failures).toEqual([])
  expect(log.pendingBytes).toBe(0)
  expect(log.counters.logsRenewed).toBe(1)
  const last = durable.at(-1)
  close(on, log)
  expect(on.disk.names()).not.toContain(SYNC_FAILED)
  const { log: next, state: again } = openModel(on)
  expect(last).toEqual(state.seen - 1000)
  expect(again.facts()).toEqual(state.facts())
  expect(filesOf(on.disk.names()).segments).toHaveLength(1)
  close(on, next)
}

/** The number of writes that a start finds after a power loss. */
function writesAfterPowerLoss(on: Bench): number {
  crash(on, 'unsynced')
  return openModel(on).state.seen - 1000
}

describe('a log rewrite', () => {
  for (const fsync of ['always', 'interval'] satisfies FsyncMode[]) {
    it(`reports no record that a power loss can lose, and none earlier than its mode allows (${fsync})`, () => {
      for (let seed = 1; seed <= depth(8, 20); seed++) {
        const on = bench(seed)
        const calls: number[] = []
        let promised = 0
        const events: LogOptions['events'] = {
          ...NO_EVENTS,
          promised: (index) => {
            promised = index
          },
          durable: (index) => {
            expect(promised).toBeGreaterThanOrEqual(index)
            calls.push(index)
          },
        }
        const running = runBroken(on, { fsync, events })
        const before = calls.length
        // As soon as the checkpoint has its name, the log grows faster than it is synced.
        on.disk.onOperation((verb) => {
          if (verb === 'rename') on.disk.slowSyncs(500)
          return undefined
        })
        repeatUntil(
          on,
          () => calls.length > before,
          (step) => step % 3 === 0 && step < 300 && running.put(),
        )
        expect(writesAfterPowerLoss(on)).toBeGreaterThanOrEqual(calls.at(-1) ?? 0)
      }
    })
  }

  it('begins again when the disk fails under its new segment', () => {
    const running = runBroken(bench())
    const { on, put, failOnce } = running
    const hasFailed = failOnce('sync', CHECKPOINT_DRAFT)
    repeatUntil(on, hasFailed)
    // This sync takes longer than the pause before the next try, and then fails.
    on.disk.slowSyncs(3_000)
    const hasFailedAgain = failOnce('sync', segmentName(2))
    put()
    repeatUntil(on, hasFailedAgain)
    const before = running.durable.length
    on.time.runUntilIdle()
    expect(running.durable.length).toBeGreaterThan(before)
    expectWhole(running)
  })

  it('begins again when its new segment fails during the renaming of the checkpoint', () => {
    const running = runBroken(bench(2))
    const { on, put, failOnce } = running
    let hasFailed = (): boolean => false
    on.disk.onOperation((verb) => {
      if (verb !== 'rename') return undefined
      hasFailed = failOnce('write', segmentName(2))
      on.time.afterTurn(put)
      return undefined
    })
    repeatUntil(on, () => hasFailed())
    on.time.runUntilIdle()
    expect(running.durable.at(-1)).toBe(running.state.seen - 1000)
    expectWhole(running)
  })

  it('leaves a readable log when its checkpoint has its name but the folder sync failed', () => {
    const runNamed = (seed: number): Running => {
      const running = runBroken(bench(seed))
      const { disk } = running.on
      let isNamed = false
      const stop = disk.onOperation((verb) => {
        isNamed ||= verb === 'rename'
        if (!isNamed || verb !== 'syncFolder') return undefined
        stop()
        return systemError('EIO', 'bad')
      })
      repeatUntil(running.on, () => disk.names().includes(segmentName(3)))
      return running
    }
    for (let seed = 1; seed <= depth(8, 20); seed++) {
      const { on, durable } = runNamed(seed)
      expect(writesAfterPowerLoss(on)).toBeGreaterThanOrEqual(durable.at(-1) ?? 0)
    }
    const running = runNamed(21)
    expectWhole(running)
    expect(filesOf(running.on.disk.names()).checkpoints).toHaveLength(1)
  })

  // The system has made the disk read-only, or a user has changed the folder's permissions.
  it.each(['EROFS', 'EACCES'])('succeeds after a moment of %s, and fails permanently if the error persists', (code) => {
    const well = run(bench())
    const hasFailed = well.failOnce('write', FIRST, code)
    well.put()
    repeatUntil(well.on, hasFailed)
    expectWhole(well)
    const running = run(bench())
    const changes = ['write', 'open', 'remove', 'rename', 'truncate']
    running.on.disk.onOperation((verb) => (changes.includes(verb) ? systemError(code, 'bad') : undefined))
    running.put()
    running.on.time.runUntilIdle()
    expect(running.failures).toMatchObject([{ code: 'ERR_DISK_FAILED' }])
  })

  it('waits as long as the system has no free file descriptors', () => {
    const running = runBroken(bench())
    const { on, log } = running
    const stop = failing(on, 'open', undefined, 'EMFILE')
    pass(on, 60_000)
    expect(running.failures).toEqual([])
    expect(log.counters.logsRenewed).toBe(0)
    stop()
    expectWhole(running)
  })
})

describe('a log that is closed during its rewrite on a full disk', () => {
  /** The checkpoint and the log after it both wait for space, and both give up. */
  function closeWithoutSpace(): { readonly ends: readonly unknown[]; readonly failures: readonly unknown[] } {
    const { on, log, put, failures } = runBroken(bench())
    // There is only space for the header of a segment.
    on.disk.onOperation((verb, name) => {
      const isHead = name !== CHECKPOINT_DRAFT && on.disk.find(name)?.size === 0
      return verb === 'write' && !isHead ? systemError('ENOSPC', 'full') : undefined
    })
    put()
    pass(on, 1_500)
    put()
    pass(on, 100)
    const ends: unknown[] = []
    log.close((error) => ends.push(error))
    on.time.runUntilIdle()
    return { ends, failures }
  }

  it('closes, though the checkpoint and the log after it both wait for space', () => {
    expect(closeWithoutSpace().ends).toHaveLength(1)
  })

  it('reports only its first failure, also to the caller of close', () => {
    const { ends, failures } = closeWithoutSpace()
    expect(failures).toHaveLength(1)
    expect(ends[0]).toBe(failures[0])
  })
})

describe('a segment whose creation failed', () => {
  it('is never used again when the log moves from one segment to the next', () => {
    const running = run(bench(), { segmentBytesMax: 2_000 })
    const { on, put, failOnce } = running
    const hasFailed = failOnce('sync', segmentName(2))
    const later: string[] = []
    on.disk.onOperation((verb, name) => {
      if (hasFailed() && name === segmentName(2)) later.push(verb)
      return undefined
    })
    repeatUntil(on, hasFailed, put)
    expectWhole(running)
    expect(later.filter((verb) => verb !== 'remove' && verb !== 'sync')).toEqual([])
  })

  it('is never used again in a log rewrite', () => {
    const running = runBroken(bench())
    const { on, failOnce } = running
    failOnce('sync', segmentName(2))
    failOnce('sync', segmentName(3))
    on.time.runUntilIdle()
    expect(filesOf(on.disk.names()).segments).toEqual([segmentName(4)])
    expectWhole(running)
  })
})

describe('new segments', () => {
  it('do not pile up while the disk is full', () => {
    // With small segments the reserve is small, too.
    const running = run(bench(), { segmentBytesMax: 1 << 16 })
    const { on, log, put, failOnce } = running
    for (let i = 0; i < 60; i++) {
      put()
      on.time.runUntilIdle()
    }
    const hasFailed = failOnce('sync', FIRST)
    put()
    repeatUntil(on, hasFailed)
    const makeRoom = on.disk.limitRoom(on.disk.usedBytes + 1_000)
    pass(on, 60_000)
    expect(log.counters.logsRenewed).toBe(0)
    expect(filesOf(on.disk.names()).segments.length).toBe(2)
    makeRoom()
    expectWhole(running)
  })
})
