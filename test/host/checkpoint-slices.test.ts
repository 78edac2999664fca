/** A checkpoint or backup gives way to the event loop, even where it finds almost nothing to write. */

import { describe, expect, it, vi } from 'vitest'
import { SKIPPED_ROWS_MAX } from '../../src/core/lifecycle/checkpoint-entries.ts'
import { liveEntry, tombstone } from '../../src/core/model/entry.ts'
import { FIRST_INTERVAL_MS } from '../../src/storage/checkpoint/checkpoint-schedule.ts'
import { ReplicaBench } from '../core/replica-bench.ts'
import { checkpointName, logFiles, ModelState } from '../storage/checkpoint/model-state.ts'
import { bench, close, openImage, pass, write } from '../storage/log-fixture.ts'
import { openModel } from '../storage/model-log.ts'
import { backupsOf, MIB, rest } from './backups-setup.ts'

const ORIGIN = 'b/1/0/bbbbbbbbbb'
const ROWS = 2 * SKIPPED_ROWS_MAX
/** The values lie between the tombstones, so that a limit on consecutive skipped rows would not end a slice. */
const VALUES = 8
/** A slice also examines the rows of its values. */
const SLICE_ROWS_MAX = SKIPPED_ROWS_MAX + VALUES

/** A replica whose collection has yet to drop nearly all entries. */
function collecting() {
  const { replica } = ReplicaBench.ready('a')
  const { store } = replica
  for (let n = 0; n < ROWS; n++) {
    const isValue = n % (ROWS / VALUES) === 0
    store.apply(isValue ? liveEntry(`k${n}`, n + 1, ORIGIN, Uint8Array.of(1)) : tombstone(`k${n}`, n + 1, ORIGIN))
  }
  store.startCollecting({ floor: ROWS, cuts: [], slack: 0 })
  const { isUsed } = store.records
  const slices = [0]
  store.records.isUsed = (row) => {
    slices[0] = (slices[0] ?? 0) + 1
    return isUsed.call(store.records, row)
  }
  return { replica, endSlice: () => void slices.unshift(0), longestSliceRows: () => Math.max(...slices) }
}

function heldKeysIn(files: Map<string, Uint8Array>): string[] {
  const { records } = openImage(files)
  return records.flatMap((record) => (record.kind === 'held' ? record.entries.map(({ key }) => key) : []))
}

describe('a backup during a large collection', () => {
  it('examines a limited number of rows for each chunk', () => {
    const { replica, endSlice, longestSliceRows } = collecting()
    const backup = backupsOf(new ModelState(), { snapshot: () => replica.snapshot('backup') }).begin()
    while (backup.next(MIB) !== undefined) endSlice()
    expect(longestSliceRows()).toBeLessThanOrEqual(SLICE_ROWS_MAX)
  })

  it('contains all values', () => {
    const { replica } = collecting()
    const backup = backupsOf(new ModelState(), { snapshot: () => replica.snapshot('backup') }).begin()
    expect(heldKeysIn(new Map([[checkpointName(1), Buffer.concat(rest(backup))]]))).toHaveLength(VALUES)
  })
})

it('a checkpoint during a large collection examines a limited number of rows for each write', () => {
  const { replica, endSlice, longestSliceRows } = collecting()
  const { on, log, state, appendEach } = openModel(bench())
  vi.spyOn(state, 'snapshot').mockImplementation(() => replica.snapshot())
  on.disk.onOperation(endSlice)
  pass(on, FIRST_INTERVAL_MS)
  appendEach(write(1))
  close(on, log)
  expect(heldKeysIn(logFiles(on.disk))).toHaveLength(VALUES)
  expect(longestSliceRows()).toBeLessThanOrEqual(SLICE_ROWS_MAX)
})
