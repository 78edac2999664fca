/** A node whose file was removed by another program says so, and its stop fails unless it has saved its data. */

import { describe, expect, it } from 'vitest'
import { systemError } from '../../sim/disk/standing-fault.ts'
import type { SystemError } from '../../src/core/ports.ts'
import { segmentName } from '../../src/storage/format/segment.ts'
import { DiskStage, GIVEN_UP_MS, put, textOf } from './disk-stage.ts'

const FIRST = segmentName(1)

async function rotatedNode() {
  const stage = new DiskStage()
  const disk = stage.disk()
  const { host, logged } = stage.host('a', disk.mount())
  await stage.time.advance(500)
  put(host, 'k', 'old')
  await stage.time.advance(500)
  disk.lose(FIRST, 'rotated')
  const stop = async (): Promise<readonly (SystemError | undefined)[]> => {
    const ends: (SystemError | undefined)[] = []
    host.close((error) => ends.push(error))
    await stage.time.advance(5_000)
    return ends
  }
  return { stage, disk, host, logged, stop }
}

describe('a node whose log was rotated', () => {
  it('names the file and the reason in its log and its status, even while it is idle', async () => {
    const { stage, host, logged } = await rotatedNode()
    await stage.time.advance(1_500)
    expect(logged.filter(({ level }) => level === 'error')).toMatchObject([
      { text: expect.stringContaining(`${FIRST} was truncated or replaced`) },
    ])
    expect(host.status().lostFile).toMatchObject({ name: FIRST, isRewritten: true })
  })

  it('saves its data if it stops at once', async () => {
    const { stage, disk, stop } = await rotatedNode()
    expect(await stop()).toEqual([undefined])
    const { host } = stage.host('a', disk.mount())
    await stage.time.advance(500)
    expect(textOf(host, 'k')).toBe('old')
  })

  it.each([0, GIVEN_UP_MS])('stops with an error after %i ms if it cannot save its data', async (ms) => {
    const { stage, disk, stop } = await rotatedNode()
    disk.onOperation((verb) => (verb === 'rename' ? systemError('EACCES', 'denied') : undefined))
    await stage.time.advance(ms)
    expect(await stop()).toMatchObject([{ code: 'ERR_DISK_FAILED', message: expect.stringContaining(FIRST) }])
  })
})
