/** Calls on a node that has committed a large pull, and still merges it. */

import { describe, expect, it, vi } from 'vitest'
import { string } from '../../src/client/codecs/codec.ts'
import { elementKeyOf } from '../../src/core/model/hidden-key.ts'
import { prefixRange } from '../../src/core/model/key-range.ts'
import type { Change } from '../../src/core/model/write-request.ts'
import { REPLICA_DEFAULTS } from '../../src/core/replica-options.ts'
import type { Host } from '../../src/host/host.ts'
import { embeddedStore } from '../../src/node/embedded-store.ts'
import { DiskStage, textOf } from './disk-stage.ts'

const SLICE = 10
const put = (key: string, text: string): Change => ({ kind: 'put', key, value: Buffer.from(text) })
const add = (key: string, by: number, element = ''): Change => ({ kind: 'add', key, element, by })
const write = (host: Host, changes: readonly Change[]): void => host.write(changes, () => {})
const FILLERS = Array.from({ length: 100 * SLICE }, (_, at) => put(`filler/${at}`, 'x'))
const fields = (count: number): Change[] => Array.from({ length: count }, (_, at) => add('map', 1, `f${at}`))

/** Both nodes have `shared`, and are then partitioned. */
async function partitioned(shared: readonly Change[]) {
  const stage = new DiskStage()
  const { time } = stage
  const options = { faults: true, replica: { ...REPLICA_DEFAULTS, sliceEntriesMax: SLICE } }
  const peer = stage.host('a', undefined, [], options).host
  const { host } = stage.host('b', undefined, ['a'], options)
  await time.advance(3_000)
  write(peer, shared)
  await time.advance(1_000)
  host.refuse(['a'])
  await time.advance(100)
  /** Resolves when `host` has committed these changes of its peer, which come last in a large pull. */
  const pull = async (changes: readonly Change[]): Promise<void> => {
    write(peer, [...FILLERS, ...changes])
    await time.advance(100)
    host.refuse([])
    while (!host.reads.isApplying) await time.advance(10)
  }
  return { time, host, pull }
}

describe('while a node merges a large pull', () => {
  it.each<[string, (host: Host) => unknown, unknown]>([
    ['a get of a plain value', (host) => textOf(host, 'plain'), 'new'],
    ['a get of a counter', (host) => textOf(host, 'counter'), '3'],
    ['a read of an element', ({ reads }) => reads.element('map', 'f1'), 1],
    ['a read of a collection', ({ reads }) => reads.collection('map')?.size, 2],
    ['a read of a type', ({ reads }) => reads.mergedType('map'), 'map'],
  ])('%s finds the pulled state, and does not finish the merge', async (_, read, expected) => {
    const { host, pull } = await partitioned([add('counter', 1)])
    await pull([put('plain', 'new'), add('counter', 2), ...fields(2)])
    expect(read(host)).toBe(expected)
    expect(host.reads.isApplying).toBe(true)
  })

  it('its first merged value is visible together with the rest of the pull', async () => {
    const { host, pull } = await partitioned([put('plain', 'old')])
    await pull([add('counter', 2)])
    expect(textOf(host, 'counter')).toBe('2')
  })

  it('a delete removes the pulled elements too, and does not finish the merge', async () => {
    const { time, host, pull } = await partitioned([add('counter', 1)])
    await pull(fields(3))
    write(host, [{ kind: 'delete', key: 'map' }])
    expect(host.reads.isApplying).toBe(true)
    await time.advance(1_000)
    expect(textOf(host, 'map')).toBeUndefined()
  })

  it('a pulled addition does not bring back the count of a deleted large value', async () => {
    const { host, pull } = await partitioned(fields(REPLICA_DEFAULTS.smallValueEntriesMax + 1))
    write(host, [{ kind: 'delete', key: 'map' }])
    await pull([add('map', 5, 'f0')])
    expect(host.reads.element('map', 'f0')).toBe(5)
  })

  it('the reader of a large value waits for that value only', async () => {
    const { time, host, pull } = await partitioned([add('counter', 1)])
    await pull(fields(5 * SLICE))
    expect(host.reads.isReadable(['map'])).toBe(false)
    expect(host.reads.isReadable(['counter', 'filler/999'])).toBe(true)
    await time.result(new Promise<void>((resolve) => host.reads.whenReadable(['map'], resolve)))
    expect(host.reads.collection('map')?.size).toBe(5 * SLICE)
    expect(host.reads.isApplying).toBe(true)
  })

  it('a value with many tiny elements is merged in slices, even for a reader that cannot wait', async () => {
    const { host, pull } = await partitioned([add('counter', 1)])
    await pull(fields(5_000))
    const notify = vi.spyOn(host.reads, 'notify')
    expect(host.reads.collection('map')?.size).toBe(5_000)
    expect(Math.max(...notify.mock.calls.map(([entries]) => entries.length))).toBeLessThan(1_000)
  })

  it('many waiting scans cost one slice per turn together', async () => {
    const { time, host, pull } = await partitioned([add('counter', 1)])
    await pull([])
    const { store } = host.replica
    const before = store.heldCount
    for (let scan = 0; scan < 50; scan++) host.reads.whenReadable({}, () => {})
    const after = await time.result(new Promise((resolve) => time.afterTurn(() => resolve(store.heldCount))))
    expect(after).toBe(before + SLICE)
  })

  it('an earlier snapshot of keys shows nothing of the pull', async () => {
    const { host, pull } = await partitioned([put('plain', 'old'), add('counter', 1)])
    const keys = ['plain', 'counter', 'map']
    const snapshot = host.reads.snapshot(keys)
    await pull([put('plain', 'new'), add('counter', 2), ...fields(2)])
    const values = keys.map((key) => snapshot.borrow(key)?.value)
    expect(values.map((value) => value && Buffer.from(value).toString())).toEqual(['old', '1', undefined])
  })
})

