/**
 * The disk space of a log while keys are overwritten again and again. “Live” is the size of a checkpoint of the current
 * state. Even during a checkpoint, the log takes at most twice that and one segment, or in a large store three times
 * that, and 2.2 times if space is tight. Writes that pile up in front of the log come on top.
 */

import { describe, expect, it } from 'vitest'
import { type Entry, encodedSize, liveEntry, tombstone } from '../../../src/core/model/entry.ts'
import type { Disk } from '../../../src/core/ports.ts'
import type { LogRecord } from '../../../src/core/protocol/log-record.ts'
import type { CheckpointSource } from '../../../src/storage/checkpoint/checkpoint-writer.ts'
import { CHECKPOINT_DRAFT, encodeHeader } from '../../../src/storage/format/segment.ts'
import { depth } from '../../support/depth.ts'
import { type Bench, bench, close, failing, recordOf, SELF } from '../log-fixture.ts'
import { type ModelLog, openModel } from '../model-log.ts'
import { logBytes, story, take } from './model-state.ts'

const HEADER_BYTES = encodeHeader({ cluster: 'c', name: 'n1' }, { kind: 'segment', number: 1, base: 0, salt: 0 }).length

/** A disk that reports so much use by others that no checkpoint is postponed. */
function tightBench(): Bench {
  const on = bench(4)
  const mount = on.disk.mount.bind(on.disk)
  const usage: Disk['usage'] = (done) => done(undefined, { usedBytes: 1e9, freeBytes: 0 })
  on.disk.mount = () => Object.assign(mount(), { usage })
  return on
}

/** A put of `bytes` bytes to one of `keys` keys in turn. */
function put(n: number, keys: number, bytes: number): LogRecord {
  return recordOf(liveEntry(`key-${n % keys}`, 1000 + n, SELF, new Uint8Array(bytes)))
}

/** Reports the size of the entries returned so far, as the checkpoint of a replica does. */
function withEntryBytes(records: Iterator<LogRecord>): CheckpointSource {
  const source = {
    entryBytes: 0,
    next(): IteratorResult<LogRecord> {
      const next = records.next()
      const entries: readonly Entry[] = next.value?.kind === 'held' ? next.value.entries : []
      for (const entry of entries) source.entryBytes += encodedSize(entry)
      return next
    },
  }
  return source
}

