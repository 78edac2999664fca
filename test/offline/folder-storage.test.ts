/** A device's storage keeps every change that it has reported as saved, whenever the power fails. */

import { crc32 } from 'node:zlib'
import { expect, it } from 'vitest'
import type { DeviceStorage } from '../../src/offline/storage/device-storage.ts'
import { FolderStorage } from '../../src/offline/storage/folder-storage.ts'
import { type Bench, bench, benchOf } from '../storage/log-fixture.ts'
import { depth } from '../support/depth.ts'

const NAME = 'store'
const CONTACT = { savedMs: 1, behindMs: 0, valueBytesMax: 1_000, id: 'r', position: {} }

/** Runs simulated time until the promise has settled. */
async function during<T>({ time }: Bench, work: Promise<T>): Promise<T> {
  let isOver = false
  void work
    .catch(() => {})
    .finally(() => {
      isOver = true
    })
  while (!isOver) {
    time.step()
    await Promise.resolve()
  }
  return work
}

function put(storage: DeviceStorage, key: string, id: string, value: Uint8Array = Buffer.from(id)): Promise<void> {
  const times = { expiresAt: undefined, madeMs: 0, behindMs: 0, order: 1 }
  return storage.update(() => [{ kind: 'change', key, change: { id, value, base: undefined, sent: [], ...times } }])
}

const record = (storage: DeviceStorage, isWhole: boolean, ...frames: readonly Uint8Array[]) =>
  storage.record({ record: { frames, isWhole }, contact: CONTACT }, 'r')

/** Opens the storage, and returns what a start finds. */
async function reopen(on: Bench) {
  const storage = await during(on, new FolderStorage(on.disk.mount(), async () => {}).open('here'))
  const { changes } = await storage.load()
  const records = await during(on, storage.loadEntries())
  return {
    storage,
    saved: changes,
    damage: storage.damage,
    contact: records.at(-1)?.contact,
    frames: records.flatMap(({ record }) => record.frames.map(([first]) => first)),
    changes: [...changes.values()].map(({ id }) => id),
  }
}

it('a change that was saved survives a power cut, and a torn one changes nothing', async () => {
  for (let seed = 1; seed <= depth(5, 400); seed++) {
    const on = bench(seed)
    if (seed % 2 === 0) on.disk.loseTail = 'unsynced'
    // Every third store grows so fast that it is compacted on the way.
    const value = seed % 3 === 0 ? new Uint8Array(60_000) : undefined
    const { storage } = await reopen(on)
    const saved = new Map<string, number>()
    void (async () => {
      for (let i = 0; i < 50; i++) {
        if (i % 7 === 0) await record(storage, i % 21 === 0, Uint8Array.of(i))
        await put(storage, `k${i % 5}`, String(i), value)
        saved.set(`k${i % 5}`, i)
      }
    })()
    for (let steps = (seed * 37) % 1_500; steps > 0; steps--) {
      on.time.step()
      await Promise.resolve()
    }
    on.disk.crash()
    const again = await reopen(on)
    // No record is missing between others.
    expect(['42,49', '21,28,35', '0,7,14']).toContainEqual(expect.stringMatching(new RegExp(`^${again.frames.join()}`)))
    // A later change may have reached the disk although nobody had learnt of it.
    for (const [key, i] of saved) expect([i, i + 5]).toContain(Number(again.saved.get(key)?.id))
  }
})

it('damage loses only the damaged change, and is reported once', async () => {
  const on = bench()
  const { storage } = await reopen(on)
  await during(on, record(storage, true, Uint8Array.of(1)))
  for (const id of ['a', 'b', 'c']) await during(on, put(storage, id, id))
  await during(on, storage.close())
  const image = on.disk.image()
  image.set(NAME, Buffer.from(new TextDecoder().decode(image.get(NAME)).replace('"key":"b"', '"key":"x"')))
  on.disk.restore(image)
  const again = await reopen(on)
  expect(again).toMatchObject({ changes: ['a', 'c'], frames: [1], damage: 'the file store in here' })
  await during(on, put(again.storage, 'd', 'd'))
  await during(on, again.storage.close())
  expect(await reopen(on)).toMatchObject({ changes: ['a', 'c', 'd'], damage: undefined })
})