describe('a range read while a restarted node indexes a large value', () => {
  async function restarted() {
    const stage = new DiskStage()
    const { time } = stage
    const disk = stage.disk()
    const former = stage.host('a', disk.mount()).host
    await time.advance(100)
    write(former, [put('flag', 'on'), ...fields(9_000)])
    await time.result(new Promise((resolve) => former.close(resolve)), 5_000)
    const { host } = stage.host('a', disk.mount())
    const build = vi.spyOn(host.replica.values.indexes, 'build').mockImplementation(() => {})
    await time.advance(100)
    return { time, host, build, store: embeddedStore(host, string, async () => {}, { timers: time }) }
  }

  it('does not wait if the value is outside the range', async () => {
    const { time, host, store } = await restarted()
    expect(await time.result(store.count('flag'), 10)).toBe(1)
    expect(await time.result(store.keys('flag').toArray(), 10)).toEqual(['flag'])
    await time.result(store.mirror('flag').ready, 10)
    expect(host.reads.isReadable(['map'])).toBe(false)
  })

  it.each([
    ['the value', prefixRange('m')],
    ['its elements', prefixRange(elementKeyOf('map', 'f'))],
  ])('waits if the range contains %s', async (_, range) => {
    const { time, host, build } = await restarted()
    expect(host.reads.isReadable(range)).toBe(false)
    build.mockRestore()
    await time.result(new Promise<void>((resolve) => host.reads.whenReadable(range, resolve)), 10)
    expect(host.reads.isReadable(['map'])).toBe(true)
  })
})

describe('an embedded mirror whose node merges a large pull', () => {
  async function mirrored(prefix: string) {
    const { time, host, pull } = await partitioned([put('gone', 'old'), put('plain', 'old')])
    const mirror = embeddedStore(host, string, async () => {}, { timers: time }).mirror(prefix)
    await time.advance(100)
    const heard: string[] = []
    mirror.subscribe((key) => heard.push(key))
    await pull([put('plain', 'new'), { kind: 'delete', key: 'gone' }])
    return { time, host, mirror, heard }
  }

  it('shows the pulled state of a key, and does not finish the merge', async () => {
    const { host, mirror } = await mirrored('')
    expect(mirror.get('plain')).toBe('new')
    expect(mirror.has('gone')).toBe(false)
    expect(host.reads.isApplying).toBe(true)
  })

  it('iterates over the whole pulled state', async () => {
    const { mirror } = await mirrored('')
    expect([...mirror]).toHaveLength(FILLERS.length + 1)
  })

  it.each([
    ['filler/99', 11],
    ['gone', 0],
    ['other', 0],
  ])('counts the keys below %s, and merges no others', async (prefix, size) => {
    const { host, mirror } = await mirrored(prefix)
    const heldBefore = host.replica.store.heldCount
    expect(mirror.size).toBe(size)
    expect(host.replica.store.heldCount).toBe(heldBefore + size)
  })

  it('iterates over plain and merged values of each pull, and does not finish the merge', async () => {
    const { time, host, pull } = await partitioned([add('counter', 1)])
    const mirror = embeddedStore(host, string, async () => {}, { timers: time }).mirror('m')
    for (const round of [1, 2]) {
      host.refuse(['a'])
      await time.advance(2_000)
      await pull([put('mode', `${round}`), ...fields(1)])
      expect(Object.fromEntries(mirror)).toEqual({ mode: `${round}`, map: `{"0":${round}}` })
      expect(host.reads.isApplying).toBe(true)
    }
  })

  it('calls its listeners at the end of the merge, even if the last slices have none of its keys', async () => {
    const { time, heard } = await mirrored('filler/0')
    expect(heard).toEqual([])
    await time.advance(2_000)
    expect(heard).toEqual(['filler/0'])
  })
})
