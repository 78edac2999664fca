/** Backups of a model state. */

import { expect } from 'vitest'
import { seededRng } from '../../sim/seeded-rng.ts'
import type { Checkpoint } from '../../src/core/lifecycle/checkpoint-records.ts'
import { type Backup, Backups, type BackupsOptions } from '../../src/host/disk/backups.ts'
import { checkpointName, type ModelState, stateAfter } from '../storage/checkpoint/model-state.ts'
import { openImage } from '../storage/log-fixture.ts'

export const MIB = 2 ** 20

export function checkpointOf(state: ModelState, more: Partial<Checkpoint> = {}): Checkpoint {
  const records = state.snapshot()
  return {
    next: () => records.next(),
    isOvertaken: false,
    memoryBytes: 0,
    close: () => {},
    ...more,
  }
}

export function backupsOf(state: ModelState, more: Partial<BackupsOptions> = {}): Backups {
  return new Backups({
    owner: { cluster: 'c', name: 'n1' },
    rng: seededRng(3),
    clock: { monoMs: () => 0 },
    snapshot: () => checkpointOf(state),
    endTurn: () => undefined,
    isMerging: () => state.isMerging(),
    mergeSlice: () => state.mergeSlice(),
    isOutgrownBy: () => false,
    ...more,
  })
}

export function rest(backup: Backup, bytesMax = 1_000): Uint8Array[] {
  const chunks: Uint8Array[] = []
  for (let chunk = backup.next(bytesMax); chunk !== undefined; chunk = backup.next(bytesMax)) chunks.push(chunk)
  return chunks
}

/** The state of a node that starts from this file alone. */
export function factsIn(file: Uint8Array): unknown {
  const opened = openImage(new Map([[checkpointName(1), file]]))
  expect(opened.error).toBeUndefined()
  return stateAfter(opened.records).facts()
}