it('entries are read up to the first damage, and a partial record is ignored', async () => {
  const on = bench()
  const { storage } = await reopen(on)
  const whole = { frames: [Uint8Array.of(1), Uint8Array.of(2)], isWhole: true }
  await during(on, storage.record({ record: whole, contact: { ...CONTACT, position: { scope: 'a' } } }, 'r'))
  await during(on, storage.close())
  on.disk.cut('entries', (on.disk.image().get('entries')?.length ?? 0) - 5)
  const torn = await reopen(on)
  expect(torn.frames).toEqual([])
  expect(torn.contact).toBeUndefined()
  expect(await during(on, record(torn.storage, false, Uint8Array.of(3)))).toBe(false)
})

it('leaves a file of a newer format untouched, and renames a file of another program', async () => {
  const line = '{"kind":"format","format":3}'
  const text = `${crc32(line).toString(16)} ${line}\n`
  const later = benchOf(new Map([[NAME, new TextEncoder().encode(text)]]))
  // The second attempt finds the folder free.
  for (let attempts = 0; attempts < 2; attempts++)
    await expect(reopen(later)).rejects.toMatchObject({ code: 'ERR_LOG_FOREIGN' })
  expect(new TextDecoder().decode(later.disk.image().get(NAME))).toBe(text)

  const foreign = benchOf(new Map([[NAME, new TextEncoder().encode('Buy milk\nand bread')]]))
  await during(foreign, put((await reopen(foreign)).storage, 'a', 'a'))
  expect(new TextDecoder().decode(foreign.disk.image().get('store.damaged'))).toBe('Buy milk\nand bread')
})

it('a torn write at the end loses only the last line', async () => {
  const on = bench()
  const { storage } = await reopen(on)
  for (const id of ['a', 'b']) await during(on, put(storage, id, id))
  await during(on, storage.close())
  on.disk.cut(NAME, (on.disk.image().get(NAME)?.length ?? 0) - 5)
  const torn = await reopen(on)
  await during(on, put(torn.storage, 'c', 'c'))
  await during(on, torn.storage.close())
  expect((await reopen(on)).changes).toEqual(['a', 'c'])
})

it('without a connection the files stay small, and keep the entries', async () => {
  const on = bench()
  const { storage } = await reopen(on)
  await during(on, record(storage, true, Uint8Array.of(1)))
  await during(on, record(storage, false, Uint8Array.of(2)))
  for (let i = 0; i < 30; i++) await during(on, put(storage, 'note', `c${i}`, new Uint8Array(100_000)))
  await during(on, storage.close())
  expect(on.disk.usedBytes).toBeLessThan(2_000_000)
  expect(await reopen(on)).toMatchObject({ frames: [1, 2], contact: CONTACT, changes: ['c29'] })
})

it('drops the entries on a full disk to free space for a change', async () => {
  const on = bench()
  const { storage } = await reopen(on)
  await during(on, record(storage, true, new Uint8Array(9_000)))
  on.disk.limitRoom(on.disk.usedBytes)
  await expect(during(on, put(storage, 'a', 'a'))).rejects.toThrow('ENOSPC')
  await during(on, storage.dropEntries())
  await during(on, put(storage, 'b', 'b'))
  expect(await during(on, record(storage, false, Uint8Array.of(1)))).toBe(false)
  await during(on, storage.close())
  expect(await reopen(on)).toMatchObject({ frames: [], changes: ['b'], damage: undefined })
})

it('accepts the values of a codec that returns buffers', async () => {
  const on = bench()
  const { storage } = await reopen(on)
  await during(on, put(storage, 'a', 'a', Buffer.from('hello')))
  await during(on, storage.close())
  expect((await reopen(on)).saved.get('a')?.value).toEqual(new TextEncoder().encode('hello'))
})
