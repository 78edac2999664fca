/**
 * A log with checkpoints, crashed at every moment: during appends, new segments, checkpoints, removals of old files,
 * and the next start. Each start finds the state of a valid prefix of the appended records.
 */

import { describe, expect, it } from 'vitest'
import { seededRng } from '../../../sim/seeded-rng.ts'
import type { LogRecord } from '../../../src/core/protocol/log-record.ts'
import { depth } from '../../support/depth.ts'
import { type Bench, bench, close, crash, openWell, write } from '../log-fixture.ts'
import { Lives, openModel } from '../model-log.ts'
import { ModelState, stateAfter, story, take } from './model-state.ts'

/**
 * A slice of a checkpoint has 64 KiB. The first state fits into one slice; the second takes several, while entries are
 * overwritten.
 */
const SHAPES = [
  { name: 'small', shape: { keys: 6, valueBytesMax: 30 }, segmentBytesMax: 900 },
  { name: 'large', shape: { keys: 30, valueBytesMax: 15_000, deletes: 0.1 }, segmentBytesMax: 40_000 },
] as const

describe.each(SHAPES)('a crash at any moment of a log with checkpoints ($name)', ({ name, shape, segmentBytesMax }) => {
  const isSmall = name === 'small'
  for (const fsync of ['always', 'interval', 'never'] as const) {
    it.each(['none', 'unsynced'] as const)(`keeps what was durable, and a valid prefix (${fsync}, %s)`, (loseTail) => {
      const met = new Set<string>()
      /** Each life has a number of steps, and appends at every n-th of them. A last life reads the log. */
      const run = (seed: number, ...course: readonly (readonly [steps: number, appendEvery: number])[]): void => {
        const lives = new Lives(bench(seed), story(seed, shape), { fsync, fsyncIntervalMs: 5, segmentBytesMax })
        lives.on.disk.loseTail = loseTail
        for (const [steps, appendEvery] of [...course, [1_000, 1_000] as const]) {
          const { error, failures } = lives.live(steps, appendEvery)
          expect(error ?? failures[0]).toBeUndefined()
          crash(lives.on)
        }
        for (const situation of lives.met) met.add(situation)
      }
      // Crash at every n-th step of a long life, then at every n-th step of the next one.
      for (let at = 0; at < (isSmall ? 320 : 240); at += isSmall ? depth(46, 1) : depth(51, 3))
        run(1 + (at % 3), [at, 2], [at % 23, 2], [40 + (at % 61), 3])
      // And at random steps, until the crashes have met all six situations.
      for (let seed = 1; seed <= depth(0, isSmall ? 20 : 4) || (met.size < 6 && seed <= 20); seed++) {
        const rng = seededRng(seed + 1_000_000)
        const draw = () => [Math.floor(rng() ** 2 * 300), 1 + Math.floor(rng() * 5)] as const
        run(100 + seed, ...Array.from({ length: 8 }, draw))
      }
      expect([...met]).toHaveLength(6)
    })
  }
})

interface OpenTurn {
  readonly on: Bench
  readonly history: readonly LogRecord[]
  readonly log: ReturnType<typeof openWell>
}

/**
 * A log whose state shows its last write before the write is logged, as in a replica during a turn of the event loop.
 * The write comes directly before a callback of the disk: at the cut of the checkpoint, while its entries are
 * written, or in its last slice.
 */
function openTurn(seed: number, when: 'cut' | 'slice' | 'end'): OpenTurn {
  const on = bench(seed)
  on.disk.loseTail = 'unsynced'
  const [{ shape, segmentBytesMax }] = SHAPES
  const state = new ModelState()
  const history: LogRecord[] = []
  let shown: LogRecord | undefined
  const append = (record: LogRecord): void => {
    history.push(record)
    log.log.append(history.length, record)
  }
  const endTurn = (): void => {
    const record = shown
    shown = undefined
    if (record !== undefined) append(record)
  }
  const show = (): void => {
    shown = write(500)
    state.apply(shown)
    on.time.afterTurn(() => {
      endTurn()
      log.log.flush()
    })
  }
  const inTurn = function* (entries: Iterator<LogRecord>): Iterator<LogRecord> {
    if (when === 'slice') show()
    yield* { [Symbol.iterator]: () => entries }
    if (when === 'end') show()
  }
  let isFull = false
  const log = openWell(on, {
    fsync: 'never',
    segmentBytesMax,
    state: {
      isMerging: () => false,
      mergeSlice: () => {},
      memoryLimitBytes: () => Number.POSITIVE_INFINITY,
      liveBytes: () => {
        // The cut is near.
        if (when === 'cut' && isFull && !state.entries.has('key-500')) show()
        return isFull ? 0 : 1_000_000
      },
      endTurn,
      snapshot: () => inTurn(state.snapshot()),
    },
  })
  for (const record of take(story(1, shape), 20)) {
    state.apply(record)
    append(record)
  }
  log.log.flush()
  on.time.runUntilIdle()
  isFull = true
  log.log.flush()
  on.time.runUntilIdle()
  expect(log.log.counters.checkpointsWritten).toBe(1)
  return { on, history, log }
}

describe('a write that becomes visible during a turn and is logged at its end', () => {
  for (const when of ['cut', 'slice', 'end'] as const) {
    it(`is in a checkpoint only together with the record that covers it (${when})`, () => {
      for (let seed = 1; seed <= depth(6, 40); seed++) {
        const { on, history } = openTurn(seed, when)
        crash(on)
        const { report, state: found } = openModel(on)
        expect(report?.records).toBeLessThanOrEqual(history.length)
        expect(found.facts()).toBe(stateAfter(history.slice(0, report?.records)).facts())
      }
    })

    it(`is counted once (${when})`, () => {
      const { on, history, log } = openTurn(1, when)
      close(on, log.log)
      const { report, state: found } = openModel(on)
      expect(report?.records).toBe(history.length)
      expect(found.facts()).toBe(stateAfter(history).facts())
    })
  }
})
