/** A backup of a node whose writes outrun its reader. */

import { describe, expect, it } from 'vitest'
import { ReplicaBench } from '../core/replica-bench.ts'
import { checkpointName } from '../storage/checkpoint/model-state.ts'
import { openImage } from '../storage/log-fixture.ts'
import { DiskStage, put } from './disk-stage.ts'

const MIB = 2 ** 20

describe('a backup', () => {
  it('restores the state of one instant, although every key changes before the reader has reached it', async () => {
    const stage = new DiskStage()
    const { host } = stage.host('n1', undefined)
    await stage.time.advance(500)
    const keys = Array.from({ length: 600 }, (_, n) => `k${n}`)
    const putAll = async (text: string): Promise<void> => {
      for (const key of keys) put(host, key, text.repeat(1_000))
      await stage.time.advance(200)
    }
    await putAll('a')
    const fingerprint = host.replica.store.fingerprint()
    const backup = host.backup()
    const chunks = [backup.next(20_000) ?? new Uint8Array()]
    await putAll('b')
    await putAll('c')
    put(host, 'late', 'x')
    expect(host.replica.memory.report.transferBytes).toBeGreaterThan(0)
    for (let chunk = backup.next(4 * MIB); chunk !== undefined; chunk = backup.next(4 * MIB)) chunks.push(chunk)
    const { records } = openImage(new Map([[checkpointName(1), Buffer.concat(chunks)]]))
    const restored = new ReplicaBench('n1', { log: records })
    expect(restored.replica.store.fingerprint()).toEqual(fingerprint)
    expect(host.replica.memory.report.transferBytes).toBe(0)
  })
})
