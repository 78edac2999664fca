/** A log notices when another program harms a file that the next start needs, and writes its data again. */

import { describe, expect, it } from 'vitest'
import { FILE_LOSS_KINDS } from '../../../sim/disk/sim-disk.ts'
import { liveEntry } from '../../../src/core/model/entry.ts'
import type { Disk, ExpectedFile } from '../../../src/core/ports.ts'
import type { LogRecord } from '../../../src/core/protocol/log-record.ts'
import { CHECKPOINT_DRAFT, segmentName } from '../../../src/storage/format/segment.ts'
import { UNCHANGED_FILES_MAX } from '../../../src/storage/log/file-check.ts'
import type { FsyncMode, LogOptions } from '../../../src/storage/log/log-options.ts'
import { filesOf, story, take } from '../checkpoint/model-state.ts'
import {
  type Bench,
  bench,
  close,
  crash,
  failing,
  pass,
  recordOf,
  repeatUntil,
  SELF,
  write,
  writes,
} from '../log-fixture.ts'
import { type ModelLog, openModel } from '../model-log.ts'

const FIRST = segmentName(1)
const TICK_MS = 100

/** Lets time pass, and calls the check as a host does. */
function tick({ on, log }: ModelLog, ms: number): void {
  for (let passedMs = 0; passedMs < ms; passedMs += TICK_MS) {
    log.checkFiles()
    pass(on, TICK_MS)
  }
}

/** Overwrites one of a few keys, so that checkpoints become due. */
function nextWrite({ state }: ModelLog): LogRecord {
  const time = state.seen + 1
  return recordOf(liveEntry(`key-${time % 5}`, time, SELF, new Uint8Array(100).fill(time)))
}

function put(running: ModelLog): void {
  running.appendEach(nextWrite(running))
}

/** A log with a checkpoint and this many segments, all of which the check has seen. */
function longLog(segments: number, options: Partial<LogOptions> = {}, on: Bench = bench()): ModelLog {
  const running = openModel(on, { segmentBytesMax: 1_000, ...options })
  const putNext = (): void => put(running)
  repeatUntil(on, () => running.log.counters.checkpointsWritten > 0, putNext)
  running.state.defersCheckpoints = true
  repeatUntil(on, () => filesOf(on.disk.names()).segments.length === segments, putNext)
  tick(running, 1_000)
  return running
}

/** Opens a log whose calls of `examine` pass through `examine`. */
function through(on: Bench, examine: (disk: Disk, ...call: Parameters<Disk['examine']>) => void): Bench {
  const mount = on.disk.mount.bind(on.disk)
  on.disk.mount = () => {
    const disk = mount()
    const plain = { examine: disk.examine.bind(disk) } as Disk
    disk.examine = (file, done) => examine(plain, file, done)
    return disk
  }
  return on
}

function expectAllAtNextStart({ on, state }: ModelLog): void {
  expect(openModel(on).state.facts()).toBe(state.facts())
}

const FILES = {
  'the checkpoint': (on: Bench) => filesOf(on.disk.names()).checkpoints[0],
  'a full segment': (on: Bench) => filesOf(on.disk.names()).segments[1],
  'the current segment': (on: Bench) => filesOf(on.disk.names()).segments.at(-1),
}
const MODES: readonly FsyncMode[] = ['always', 'interval', 'never']

describe.each(Object.entries(FILES))('%s', (file, nameOn) => {
  // The copy of a file that no longer changes is complete.
  const kinds = FILE_LOSS_KINDS.filter((how) => how !== 'copied' || file === 'the current segment')

  describe.each(kinds)('that was %s', (how) => {
    const harmed = (fsync: FsyncMode, writesAfter: number): ModelLog => {
      const running = longLog(3, { fsync })
      running.on.disk.lose(nameOn(running.on) ?? '', how)
      for (let i = 0; i < writesAfter; i++) put(running)
      return running
    }

    it('is replaced within two seconds, whether or not writes follow, and fails no writer', () => {
      for (const [fsync, writesAfter] of [
        ['always', 0],
        ['always', 8],
        ['interval', 1],
        ['never', 8],
      ] as const) {
        const running = harmed(fsync, writesAfter)
        tick(running, 2_000)
        expect(running.broken).toEqual([])
        expect(running.log.pendingBytes).toBe(0)
        crash(running.on, 'none')
        expectAllAtNextStart(running)
      }
    })

    it('is replaced when the log closes', () => {
      for (const fsync of MODES) {
        const running = harmed(fsync, 1)
        close(running.on, running.log)
        expect(running.lost).toHaveLength(1)
        crash(running.on, 'unsynced')
        expectAllAtNextStart(running)
      }
    })
  })
})

