/** Only the pushes of peers may wait for the next tick, and promises are synced in every fsync mode. */

import { describe, expect, it, vi } from 'vitest'
import type { LogRecord } from '../../src/core/protocol/log-record.ts'
import { DEFERRED_BYTES_MAX, LogFlushes } from '../../src/host/disk/log-flushes.ts'
import type { FsyncMode, Log } from '../../src/storage/log/log-options.ts'

const OWN = 'a/1/1/aaaaaaaaaa'
const PEER = 'b/1/1/bbbbbbbbbb'
const PUSH = { kind: 'write', origin: PEER }

/** What happens to records of this size in their own turn, and at the next tick. */
function outcomeOf(fsync: FsyncMode, record: object, sizes: readonly number[]): string {
  const scheduleFlush = vi.fn()
  const flushes = new LogFlushes(fsync, true, scheduleFlush)
  for (const bytes of sizes) flushes.appended(record as LogRecord, bytes, OWN)
  const isImmediate = scheduleFlush.mock.calls.length > 0
  flushes.tick(100, 0)
  if (scheduleFlush.mock.calls.length === 0) return 'never written'
  let verb = 'written'
  const flush = (mustSync: boolean): void => {
    if (mustSync) verb = 'synced'
  }
  flushes.flush({ flush } as Log)
  return `${verb} ${isImmediate ? 'in its turn' : 'at the next tick'}`
}

describe.each(['interval', 'never'] as const)('with fsync %s', (fsync) => {
  it.each([
    ['a write of this node', 'written in its turn', { kind: 'write', origin: OWN }, [100]],
    ['a small push', 'written at the next tick', PUSH, [100]],
    ['a push at the limit', 'written at the next tick', PUSH, [DEFERRED_BYTES_MAX]],
    ['a push beyond the limit for all', 'written in its turn', PUSH, [DEFERRED_BYTES_MAX, 1]],
    ['the commit of a pull', 'written in its turn', { kind: 'commit' }, [100]],
    ['a new run', 'synced in its turn', { kind: 'origin', origin: OWN }, [100]],
    ['a vote', 'synced in its turn', { kind: 'election' }, [100]],
  ])('%s is %s', (_, outcome, record, sizes) => {
    expect(outcomeOf(fsync, record, sizes)).toBe(outcome)
  })
})

it('with fsync always, a push does not wait', () => {
  expect(outcomeOf('always', PUSH, [100])).toBe('written in its turn')
})
