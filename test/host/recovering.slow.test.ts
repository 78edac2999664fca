/** While a node reads its log, it reports its progress and refuses all other requests. */

import { describe, expect, it, vi } from 'vitest'
import type { Entry } from '../../src/core/model/entry.ts'
import type { LogRecord } from '../../src/core/protocol/log-record.ts'
import { appendAll, close, openWell, SELF, watchDisk, writes } from '../storage/log-fixture.ts'
import { command, DiskStage, holdReads, put, testOptions, textOf } from './disk-stage.ts'

/** Values too large for one window of the log reader. */
const VALUE = 'v'.repeat(900_000)
const COUNT = 5
/** So many that a scan must wait until they are sorted. */
const UNSORTED_KEYS = 5_000

async function withLog(shortKeyCount = 0) {
  const stage = new DiskStage()
  const disk = stage.disk()
  const former = stage.host('a', disk.mount())
  await stage.time.advance(100)
  for (let i = 0; i < shortKeyCount; i++) put(former.host, `short/${(i * 7_919) % shortKeyCount}`, '')
  await stage.time.advance(100)
  for (let i = 0; i < COUNT; i++) {
    put(former.host, `k${i}`, VALUE)
    await stage.time.advance(100)
  }
  former.host.close(() => {})
  await stage.time.advance(100)
  const held = holdReads(disk.mount(), '.log')
  const node = stage.host('a', held.disk)
  await stage.time.advance(100)
  /** Completes one read of the disk. */
  const read = async (): Promise<boolean> => {
    const any = held.release()
    await stage.time.advance(10)
    return any
  }
  return { stage, node, read }
}

describe('a node that reads its log', () => {
  it('does not read again after the commit of a short pull', async () => {
    const stage = new DiskStage()
    const on = { time: stage.time, disk: stage.disk() }
    const { log } = openWell(on, { cluster: testOptions('a', {}).cluster, name: 'a' })
    const pulls = writes(1, 200).flatMap(({ upTo: exchange, entries }): LogRecord[] => {
      const versionVector = [[SELF, exchange] as const]
      const commit = { kind: 'commit', exchange, versionVector, latestWrites: versionVector, floor: 0 } as const
      const pulled = entries as readonly Entry[]
      if (exchange % 2 === 0) return [{ ...commit, entries: pulled }]
      return [
        { kind: 'stage', exchange, entries: pulled },
        { ...commit, entries: [] },
      ]
    })
    appendAll(on, log, pulls)
    close(on, log)
    const verbs = watchDisk(on)
    const { host } = stage.host('a', on.disk.mount())
    await stage.time.advance(1_000)
    expect(host.status().keys).toBe(200)
    expect(verbs.filter((verb) => verb === 'read').length).toBeLessThan(20)
  })

  it('shows its progress in its status, and no figures of an incomplete store', async () => {
    const { node, read } = await withLog()
    const { host } = node
    const shares: number[] = []
    while (node.started.length === 0) {
      const { state, recovery, keys, fingerprint } = host.status()
      if (recovery !== undefined) {
        expect({ state, keys, fingerprint }).toEqual({ state: 'recovering', keys: 0, fingerprint: '' })
        if (recovery.bytesAll > 0) shares.push(recovery.bytes / recovery.bytesAll)
        expect(host.notReady).toMatchObject({ code: 'ERR_NOT_READY', retryable: true })
      }
      await read()
    }
    expect(shares.length).toBeGreaterThan(COUNT / 2)
    expect(shares).toEqual([...shares].sort((a, b) => a - b))
    expect(shares[0]).toBe(0)
    expect(host.status()).toMatchObject({ state: 'running', recovery: undefined, keys: COUNT })
    expect(host.notReady).toBeUndefined()
    expect(textOf(host, 'k0')).toBe(VALUE)
  })

  it('refuses writes and operator commands with ERR_NOT_READY, and names the progress', async () => {
    const { stage, node, read } = await withLog()
    await read()
    await read()
    const early = put(node.host, 'k', 'v')
    const sync = command(node.host, { kind: 'sync', peer: 'b' })
    await stage.time.settle()
    expect(early.error).toMatchObject({
      code: 'ERR_NOT_READY',
      maybeApplied: false,
      message: expect.stringMatching(/^the node is reading its log: \d+ % of \d+ MB$/),
    })
    expect(sync.answers).toEqual(['ERR_NOT_READY'])
    expect(() => node.host.backup()).toThrow(expect.objectContaining({ code: 'ERR_NOT_READY' }))
    expect(node.host.isListening).toBe(false)
  })

  it('lets no scan or watch wait for its incomplete store, and finishes its start', async () => {
    const { node, read } = await withLog(UNSORTED_KEYS)
    let waiting = 0
    do {
      expect(waiting).toBe(0)
      waiting++
      node.host.reads.whenReadable({}, () => waiting--)
      await read()
    } while (node.host.status().state === 'recovering')
    expect(node.started).toEqual([undefined])
  })

  it('has sorted its keys when it starts, so that no call waits behind the first scan', async () => {
    const { node, read } = await withLog(UNSORTED_KEYS)
    while (node.started.length === 0) await read()
    expect(node.host.reads.isReadable({})).toBe(true)
  })

  it('stops sorting its keys when it is closed', async () => {
    const { node, read } = await withLog(UNSORTED_KEYS)
    const closed = vi.fn()
    const sortSlice = vi.spyOn(node.host.replica.store, 'prepareWalk').mockImplementationOnce(() => {
      node.host.close(closed)
      return true
    })
    while (await read());
    expect(sortSlice).toHaveBeenCalledTimes(1)
    expect(closed.mock.calls).toEqual([[undefined]])
  })

  it('logs the size at the start, at most a line a second, and the end', async () => {
    const { stage, node, read } = await withLog()
    while (await read()) await stage.time.advance(600)
    const lines = node.logged.filter(({ text }) => /Reading the log|Finished reading the log/.test(text))
    expect(lines[0]).toMatchObject({ level: 'info', fields: { bytes: expect.any(Number) } })
    expect(lines.at(-1)).toMatchObject({
      text: 'Finished reading the log',
      fields: { entries: COUNT, ms: expect.any(Number) },
    })
    const between = lines.slice(1, -1).map(({ text }) => text)
    expect(between.length).toBeGreaterThan(0)
    expect(between.length).toBeLessThan(COUNT)
    for (const text of between) expect(text).toMatch(/^Reading the log: \d+ %$/)
  })

  it('logs nothing when its log is empty', async () => {
    const stage = new DiskStage()
    const { logged, started } = stage.host('a', stage.disk().mount())
    await stage.time.advance(1_000)
    expect(started).toEqual([undefined])
    expect(logged.filter(({ text }) => text.includes('the log'))).toEqual([])
  })

  it('can close during recovery, and reports the end when its folder is free', async () => {
    const { stage, node, read } = await withLog()
    const ended: unknown[] = []
    node.host.close((error) => ended.push(error))
    await stage.time.settle()
    expect(ended).toEqual([])
    expect(node.host.status().state).toBe('stopped')
    while (await read());
    await stage.time.settle()
    expect(ended).toEqual([undefined])
    expect(node.started).toEqual([])
  })
})
