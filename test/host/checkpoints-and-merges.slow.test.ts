/** A node that keeps catching up still gets its checkpoints, and loses nothing when it needs one during a merge. */

import { describe, expect, it, vi } from 'vitest'
import { REPLICA_DEFAULTS } from '../../src/core/replica-options.ts'
import type { Host } from '../../src/host/host.ts'
import { keysOf } from '../core/memory/short-memory.ts'
import { withSlowDrafts } from '../storage/checkpoint/slow-drafts.ts'
import { DiskStage, put, START_ALONE } from './disk-stage.ts'

const KEYS = keysOf('k', 400)
const OPTIONS = {
  faults: true,
  segmentBytesMax: 64 * 1024,
  replica: { ...REPLICA_DEFAULTS, memoryBytesMax: 1_000_000, pieceBytesMax: 32 * 1024, sliceEntriesMax: 16 },
}

async function twoNodes() {
  const stage = new DiskStage()
  const disk = stage.disk()
  const a = stage.host('a', withSlowDrafts(disk.mount(), stage.time), [], OPTIONS).host
  const b = stage.host('b', undefined, ['a'], OPTIONS).host
  await stage.time.advance(3_000)
  /** Overwrites all keys on b while a is cut off, and lets them link again. */
  const fallBehind = async (round: number): Promise<void> => {
    a.refuse(['b'])
    await stage.time.advance(100)
    for (const key of KEYS) put(b, key, `${round % 10}`.repeat(1_000))
    await stage.time.advance(100)
    a.refuse([])
  }
  const until = async (holds: () => boolean): Promise<void> => {
    for (let ms = 0; !holds(); ms++) {
      if (ms > 60_000) throw new Error(`never: ${holds}`)
      await stage.time.advance(1)
    }
  }
  const restartAlone = async (): Promise<Host> => {
    const closed = vi.fn()
    a.close(closed)
    await until(() => closed.mock.calls.length > 0)
    b.refuse(['a'])
    const { host } = stage.host('a', disk.mount(), [], { ...START_ALONE })
    await stage.time.advance(3_000)
    return host
  }
  return { stage, disk, a, b, fallBehind, until, restartAlone }
}

const fingerprintOf = ({ replica }: Host): string => replica.store.fingerprint()

describe('a node near its memory limit, under constant writes and catch-ups,', () => {
  it('completes a checkpoint after each one that is overtaken, and restarts with all entries', async () => {
    const { stage, a, b, fallBehind, until, restartAlone } = await twoNodes()
    const snapshot = vi.spyOn(a.replica, 'snapshot')
    // A checkpoint becomes due at the worst moment: shortly before each commit.
    const { memory, store } = a.replica
    const isCommitNear = (): boolean => memory.transfers.usedBytes > 300_000
    vi.spyOn(a.replica, 'checkpointBytes', 'get').mockImplementation(() =>
      isCommitNear() ? 0 : store.originIndex.bytes + memory.transfers.usedBytes,
    )
    let isWriting = true
    const write = (): void => {
      put(a, 'own', 'x'.repeat(100))
      if (isWriting) stage.time.after(20, write)
    }
    write()
    for (let round = 0; round < 6; round++) {
      await fallBehind(round)
      await until(() => a.reads.get('k0399')?.value?.[0] === 0x30 + round && !a.reads.isApplying)
    }
    isWriting = false
    await stage.time.advance(10_000)
    const outcomes = snapshot.mock.results.map(({ value }) => (value.isOvertaken ? 'overtaken' : 'written')).join()
    expect(outcomes).toContain('overtaken')
    expect(outcomes).not.toMatch(/overtaken(,overtaken|$)/)
    expect(fingerprintOf(await restartAlone())).toBe(fingerprintOf(b))
  })
})

describe('a node that is merging a pull', () => {
  it('replaces lost files with all entries of that pull, even if it stops at that moment', async () => {
    const { disk, a, b, fallBehind, until, restartAlone } = await twoNodes()
    await fallBehind(0)
    await until(() => a.reads.isApplying)
    // Otherwise the merge would end while the node hands over its writes.
    const step = a.replica.step.bind(a.replica)
    a.replica.step = (now, input) => (input.kind === 'backgroundWork' ? [] : step(now, input))
    const recoverSlice = vi.spyOn(a.replica, 'recoverSlice')
    const closing = restartAlone()
    for (const name of disk.names()) if (name.endsWith('.log')) disk.lose(name, 'deleted')
    expect(fingerprintOf(await closing)).toBe(fingerprintOf(b))
    expect(recoverSlice).toHaveBeenCalled()
  })
})
