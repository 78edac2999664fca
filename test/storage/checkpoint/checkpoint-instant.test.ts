/** How the log takes the state of one instant: between merges, without waiting for a sync, and again if overtaken. */

import { describe, expect, it, vi } from 'vitest'
import { systemError } from '../../../sim/disk/standing-fault.ts'
import { CHECKPOINT_DRAFT, segmentName } from '../../../src/storage/format/segment.ts'
import { bench, close, openImage, pass, repeatUntil, write } from '../log-fixture.ts'
import { type ModelLog, openModel } from '../model-log.ts'
import { logFiles, story, take } from './model-state.ts'

/** A log whose next flush makes a checkpoint due. */
function dueLog(fsync: 'always' | 'never' = 'always'): ModelLog {
  const running = openModel(bench(), { segmentBytesMax: 1_500, fsync })
  running.state.defersCheckpoints = true
  running.appendEach(...take(story(5, { keys: 20, valueBytesMax: 200 }), 150))
  running.state.defersCheckpoints = false
  return running
}

function flush({ log, on }: ModelLog): void {
  log.flush()
  pass(on, 1_000)
}

describe('a checkpoint that is due during a merge', () => {
  /** Each slice takes a turn. */
  function merging(slices: number) {
    const running = dueLog()
    const merge = { slicesLeft: slices }
    running.state.isMerging = () => merge.slicesLeft > 0
    running.state.mergeSlice = () => void merge.slicesLeft--
    return { running, merge }
  }

  it('begins at the end of the merge', () => {
    const { running, merge } = merging(5)
    const snapshot = vi.spyOn(running.state, 'snapshot')
    running.log.flush()
    repeatUntil(running.on, () => snapshot.mock.calls.length > 0)
    expect(merge.slicesLeft).toBe(0)
  })

  it('holds the log back until then', () => {
    const { running } = merging(1)
    const { on, log, state } = running
    // Time does not pass between turns, so these turns are spaced out.
    on.time.afterTurn = (call) => void on.time.after(5, call)
    state.mergeSlice = () => {}
    log.flush()
    for (let n = 1_000; n < 1_020; n++) {
      running.append(write(n, 10))
      pass(on, 20)
    }
    expect(log.pendingBytes).toBeGreaterThan(0)
  })

  it('is not postponed by merges that follow each other while the log is busy', () => {
    const { running, merge } = merging(1)
    const { on, log, state } = running
    on.disk.slowSyncs(20)
    const snapshot = vi.spyOn(state, 'snapshot')
    const beginMerge = (): void => {
      merge.slicesLeft = 1
    }
    // Each merge ends during a disk operation, and the next one begins before that operation completes.
    on.disk.onOperation(() => void on.time.after(0, beginMerge))
    for (let n = 1_000; n < 1_100; n++) {
      running.append(write(n))
      log.flush()
      pass(on, 10)
    }
    expect(snapshot).toHaveBeenCalled()
  })

  it('lets the log continue if it is no longer due after the merge', () => {
    const { running } = merging(1)
    const { on, log, state } = running
    const { mergeSlice } = state
    on.time.afterTurn = (call) => void on.time.after(5, call)
    state.mergeSlice = () => {}
    for (let n = 1_000; n < 1_020; n++) {
      running.append(write(n, 10))
      pass(on, 20)
    }
    state.defersCheckpoints = true
    state.mergeSlice = mergeSlice
    flush(running)
    expect(log.pendingBytes).toBe(0)
  })
})

describe('a log rewrite during a merge', () => {
  function rewriting(slices: number) {
    const running = openModel(bench())
    const { on, state } = running
    const unmerged = Array.from({ length: slices }, (_, n) => write(n + 2))
    state.isMerging = () => unmerged.length > 0
    state.mergeSlice = () => {
      for (const record of unmerged.splice(0, 1)) state.apply(record)
    }
    on.disk.onOperation((verb, name) =>
      verb === 'sync' && name === segmentName(1) ? systemError('EIO', 'bad') : undefined,
    )
    running.append(write(1))
    return { ...running, unmerged }
  }

  it('merges one slice per turn', () => {
    const { on, unmerged } = rewriting(5)
    repeatUntil(on, () => unmerged.length < 5)
    expect(unmerged).toHaveLength(4)
  })

  it('contains the whole merge', () => {
    const { on, log } = rewriting(5)
    on.time.runUntilIdle()
    close(on, log)
    expect(openModel(on).state.entries.size).toBe(6)
  })
})

describe('an overtaken checkpoint', () => {
  /** The first checkpoint is overtaken after three records. */
  function overtaken(): ModelLog {
    const running = dueLog()
    const source = running.state.snapshot()
    let read = 0
    vi.spyOn(running.state, 'snapshot').mockReturnValueOnce({
      next() {
        read++
        return source.next()
      },
      get isOvertaken() {
        return read >= 3
      },
    })
    running.log.flush()
    return running
  }

  it('never gets its name', () => {
    const running = overtaken()
    const { on, log } = running
    repeatUntil(on, () => log.isWritingCheckpoint === true)
    running.state.defersCheckpoints = true
    flush(running)
    expect(on.disk.names().filter((name) => name.includes('checkpoint'))).toEqual([])
  })

  it('begins again without the pause that follows a failure', () => {
    const running = overtaken()
    flush(running)
    expect(running.state.snapshot).toHaveBeenCalledTimes(2)
    expect(running.log.counters.checkpointsWritten).toBe(1)
  })
})

it('a checkpoint needs none of the later records while they are unsynced', () => {
  const running = dueLog('never')
  running.log.flush()
  repeatUntil(running.on, () => running.log.isWritingCheckpoint === true)
  running.append(write(1_000))
  flush(running)
  const checkpointAlone = new Map([...logFiles(running.on.disk)].filter(([name]) => name.endsWith('.checkpoint')))
  expect(openImage(checkpointAlone).report).toMatchObject({ records: 150, setAside: [] })
})

it('a checkpoint that cannot begin on a full disk keeps no snapshot open', () => {
  const running = dueLog()
  running.on.disk.limitRoom(running.on.disk.usedBytes)
  running.on.disk.onOperation((verb) => (verb === 'write' ? systemError('ENOSPC', 'full') : undefined))
  const snapshot = vi.spyOn(running.state, 'snapshot')
  flush(running)
  expect(snapshot).toHaveBeenCalled()
  expect(running.on.disk.names()).not.toContain(CHECKPOINT_DRAFT)
  expect(running.state.openSnapshots).toBe(0)
})
