/** Device stores in folders: how they are separated, opened, recovered and wiped. */

import { cpSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { DeviceDisk } from '../../sim/devices/device-disk.ts'
import { string } from '../../src/client/codecs/codec.ts'
import { connect } from '../../src/client/connect.ts'
import { DeviceMirror } from '../../src/offline/device-mirror.ts'
import type { Conflict } from '../../src/offline/index.ts'
import { itOnDevice as it, NOWHERE } from '../support/device-bench.ts'
import { until } from '../support/nodes.ts'
import { A, virtual } from '../support/virtual-client.ts'

it('keeps the mirrors of two prefixes apart', async ({ node, start, end }) => {
  await node.put('notes/one', 1)
  await node.put('settings/theme', 'dark')
  const both = ['notes/', 'settings/'].map((prefix) => start(node.url, { prefix }))
  for (const mirror of both) await mirror.sync()
  expect(both.map((mirror) => [...mirror])).toEqual([[['one', 1]], [['theme', 'dark']]])
  await end()

  const [notes, settings] = ['notes/', 'settings/'].map((prefix) => start(NOWHERE, { prefix }))
  await notes?.set('two', 2)
  await settings?.ready
  expect(Object.fromEntries(notes ?? [])).toEqual({ one: 1, two: 2 })
  expect(settings?.unsent.size).toBe(0)
})

// The names that format 1 has given the folder of this prefix, depending on the version of Node.js.
for (const name of ['c6208e2d657c24a1', '7dc4afd5a48f27e0'])
  it(`opens a store of format 1 whole, in the folder ${name}`, async ({ node, folder, start, end }) => {
    cpSync(join(import.meta.dirname, 'format-1'), join(folder, 'ada', name), { recursive: true })
    const values = { kept: 'old kept', edited: 'хлеб', both: 'theirs', new: { items: ['milk'] } }
    const heard: Conflict[] = []
    const onConflict = (conflict: Conflict): void => void heard.push(conflict)
    for (let starts = 0; starts < 2; starts++) {
      const notes = await start(NOWHERE, { prefix: 'Заметки/', onConflict }).ready
      expect(Object.fromEntries(notes)).toEqual(values)
      expect([...notes.unsent].sort()).toEqual(['deleted', 'edited', 'new'])
      await until('the saved conflict is told', () => heard.length > 0)
      await end()
    }
    expect(heard).toMatchObject([{ key: 'both', mine: 'mine', theirs: 'theirs' }])

    // The store names no founders, and this node knows none of its runs.
    const notes = start(node.url, { prefix: 'Заметки/' })
    await expect(notes.sync()).rejects.toMatchObject({ code: 'ERR_WRONG_CLUSTER' })
    await notes.adopt('mine')
    await notes.sync()
    expect(Object.fromEntries(await node.sub('Заметки/').mirror().ready)).toEqual(values)
  })

it('recovers from zeros left by a power loss, and reports the damage', async ({ folder, start, end }) => {
  await start(NOWHERE).set('a', 1)
  await end()
  const path = join(folder, 'ada', readdirSync(join(folder, 'ada'))[0] ?? '', 'store')
  writeFileSync(path, Buffer.alloc(4_096))
  const heard: string[] = []
  await start(NOWHERE, { onError: ({ code }) => heard.push(code) }).set('b', 2)
  await end()
  expect(heard).toEqual(['ERR_LOG_DAMAGED'])
  expect([...(await start(NOWHERE).ready)]).toEqual([['b', 2]])
})

it('notifies listeners when the store is wiped', async ({ start }) => {
  const notes = start(NOWHERE)
  await notes.set('a', 1)
  await notes.delete('b')
  const heard: unknown[] = []
  notes.subscribe((key) => heard.push([key, notes.get(key), notes.unsent.size]))
  await notes.wipe()
  expect(heard).toEqual([
    ['a', undefined, 0],
    ['b', undefined, 0],
  ])
})

it(
  'wipes a store successfully if its folder is already gone',
  async ({ folder, start }) => {
    const notes = start(NOWHERE)
    await notes.set('a', 1)
    rmSync(folder, { recursive: true })
    await notes.wipe()
  },
  ['promptDeletion'],
)

it('limits the wait for a store that does not open', async ({ node }) => {
  const client = connect(node.url)
  const ports = { openStorage: () => new Promise<never>(() => {}) }
  const notes = new DeviceMirror(client, { name: 'ada', onError: () => {} }, ports)
  await expect(notes.sync({ timeout: 10 })).rejects.toMatchObject({ code: 'ERR_TIMEOUT' })
  await expect(notes.sync({ signal: AbortSignal.abort() })).rejects.toMatchObject({ code: 'ERR_ABORTED' })
  await client.close()
})

it('reports an error until the entries can be saved, and retries with backoff', async () => {
  const { time, client, serve } = virtual()
  serve(A)
  const kv = client()
  const disk = new DeviceDisk()
  const storage = disk.open(async () => {})
  const { record } = storage
  let attempts = 0
  storage.record = () => Promise.reject(Object.assign(new Error(`attempt ${++attempts}`), { code: 'ENOSPC' }))
  const notes = new DeviceMirror(kv, { name: 'ada', onError: () => {} }, { openStorage: async () => storage })
  for (let i = 0; i < 60; i++) {
    void notes.set('a', String(i))
    await time.advance(1_000)
    expect(notes.storageError?.code).toBe('ERR_DISK_FULL')
  }
  expect(attempts).toBeLessThan(8)
  storage.record = record
  await time.advance(120_000)
  expect(notes.storageError).toBeUndefined()
  expect(disk.records.length).toBe(1)
})

it('leaves out a value that the codec cannot decode, and reports it once', async ({ node, start }) => {
  const text = connect(node.url, { codec: string })
  await text.put('notes/a', 'no JSON')
  await text.put('notes/b', '1')
  await text.close()
  const heard: string[] = []
  const notes = start(node.url, { onError: ({ message }) => heard.push(message) })
  await notes.sync()
  expect(notes.get('a')).toBeUndefined()
  expect(notes.has('a')).toBe(true)
  expect([...notes]).toEqual([['b', 1]])
  await notes.sync()
  expect(heard).toEqual(['"notes/a": the codec json cannot decode the value'])
})