describe('a hole that later writes leave in a truncated file', () => {
  it('is found if it lies wholly between two checks', () => {
    const running = openModel(bench(), { fsync: 'never' })
    put(running)
    tick(running, TICK_MS)
    for (let i = 0; i < 20; i++) {
      put(running)
      pass(running.on, 10)
    }
    running.on.disk.lose(FIRST, 'halved')
    put(running)
    tick(running, 1_000)
    expect(running.lost).toEqual([{ name: FIRST, loss: 'truncated' }])
  })

  it('is found if the values consist of zeros', () => {
    const running = openModel(bench(), { fsync: 'never' })
    const zeros = (n: number): void => running.appendEach(write(256 * n, 1_000))
    zeros(1)
    tick(running, TICK_MS)
    running.on.disk.lose(FIRST, 'copied')
    zeros(2)
    running.on.disk.find(FIRST)?.truncate(10_000)
    tick(running, 1_000)
    expect(running.lost).toHaveLength(1)
  })

  it('is found in a checkpoint whose draft was emptied', () => {
    const running = openModel(bench(), { segmentBytesMax: 1_000 })
    const { on, log } = running
    repeatUntil(
      on,
      () => (on.disk.find(CHECKPOINT_DRAFT)?.size ?? 0) > 0,
      (step) => step % 10 === 0 && running.append(nextWrite(running)),
    )
    on.disk.lose(CHECKPOINT_DRAFT, 'emptied')
    repeatUntil(on, () => log.counters.checkpointsWritten > 0)
    tick(running, 2_000)
    crash(on, 'none')
    expectAllAtNextStart(running)
  })
})

describe('the check', () => {
  it('reports nothing while checkpoints replace the files that it is examining', () => {
    let missing = 0
    const on = through(bench(), (disk, file, done) =>
      on.time.after(300, () =>
        disk.examine(file, (state) => {
          if (state === 'missing') missing++
          done(state)
        }),
      ),
    )
    const running = openModel(on, { segmentBytesMax: 1_000 })
    for (const record of take(story(1, { keys: 10, valueBytesMax: 100 }), 300)) {
      running.append(record)
      tick(running, TICK_MS)
    }
    expect(missing).toBeGreaterThan(0)
    expect(running.lost).toEqual([])
  })

  it('reports nothing while the disk is full', () => {
    const running = longLog(3)
    const makeRoom = running.on.disk.limitRoom(running.on.disk.usedBytes + 50)
    for (const record of writes(500, 520)) running.append(record)
    tick(running, 5_000)
    makeRoom()
    tick(running, 3_000)
    expect(running.rooms).toContain('none')
    expect(running.lost).toEqual([])
  })

  it('measures only a few files of an idle log each second, and reads none', () => {
    const examined: ExpectedFile[] = []
    const on = through(bench(), (disk, file, done) => {
      examined.push(file)
      disk.examine(file, done)
    })
    const running = longLog(30, {}, on)
    examined.length = 0
    tick(running, 5_000)
    expect(examined.length).toBeLessThanOrEqual(5 * UNCHANGED_FILES_MAX)
    expect(examined.flatMap(({ marks }) => marks)).toEqual([])
    expect(new Set(examined.map(({ name }) => name)).size).toBe(31)
  })

  it('causes few rewrites on a file system that always gives wrong answers', () => {
    const running = openModel(through(bench(), (_disk, _file, done) => done('truncated')))
    put(running)
    tick(running, 600_000)
    expect(running.log.counters.logsRenewed).toBe(6)
    expect(running.failures).toEqual([])
  })

  it('stays quick under a job that runs twice a minute', () => {
    const running = openModel(bench())
    put(running)
    for (let round = 1; round <= 6; round++) {
      running.on.disk.lose(FILES['the current segment'](running.on) ?? '', 'deleted')
      tick(running, 1_500)
      expect(running.log.counters.logsRenewed).toBe(round)
      tick(running, 28_500)
    }
  })

  it('leaves a log alone that has no new record, because its state may be incomplete', () => {
    const { on, log } = longLog(3)
    close(on, log)
    const running = openModel(on, { onRecord() {} })
    on.disk.lose(FILES['the current segment'](on) ?? '', 'renamed')
    const names = on.disk.names()
    tick(running, 2_000)
    close(on, running.log)
    expect(on.disk.names()).toEqual(names)
  })
})

describe('a log that cannot replace a lost file', () => {
  const endsOf = ({ on, log }: ModelLog): readonly unknown[] => {
    const ends: unknown[] = []
    log.close((error) => ends.push(error))
    on.time.runUntilIdle()
    return ends
  }

  it('creates no file at first, so that a deletion of the folder can finish', () => {
    const { on, log } = longLog(3)
    on.disk.lose(FILES['the checkpoint'](on) ?? '', 'deleted')
    const names = on.disk.names()
    log.close(() => {})
    pass(on, 100)
    expect(on.disk.names()).toEqual(names)
    pass(on, 1_000)
    expect(filesOf(on.disk.names()).checkpoints).toHaveLength(1)
  })

  it('closes with an error if the disk fails', () => {
    const running = longLog(3)
    running.on.disk.lose(FILES['the checkpoint'](running.on) ?? '', 'deleted')
    failing(running.on, 'open')
    expect(endsOf(running)).toMatchObject([{ code: 'ERR_DISK_FAILED' }])
  })

  it('closes with an error if the disk is full', () => {
    const running = longLog(3)
    running.on.disk.lose(FILES['the checkpoint'](running.on) ?? '', 'renamed')
    running.on.disk.limitRoom(running.on.disk.usedBytes)
    expect(endsOf(running)).toMatchObject([{ message: expect.stringContaining('could not be rewritten') }])
  })

  it('tries once more when it closes, since the disk may have space again', () => {
    const running = longLog(3)
    running.on.disk.lose(FILES['the checkpoint'](running.on) ?? '', 'renamed')
    const makeRoom = running.on.disk.limitRoom(running.on.disk.usedBytes)
    tick(running, 3_500)
    makeRoom()
    expect(endsOf(running)).toEqual([undefined])
    expectAllAtNextStart(running)
  })
})
