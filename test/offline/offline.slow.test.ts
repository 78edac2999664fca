/** `hearsay/offline` as a program uses it, with real nodes and a real folder. The tests that wait longest come first. */

import { cpSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { DeviceDisk } from '../../sim/devices/device-disk.ts'
import type { Client } from '../../src/client/client.ts'
import { partsOf } from '../../src/client/client-parts.ts'
import { type Codec, json, string } from '../../src/client/codecs/codec.ts'
import { connect } from '../../src/client/connect.ts'
import type { WatchSink } from '../../src/client/store/byte-store.ts'
import type { Store } from '../../src/client/store/store.ts'
import { isCursor } from '../../src/client/store/watch-stream.ts'
import { createNode } from '../../src/node/create-node.ts'
import { DeviceMirror } from '../../src/offline/device-mirror.ts'
import { type Conflict, type OfflineMirror, offline } from '../../src/offline/index.ts'
import type { DeviceStorage } from '../../src/offline/storage/device-storage.ts'
import { itOnDevice as it, NOWHERE } from '../support/device-bench.ts'
import { until } from '../support/nodes.ts'

/** Both writes are one batch, so that no pause of the machine lets the value expire before its touch. */
async function putAndProlong(node: Store, key: string, value: unknown, ttl: number): Promise<void> {
  await node.batch([
    { type: 'put', key, value, ttl },
    { type: 'touch', key, ttl: 600_000 },
  ])
}

/** Of two writes in one millisecond, either may win. */
async function untilLater(): Promise<void> {
  const now = Date.now()
  await until('the clock advances', () => Date.now() > now + 1)
}

it('keeps data that a restored server lacks, even if its store opens late, and reports each new cluster', async ({
  folder,
  device,
}) => {
  const dataDir = join(folder, 'node')
  let server = await createNode({ name: 'n2', listen: '127.0.0.1:0', logLevel: 'silent', dataDir })
  const again = { name: 'n2', listen: new URL(server.url).host, logLevel: 'silent' } as const
  cpSync(dataDir, join(folder, 'backup'), { recursive: true, filter: (path) => !path.includes('LOCK') })
  const first = await device(server.url)
  await first.set('a', 1)
  await first.sync()
  await server.close()
  server = await createNode({ ...again, dataDir: join(folder, 'backup') })
  const heard: string[] = []
  const second = await device(server.url, { onError: ({ code }) => heard.push(code) })
  await second.sync()
  await first.close()
  for (const code of ['ERR_BEHIND', 'ERR_WRONG_CLUSTER', 'ERR_WRONG_CLUSTER']) {
    void second.sync().catch(() => {})
    await until(code, () => heard.splice(0).includes(code))
    await expect(second.sync()).rejects.toMatchObject({ code })
    await second.adopt('mine')
    await second.sync()
    expect(await server.get('notes/a')).toBe(1)
    await server.close()
    server = await createNode(again)
  }
  await server.close()
})

it('lets the later of two equal values decide the expiry, without a conflict', async ({ node, device, end }) => {
  await node.put('notes/mine', 'busy', { ttl: 60_000 })
  await untilLater()
  const away = await device(NOWHERE)
  for (const key of ['mine', 'theirs']) await away.set(key, 'busy', { ttl: 600_000 })
  await end()
  await untilLater()
  await node.put('notes/theirs', 'busy')
  const conflicts: Conflict[] = []
  await (await device(node.url, { onConflict: (conflict) => void conflicts.push(conflict) })).sync()
  expect(Number((await node.getEntry('notes/mine'))?.expiresAt) - Date.now()).toBeGreaterThan(500_000)
  expect(await node.getEntry('notes/theirs')).not.toHaveProperty('expiresAt')
  expect(conflicts).toEqual([])
})

it('keeps a store of its own for each long name', async ({ device, end, folder }) => {
  const longest = 'a'.repeat(255)
  const names = [
    longest,
    `${longest}1`,
    `${longest}2`,
    '国立研究開発法人情報通信研究機構 山田太郎様 東京本部開発第二課',
  ]
  for (const name of names) await (await device(NOWHERE, { name })).set('owner', name)
  await end()
  for (const name of names) expect((await device(NOWHERE, { name })).get('owner')).toBe(name)
  // Released versions have used this folder.
  expect(readdirSync(folder)).toContain(longest)
})

it('sends the changes of a previous prefix when its mirror is reopened', async ({ node, device, end }) => {
  await (await device(NOWHERE, { prefix: 'app/' })).set('notes/today', 'unsent')
  await end()
  const notes = await device(node.url, { prefix: 'app/notes/' })
  const former = await device(node.url, { prefix: 'app/' })
  await former.sync()
  await former.wipe()
  await until('the new mirror has the change', () => notes.get('today') === 'unsent')
})

it('sends a change over a value that has expired meanwhile', async ({ node, device, end }) => {
  const first = await device(node.url)
  await first.set('status', 'online', { ttl: 300 })
  await first.sync()
  await end()
  const away = await device(NOWHERE)
  await away.set('status', 'a long text')
  await until('the value ends', async () => !(await node.has('notes/status')))
  await end()
  const back = await device(node.url)
  await back.sync()
  expect(back.get('status')).toBe('a long text')
  expect(await node.get('notes/status')).toBe('a long text')
})

it('keeps a value whose expiry a touch has extended, even offline', async ({ node, device, end }) => {
  const client = connect(node.url)
  const mirror = await device(client)
  await mirror.sync()
  const { bytes } = partsOf(client)
  const { read } = bytes
  let asked = 0
  bytes.read = async (...call) => {
    const answer = await read.apply(bytes, call)
    if (call[0] === 'notes/status') asked++
    return answer
  }
  const heard: unknown[] = []
  mirror.subscribe((key) => heard.push(mirror.get(key)))
  await putAndProlong(node, 'notes/status', 'online', 300)
  await until('the device asks at the first end', () => asked > 0)
  expect(mirror.get('status')).toBe('online')
  expect(heard).toEqual(['online'])
  expect(asked).toBe(1)
  await end()
  expect((await device(NOWHERE)).get('status')).toBe('online')
})

it('shows a value again that was touched before the device went offline', async ({ node, device, end }) => {
  const client = connect(node.url)
  const mirror = await device(client)
  await mirror.sync()
  let cursors = 0
  const counted: WatchSink = { hasRoom: true, push: (item) => void (isCursor(item) && cursors++) }
  partsOf(client).bytes.watch({ gte: 'notes/' }, undefined, counted, () => {})
  await until('the watch has begun', () => cursors > 0)
  const firstEndMs = Date.now() + 4_000
  await putAndProlong(node, 'notes/status', 'online', 4_000)
  const before = cursors
  // The node does not report a touch that the cursor of the device includes.
  await until('a cursor includes the touch', () => cursors > before)
  await end()
  const away = await device(NOWHERE)
  const shown = away.get('status')
  // On a busy machine the first end may have passed already.
  if (Date.now() < firstEndMs) expect(shown).toBe('online')
  await until('the first end passes', () => !away.has('status'))
  await end()
  const back = await device(node.url)
  await back.sync()
  expect(back.get('status')).toBe('online')
})

it('hides expired values even after it is closed', async ({ node, device, end }) => {
  const client = connect(node.url)
  const mirror = await device(client)
  await mirror.sync()
  partsOf(client).bytes.read = () => new Promise(() => {})
  const heard = new Set<string>()
  mirror.subscribe((key) => heard.add(key))
  await putAndProlong(node, 'notes/soon', 1, 200)
  await node.put('notes/later', 2, { ttl: 1_500 })
  await until('both values arrive', () => heard.size === 2)
  // The first value has ended, and shows until the node answers.
  await new Promise((resolve) => setTimeout(resolve, 500))
  await end()
  await until('both values end', () => mirror.size === 0)
})

it('shows what it has sent at the next start, also if the program ends without `close`', async ({
  node,
  folder,
  device,
}) => {
  const mirror = await device(node.url, { folder: join(folder, 'device') })
  for (const text of ['first', 'second']) {
    await mirror.set('today', text)
    await mirror.sync()
    const filter = (path: string): boolean => !path.includes('LOCK')
    cpSync(join(folder, 'device'), join(folder, text), { recursive: true, filter })
    expect([...(await device(NOWHERE, { folder: join(folder, text) }))]).toEqual([['today', text]])
  }
})

it('keeps values and changes without a connection, and sends each change once', async ({ node, device, end }) => {
  await node.put('notes/old', 1)
  const first = await device(node.url)
  await first.sync()
  await end()

  const away = await device(NOWHERE)
  expect([...away]).toEqual([['old', 1]])
  await Promise.all([away.set('new', { text: 'hello' }), away.set('new', { text: 'again' }), away.delete('old')])
  expect(away.get('new')).toEqual({ text: 'again' })
  expect(away.has('old')).toBe(false)
  expect([...away.unsent]).toEqual(['new', 'old'])
  expect(away.get('new')).toBe(away.get('new'))
  await end()

  const back = await device(node.url)
  const events: string[] = []
  void (async () => {
    for await (const event of node.watch('notes/new')) events.push(event.type)
  })()
  await back.sync()
  expect(await node.get('notes/new')).toEqual({ text: 'again' })
  expect(await node.has('notes/old')).toBe(false)
  expect(back.unsent.size).toBe(0)
  expect(events.filter((type) => type === 'put')).toHaveLength(1)
})

it('reports both values of a conflict until the application has handled it', async ({ node, device, end }) => {
  await node.put('notes/a', 'first')
  await (await device(node.url)).sync()
  await end()
  await (await device(NOWHERE)).set('a', 'offline')
  await end()
  await untilLater()
  await node.put('notes/a', 'online')

  const conflicts: Conflict[] = []
  const onConflict = async (conflict: Conflict): Promise<void> => {
    conflicts.push(conflict)
    if (conflicts.length === 1) throw new Error('the program fails')
  }
  const merge = (): never => {
    throw new Error('the program fails here too')
  }
  const failing = await device(node.url, { onConflict, merge })
  await until('the device hears of the conflict', () => conflicts.length === 1)
  expect(failing.get('a')).toBe('online')
  expect(await node.get('notes/a')).toBe('online')
  await end()
  await device(NOWHERE, { onConflict })
  await until('the next start hears of it again', () => conflicts.length === 2)
  const expected = { key: 'a', mine: 'offline', theirs: 'online', kept: 'theirs', maybeApplied: false }
  expect(conflicts).toEqual([expected, expected])
})

for (const side of ['mine', 'theirs'] as const)
  it(`reports a conflict once if the codec cannot decode ${side}`, async ({ node, device, end }) => {
    const values = { mine: 'offline', theirs: 'online' }
    await (await device(NOWHERE)).set('a', values.mine)
    await end()
    await untilLater()
    await node.put('notes/a', values.theirs)

    const strict: Codec<unknown> = {
      ...json,
      decode(bytes) {
        const value = json.decode(bytes)
        if (value === values[side]) throw new Error('of a later version')
        return value
      },
    }
    const conflicts: Conflict[] = []
    const onConflict = (conflict: Conflict): void => void conflicts.push(conflict)
    const merge = (): string => 'merged'
    for (let start = 0; start < 2; start++) {
      const mirror = await device(connect(node.url, { codec: strict }), { onConflict, merge })
      await mirror.set('b', start)
      await mirror.sync()
      await end()
    }
    const { [side]: _, ...rest } = values
    expect(conflicts).toEqual([{ key: 'a', ...rest, kept: 'theirs', maybeApplied: false, error: expect.anything() }])
    expect(conflicts[0]?.error).toMatchObject({
      code: 'ERR_INVALID_VALUE',
      message: `${side}: the codec json cannot decode the value: of a later version`,
      cause: { cause: { message: 'of a later version' } },
    })
    expect(await node.get('notes/a')).toBe('online')
    expect(await node.get('notes/b')).toBe(1)
  })

it('notifies listeners of a change exactly once, before `set` returns', async ({ device }) => {
  const mirror = await device(NOWHERE)
  const heard: unknown[] = []
  mirror.subscribe((key) => heard.push([key, mirror.get(key)]))
  const saved = mirror.set('text', 'hello')
  expect(heard).toEqual([['text', 'hello']])
  await saved
  expect(heard).toHaveLength(1)
})

it('calls a listener once for each change, also if it subscribes again meanwhile', async ({ device }) => {
  const mirror = await device(NOWHERE)
  let calls = 0
  const listener = () => {
    calls++
    stop()
    stop = mirror.subscribe(listener)
  }
  let stop = mirror.subscribe(listener)
  await mirror.set('a', 1)
  expect(calls).toBe(1)
})

it('keeps a value that arrives while the device asks for the key', async ({ node, device }) => {
  await node.put('notes/a', 1)
  const client: Client = connect(node.url)
  const mirror = await device(client)
  await mirror.sync()
  const { bytes } = partsOf(client)
  const { read, write } = bytes
  // The value is deleted just before the device writes over it, and is back before the device has its answer.
  bytes.write = (changes, options, done, ticket) => {
    void node.delete('notes/a').then(() => write.call(bytes, changes, options, done as never, ticket))
  }
  bytes.read = async (...call) => {
    const answer = await read.apply(bytes, call)
    Object.assign(bytes, { read, write })
    await node.put('notes/a', 2)
    await client.get('notes/b')
    return answer
  }
  await mirror.set('a', 'mine')
  await mirror.sync()
  expect(mirror.get('a')).toBe(await node.get('notes/a'))
})

it('removes a value when it expires, and notifies listeners', async ({ device }) => {
  const mirror = await device(NOWHERE)
  const heard: string[] = []
  void mirror.set('presence', 'here', { ttl: 30 })
  mirror.subscribe((key) => heard.push(key))
  await until('the value ends', () => !mirror.has('presence'))
  await until('the listener hears of it', () => heard.includes('presence'))
  expect(mirror.size).toBe(0)
})

it('works in memory when another program has the store, and says so', async ({ node, device }) => {
  const first = await device(NOWHERE)
  const second = await device(node.url)
  expect(first.storageError).toBeUndefined()
  expect(second.storageError?.code).toBe('ERR_FOLDER_IN_USE')
  await expect(second.set('a', 1)).rejects.toMatchObject({ code: 'ERR_FOLDER_IN_USE' })
  await until('the change arrives all the same', () => node.has('notes/a'))
  await expect(second.wipe()).rejects.toMatchObject({ code: 'ERR_FOLDER_IN_USE' })
})

it('saves once the previous program releases the store, and reports unseen changes as conflicts', async ({
  device,
  end,
}) => {
  const first = await device(NOWHERE)
  await Promise.all([first.set('a', 'first'), first.set('both', 'first')])
  await untilLater()
  const heard: Conflict[] = []
  const second = await device(NOWHERE, { onConflict: (conflict) => void heard.push(conflict) })
  await Promise.allSettled([second.set('b', 'second'), second.set('both', 'second')])
  await first.close()
  await until('the store works', () => second.storageError === undefined)
  await end()
  expect(Object.fromEntries(await device(NOWHERE))).toEqual({ a: 'first', b: 'second', both: 'second' })
  expect(heard).toMatchObject([{ key: 'both', mine: 'first', theirs: 'second' }])
})

it('keeps a change from before the store was read, and the program may ignore its promise', async ({
  folder,
  device,
}) => {
  const client: Client = connect(NOWHERE)
  const early = offline(client, { name: 'ada', prefix: 'notes/', folder, onError: () => {} })
  void early.set('a', 1)
  for (const ttl of [0, 0.4, 2 ** 50, Number.POSITIVE_INFINITY]) void early.set('b', 1, { ttl })
  await early.close()
  await client.close()
  expect([...(await device(NOWHERE))]).toEqual([['a', 1]])
})

it('sends changes beyond bytesMax too, and finds conflicts', async ({ node, device }) => {
  await node.put('notes/a', 'x'.repeat(100))
  const merge = ({ mine, theirs }: Conflict): string => `${mine} and ${theirs}`
  const mirror = await device(node.url, { bytesMax: 99, merge })
  expect((await mirror.closed).code).toBe('ERR_INVALID_ARGUMENT')
  await node.put('notes/b', 'online')
  await Promise.all([mirror.set('b', 'mine'), mirror.set('c', 'mine')])
  await mirror.sync()
  expect(await node.get('notes/b')).toBe('mine and online')
  expect(await node.get('notes/c')).toBe('mine')
  expect(mirror.ageMs).toBe(Number.POSITIVE_INFINITY)
})

it('reports a rejected change even if nobody awaits it', async ({ device }) => {
  const heard: string[] = []
  const mirror = await device(NOWHERE, { onError: ({ code }) => heard.push(code) })
  void mirror.set('long', 'x'.repeat(2_000_000))
  await mirror.wipe()
  void mirror.set('late', 1)
  await until('the application hears of both', () => heard.length === 2)
  expect(heard).toEqual(['ERR_VALUE_TOO_LARGE', 'ERR_CLOSED'])
})

it('sees no conflict between values that differ only in spacing and field order', async ({ node, device, end }) => {
  await (await device(NOWHERE)).set('lamp', { on: true, level: 3 })
  await end()
  await node.sub('', string).put('notes/lamp', '{"level": 3.0, "on": true}')
  const heard: Conflict[] = []
  await (await device(node.url, { onConflict: (conflict) => void heard.push(conflict) })).sync()
  expect(heard).toEqual([])
})

it('has a snapshot that changes with each value, and with nothing else', async ({ device }) => {
  const mirror = await device(NOWHERE)
  const empty = mirror.snapshot()
  expect(mirror.snapshot()).toBe(empty)
  void mirror.set('a', 1)
  expect([...empty]).toEqual([])
  expect([...mirror.snapshot()]).toEqual([['a', 1]])
})

it('keeps a rejected change until a later start reports it to `onConflict`', async ({ device, end }) => {
  const strict = await createNode({ name: 'n2', listen: '127.0.0.1:0', logLevel: 'silent', valueBytesMax: 1_024 })
  await (await device(NOWHERE)).set('a', 'x'.repeat(2_000))
  await end()
  const errors: string[] = []
  await (await device(strict.url, { onError: ({ code }) => errors.push(code) })).sync()
  await end()
  await strict.close()
  const heard: Conflict[] = []
  await device(NOWHERE, { onConflict: (conflict) => void heard.push(conflict) })
  await until('the next start hears of it', () => heard.length === 1)
  expect(errors).toEqual(['ERR_VALUE_TOO_LARGE'])
  expect(heard[0]?.mine).toEqual('x'.repeat(2_000))
})

it('fails to sync with another cluster while its unsent changes have not been reported', async ({
  node,
  device,
  end,
}) => {
  await (await device(node.url)).sync()
  await end()
  await (await device(NOWHERE)).set('a', 1)
  await end()
  const other = await createNode({ name: 'n1', listen: '127.0.0.1:0', logLevel: 'silent' })
  const mirror = await device(other.url)
  await expect(mirror.sync()).rejects.toMatchObject({ code: 'ERR_WRONG_CLUSTER' })
  await mirror.adopt('theirs')
  await mirror.sync()
  expect(mirror.size).toBe(0)
  expect(mirror.clusterError).toBeUndefined()
  expect(await other.count()).toBe(0)
  await end()
  await other.close()
})

it('gives a change from before `ready` the saved value as its base, also through the journal', async ({ node }) => {
  await node.put('a', 'first')
  const disk = new DeviceDisk()
  const heard: Conflict[] = []
  const client: Client = connect(node.url)
  const begin = (openStorage: () => Promise<DeviceStorage>): OfflineMirror => {
    const ports = { openStorage, journal: disk.openJournal(() => true) }
    return new DeviceMirror(client, { name: 'ada', onConflict: (one) => void heard.push(one) }, ports)
  }
  for (const value of [undefined, 'early', 'of a closed page']) {
    if (value === 'of a closed page') {
      const draft = { id: 'x', author: 'x', order: Date.now(), madeMs: Date.now(), isDraft: true, sent: [] }
      disk.journal.set('x a', [
        'a',
        { ...draft, value: json.encode(value), base: undefined, behindMs: 0, expiresAt: undefined },
      ])
    }
    const mirror = begin(async () => disk.open(async () => {}))
    if (value === 'early') await mirror.set('a', value)
    await mirror.sync()
    await mirror.close()
    expect(await node.get('a')).toEqual(value ?? 'first')
    expect(heard).toEqual([])
  }
  await client.close()
})

it('follows 300 prefixes over one client', async ({ node }) => {
  const client: Client = connect(node.url)
  const ports = () => ({ openStorage: async () => new DeviceDisk().open(async () => {}) })
  await node.batch(Array.from({ length: 300 }, (_, i) => ({ type: 'put', key: `${i}/topic`, value: i })))
  const rooms = Array.from(
    { length: 300 },
    (_, i) => new DeviceMirror(client, { name: 'ada', prefix: `${i}/` }, ports()),
  )
  await Promise.all(rooms.map((room) => room.sync()))
  expect(rooms.every((room, i) => room.get('topic') === i)).toBe(true)
  await Promise.all(rooms.map((room) => room.close()))
  await client.close()
})

it('immediately rejects what no node would accept, and removes everything when wiped', async ({ folder, device }) => {
  const mirror = await device(NOWHERE)
  await expect(mirror.set('big', 'x'.repeat(1024 * 1024))).rejects.toMatchObject({ code: 'ERR_VALUE_TOO_LARGE' })
  await expect(mirror.set('', 1)).rejects.toMatchObject({ code: 'ERR_INVALID_KEY' })
  expect(mirror.size).toBe(0)
  await mirror.set('a', 1)
  await mirror.wipe()
  expect(readdirSync(folder)).toEqual([])
  expect(mirror.size).toBe(0)
  await using client = connect(NOWHERE)
  expect(() => offline(client, { name: 'ada' })).toThrow('folder')
  for (const name of ['', '.', '..', '\ud800']) expect(() => offline(client, { name, folder })).toThrow('name must')
})

it('removes only its own files', async ({ folder, device }) => {
  const mirror = await device(NOWHERE)
  writeFileSync(join(folder, 'ada', 'photo'), '')
  await mirror.wipe()
  expect(readdirSync(join(folder, 'ada'))).toEqual(['photo'])
})

it('rejects agree, since a device writes without a quorum', async ({ device }) => {
  const mirror = await device(NOWHERE, { onError: () => {} })
  await expect(mirror.set('a', 1, { agree: true } as never)).rejects.toMatchObject({ code: 'ERR_INVALID_ARGUMENT' })
  expect(mirror.has('a')).toBe(false)
})