describe('bytes on disk', () => {
  for (const [name, keys, valueBytes, segmentBytesMax] of [
    ['a state that is small beside a segment', 10, 20, 8_000],
    ['one like a segment', 60, 100, 8_000],
    ['one that is large beside a segment', 120, 400, 8_000],
    ['one whose checkpoint takes several slices', 60, 5_000, 60_000],
  ] as const) {
    it.each([
      ['tight', 1 / 5],
      ['plentiful', 1],
    ])(`stay within the documented space, if it is %s: ${name}`, (space, share) => {
      const { on, log, state, append } = openModel(space === 'tight' ? tightBench() : bench(4), { segmentBytesMax })
      let puts = 0
      let peakBytes = 0
      while (log.counters.checkpointsWritten < depth(5, 12)) {
        if (log.pendingBytes === 0) append(put(++puts, keys, valueBytes))
        on.time.step()
        peakBytes = Math.max(peakBytes, logBytes(on.disk))
      }
      const live = state.checkpointBytes(HEADER_BYTES)
      expect(peakBytes).toBeGreaterThan(2 * live)
      expect(peakBytes).toBeLessThan(2 * live + Math.max(segmentBytesMax, share * live))
    })

    it(`stay within bounds under bursts of overwrites: ${name}`, () => {
      const { on, log, state, append } = openModel(tightBench(), { segmentBytesMax })
      let most = 0
      let mostAtRest = 0
      let live = 0
      for (let steps = 0; log.counters.checkpointsWritten < depth(5, 7); steps++) {
        // In most steps the writer does not wait for the disk.
        const isRest = steps % 60 === 59
        if (steps % 3 === 0) {
          append(put(1 + steps / 3, keys, valueBytes))
          live = state.checkpointBytes(HEADER_BYTES)
        }
        while (on.time.step()) {
          // Only a checkpoint of the whole state shows how much space live entries take.
          if (log.counters.checkpointsWritten < 2) most = 0
          else most = Math.max(most, (logBytes(on.disk) - 2 * live) / segmentBytesMax)
          if (!isRest) break
        }
        if (isRest && log.counters.checkpointsWritten >= 2)
          mostAtRest = Math.max(mostAtRest, (logBytes(on.disk) - live) / segmentBytesMax)
        if (steps > 100_000) expect.fail('the log writes too few checkpoints')
      }
      expect(mostAtRest).toBeLessThan(1)
      expect(most).toBeLessThan(2)
      // Between two checkpoints the log took at least half a segment.
      expect(most).toBeGreaterThan(0.1)
      close(on, log)
    })
  }

  it('stay within the documented space while new keys replace those that the checkpoint has visited', () => {
    const keys = 200
    const segmentBytesMax = 20_000
    const { on, log, state, append } = openModel(tightBench(), { segmentBytesMax })
    const snapshot = state.snapshot.bind(state)
    state.snapshot = () => withEntryBytes(snapshot())
    let puts = 0
    let peakBytes = 0
    while (log.counters.checkpointsWritten < 4) {
      if (log.pendingBytes === 0) {
        append(put(++puts, Number.POSITIVE_INFINITY, 400))
        state.entries.delete(`key-${puts - keys}`)
      }
      on.time.step()
      peakBytes = Math.max(peakBytes, logBytes(on.disk))
    }
    expect(peakBytes).toBeLessThan(2 * state.checkpointBytes(HEADER_BYTES) + segmentBytesMax)
  })

  it('shrink after most of the state was deleted', () => {
    const { on, state, appendEach } = openModel(tightBench(), { segmentBytesMax: 8_000 })
    appendEach(...take(story(5, { keys: 200, valueBytesMax: 500, deletes: 0 }), 1_000))
    expect(logBytes(on.disk)).toBeGreaterThan(40_000)
    state.entries.clear()
    for (let n = 0; n < 100; n++) appendEach({ kind: 'floor', floor: 10 + n })
    expect(logBytes(on.disk)).toBeLessThan(8_000)
  })

  it('shrink, too, when most of the state was deleted before the last stop, without a checkpoint', () => {
    const { on, log, appendEach } = openModel(tightBench(), { segmentBytesMax: 16_000 })
    for (let n = 0; n < 1_000 && log.counters.checkpointsWritten < 2; n++) appendEach(put(n, 40, 5_000))
    const heal = failing(on, 'open', CHECKPOINT_DRAFT)
    for (let n = 0; n < 40; n++) appendEach(recordOf(tombstone(`key-${n}`, 3_000 + n, SELF)))
    appendEach({ kind: 'floor', floor: 3_040 })
    close(on, log)
    heal()
    expect(logBytes(on.disk)).toBeGreaterThan(200_000)
    const again = openModel(on, { segmentBytesMax: 16_000 })
    for (let n = 0; n < 20; n++) again.appendEach(put(3_000 + n, 1, 100))
    expect(logBytes(on.disk)).toBeLessThan(16_000)
  })

  it('stay within bounds when a small state has grown large', () => {
    // The schedule attributes all bytes of the first checkpoint to its entries, also those of other records.
    const { on, log, state, appendEach } = openModel(tightBench(), { segmentBytesMax: 4_000 })
    for (let n = 0; n < 1_000 && log.counters.checkpointsWritten === 0; n++) appendEach(put(n, 1, 1))
    expect(log.counters.checkpointsWritten).toBe(1)
    let most = 0
    for (let n = 0; n < depth(600, 1_500); n++) {
      appendEach(put(1_000 + n, 150, 200))
      most = Math.max(most, logBytes(on.disk) - 2 * state.checkpointBytes(HEADER_BYTES))
    }
    expect(log.counters.checkpointsWritten).toBeGreaterThan(1)
    expect(most).toBeLessThan(4_000)
  })

  it('do not trigger checkpoint after checkpoint while staged entries alone exceed a segment', () => {
    const state = {
      endTurn: () => {},
      isMerging: () => false,
      mergeSlice: () => {},
      memoryLimitBytes: () => Number.POSITIVE_INFINITY,
      liveBytes: () => 0,
      snapshot: () => [...staged.appended].values(),
    }
    const staged: ModelLog = openModel(tightBench(), { segmentBytesMax: 4_000, state })
    for (let n = 1; n <= 200; n++)
      staged.appendEach({
        kind: 'stage',
        exchange: 1,
        entries: [liveEntry(`key-${n}`, 1000 + n, SELF, new Uint8Array(50))],
      })
    expect(staged.log.counters.checkpointsWritten).toBeLessThan(20)
  })
})
