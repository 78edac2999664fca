/** What the Yjs provider leaves in the store and on a device: compaction, deleted documents, and lost edits. */

import { cpSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import * as Y from 'yjs'
import { HearsayProvider } from '../../../src/adapters/yjs.ts'
import { bytes } from '../../../src/client/codecs/codec.ts'
import { HearsayError } from '../../../src/core/errors.ts'
import { offline } from '../../../src/offline/index.ts'
import type { OfflineMirror } from '../../../src/offline/offline-options.ts'
import { atEnd, describeTogether, scratchFolder } from '../../support/cleanup.ts'
import { depth } from '../../support/depth.ts'
import { eventually, startClient, startCluster, startNode } from '../../support/nodes.ts'
import {
  type AnyStore,
  download,
  Editor,
  MANY,
  NO_NODE,
  open,
  openDevice,
  PREFIX,
  putAll,
  read,
  remote,
  startDevice,
  startLine,
  startStore,
  storedBytes,
  trafficOf,
  updatesOf,
  withBatch,
} from './editors.ts'

describeTogether('a stored Yjs document', () => {
  it.each(['empty', 'older'])('restores its text to a node that comes back %s', async (state) => {
    const [dataDir, backup] = [scratchFolder(), scratchFolder()]
    let node = await startNode({ dataDir })
    const listen = node.url.slice('ws://'.length)
    const ada = await open(startClient(node.url))
    await ada.type('one two')
    await node.close()
    if (state === 'older') cpSync(dataDir, backup, { recursive: true, filter: (path) => !/lock/i.test(path) })
    node = await startNode({ dataDir, listen })
    ada.text.delete(0, 4)
    await ada.type(' three')
    await node.close()
    await (await open(await startNode({ dataDir: backup, listen }))).shows('two three')
  })

  it('stays deleted while an editor shows it, and returns whole with the next edit', async () => {
    const { store } = await startStore()
    const ada = await open(store)
    await ada.type('old')
    await store.deletePrefix('#')
    await eventually(() => ada.isDeleted)
    expect(await store.count()).toBe(0)
    await ada.type(' new')
    expect(await read(store)).toBe('old new')
    expect(ada.errors).toEqual([])
  })

  it('is repaired by an open editor if a key is deleted that later edits need', async () => {
    const { store } = await startStore()
    await putAll(store, updatesOf('abc'))
    const ada = await open(store)
    await store.delete('#old1001.0.1')
    await eventually(() => ada.errors.includes('ERR_BEHIND'))
    await ada.saved()
    expect(await read(store)).toBe('abc')
  })

  it('stays deleted when a disconnected editor returns', async () => {
    const { store } = await startStore()
    const ada = await open(store)
    ada.text.insert(0, 'secret')
    ada.provider.disconnect()
    await ada.saved()
    await store.deletePrefix('#')
    ada.provider.connect()
    await eventually(() => ada.provider.synced)
    await ada.provider.destroy()
    expect(await store.count()).toBe(0)
  })

  it('stays deleted when a page makes a new provider for the document that it has kept', async () => {
    const { store } = await startStore()
    const ada = await open(store)
    await ada.type('secret')
    await ada.provider.destroy()
    await store.deletePrefix('#')
    await new Editor(store, ada.doc).provider.destroy()
    await (await open(store, ada.doc)).provider.destroy()
    expect(await store.count()).toBe(0)
  })

  it('stays deleted when a page makes a second provider beside the first', async () => {
    const { store } = await startStore()
    const first = await open(store)
    await first.type('secret')
    await store.deletePrefix('#')
    const second = await open(store, first.doc)
    await second.provider.destroy()
    expect(second.isDeleted).toBe(true)
    expect(await store.count()).toBe(0)
  })

  it('is copied by a new provider to another cluster', async () => {
    const [first, second] = [await startStore(), await startStore()]
    const ada = await open(first.store)
    await ada.type('moved')
    await ada.provider.destroy()
    await (await open(second.store, ada.doc)).saved()
    expect(await read(second.store)).toBe('moved')
  })

  it('stays out of a new document under the same prefix', async () => {
    const { store } = await startStore()
    const ada = await open(store)
    await ada.type('secret')
    await store.deletePrefix('#')
    await (await open(store)).type('fresh')
    await ada.provider.destroy()
    expect(await read(store)).toBe('fresh')
  })

  it('sends what the store has lost, also if destroy comes during a write', async () => {
    const { store } = await startStore()
    await putAll(store, updatesOf('old'))
    let fails = true
    const failure = new HearsayError('ERR_TIMEOUT', 'no answer')
    const ada = await open(withBatch(store, (all) => (fails ? Promise.reject(failure) : store.batch(all))))
    ada.text.insert(3, ' new')
    await eventually(() => ada.errors.length > 0)
    await store.deletePrefix('#')
    expect(await read(store)).toBe('')
    fails = false
    expect(await ada.provider.destroy()).toBe(true)
    expect(ada.provider.hasUnsavedChanges).toBe(false)
    expect(await read(store)).toBe('old new')
  })

  it.each(['a later', 'the same'])('gets a draft that is cleared after destroy, in %s transaction', async (when) => {
    const { url } = await startStore()
    const store = remote(url)
    const draft = new Y.Doc()
    draft.getText().insert(0, 'draft')
    const { provider, text } = new Editor(store, draft)
    const leave = (): Promise<boolean> => {
      const saved = provider.destroy()
      text.delete(0, 5)
      return saved
    }
    const destroyed = when === 'the same' ? draft.transact(leave) : leave()
    expect(await destroyed).toBe(true)
    expect(await read(store)).toBe('draft')
  })

  it('loses no text in the last compaction if the document is cleared after destroy', async () => {
    const { store } = await startStore()
    await putAll(store, updatesOf(MANY.slice(0, 40)))
    const { provider, text } = await open(store)
    text.insert(40, '!')
    const destroyed = provider.destroy()
    text.delete(0, 41)
    expect(await destroyed).toBe(true)
    expect(await read(store)).toEqual(`${MANY.slice(0, 40)}!`)
    expect(await store.count()).toBeLessThan(5)
  })

  it('sends a paste over each connection about once while several people type', async () => {
    const { url, store } = await startStore()
    const clients = [1, 2, 3].map(() => startClient(url))
    const editors = await Promise.all(clients.map((kv) => open(kv.sub(PREFIX))))
    editors[0]!.doc.getMap('pictures').set('one', new Uint8Array(1_000_000))
    const typeAll = async (editor: Editor): Promise<void> => {
      for (const letter of MANY.slice(0, depth(40, 100))) await editor.type(letter)
    }
    await Promise.all(editors.map(typeAll))
    await eventually(async () => (await store.count()) < 16 + 40)
    // The author sends the picture and gets it back.
    expect(clients.reduce((sum, kv) => sum + trafficOf(kv), 0)).toBeLessThan(4_300_000)
  })

  it('costs a reader fewer bytes for a key press than a plain mirror', async () => {
    const { url, store } = await startStore()
    const [kv, plainKv] = [startClient(url), startClient(url, { codec: bytes })]
    const [ada, bob] = [await open(store), await open(kv.sub(PREFIX))]
    const plain = await plainKv.mirror(PREFIX).ready
    await ada.type('x')
    await bob.shows('x')
    const [before, plainBefore] = [trafficOf(kv), trafficOf(plainKv)]
    for (const letter of MANY.slice(0, 19)) await ada.type(letter)
    await eventually(() => bob.text.length === 20 && plain.size === 20)
    expect(trafficOf(kv) - before).toBeLessThan(0.8 * (trafficOf(plainKv) - plainBefore))
  })

  it('drops the old values of a whiteboard without rewriting the board', async () => {
    const { store } = await startStore()
    const author = new Y.Doc()
    const updates = updatesOf([MANY.repeat(500)], author)
    for (let x = 0; x < 100; x++) author.getMap('shapes').set('one', { x, points: MANY })
    await putAll(store, updates)
    const ada = await open(store)
    await ada.type('!')
    await ada.provider.destroy()
    expect(await store.has('#old1000.0.1')).toBe(true)
    expect(await storedBytes(store)).toBeLessThan(50_000 + 500)
  })

  it('is compacted by one of several writers that find it due', async () => {
    const { url, store } = await startStore()
    await putAll(store, updatesOf(MANY.slice(0, 40)))
    const uploads: number[] = []
    const counting = (): AnyStore => {
      const kv = remote(url)
      return withBatch(kv, (all) => {
        if (all.length > 1) uploads.push(all.length)
        return kv.batch(all)
      })
    }
    const editors = await Promise.all([1, 2, 3, 4].map(() => open(counting())))
    await Promise.all(editors.map((editor) => editor.type('!')))
    await eventually(async () => (await store.count()) < 6)
    expect(uploads).toHaveLength(1)
  })

  it.each([
    ['after its sync', true],
    ['without waiting for its sync', false],
  ])('is compacted by a service that appends %s and closes', async (_, waits) => {
    const { store } = await startStore()
    const visits = depth(35, 140)
    for (let visit = 0; visit < visits; visit++) {
      const job = waits ? await open(store) : new Editor(store)
      job.text.insert(0, 'x')
      await job.provider.destroy()
    }
    expect(await store.count()).toBeLessThan(35)
    expect(await read(store)).toHaveLength(visits)
  })

  it('is compacted by a service that closes its client as soon as its edit is saved', async () => {
    const { url, store } = await startStore()
    await putAll(store, updatesOf(MANY))
    const kv = startClient(url)
    const { provider, text } = await open(kv.sub(PREFIX))
    text.insert(0, '!')
    await new Promise((resolve) => provider.on('saved', (isSaved) => isSaved && resolve(kv.close())))
    await eventually(async () => (await store.count()) < 5)
    expect(await read(store)).toBe(`!${MANY}`)
  })

  it('is not revived by a compaction that races with its deletion', async () => {
    const { store } = await startStore()
    await putAll(store, updatesOf(MANY))
    const deletingFirst: typeof store.batch = async (all) => {
      if (all.length > 1) await store.deletePrefix('#')
      return await store.batch(all)
    }
    const ada = await open(withBatch(store, deletingFirst))
    await ada.type('!')
    await ada.provider.destroy()
    expect(await store.count()).toBe(0)
  })

  it.each([0, 1])(
    'compacts updates and deletes that wait for a missing predecessor, beside %i large',
    async (large) => {
      const { store } = await startStore()
      const author = new Y.Doc()
      const updates = updatesOf(`a${MANY}b`, author)
      author.getText().delete(1, 100)
      const ballast = new Y.Doc()
      ballast.getText('other').insert(0, MANY.repeat(large * 500))
      await putAll(store, [...updates.slice(1), Y.encodeStateAsUpdate(ballast)])
      const ada = await open(store)
      ada.doc.getMap('title').set('is', 'new')
      await eventually(async () => (await store.count()) < 5)
      await store.put('#late.0.1', updates[0]!)
      expect(await read(store)).toBe('ab')
    },
  )

  it('keeps all letters when both sides of a partition compact', async () => {
    const [a, b] = await startCluster('ab', { faults: true })
    await putAll(a.sub('', bytes), updatesOf(MANY))
    const [ada, bob] = [await open(a), await open(b)]
    await bob.shows(MANY)
    const { admin } = startClient(a.url, { discover: false })
    await admin.fault(['b'])
    await Promise.all([ada.type('A'), bob.type('B')])
    await eventually(async () => (await a.count()) + (await b.count()) < 6)
    await admin.fault([])
    await eventually(() => ada.text.length + bob.text.length === 204)
    expect(await read(b)).toBe(ada.text.toString())
  })

  it('deletes nothing while the store refuses the new value of a compaction', async () => {
    const { store } = await startStore()
    await putAll(store, updatesOf(MANY))
    const refusal = new HearsayError('ERR_BATCH_TOO_LARGE', 'too large')
    const ada = await open(withBatch(store, (all) => (all.length > 10 ? Promise.reject(refusal) : store.batch(all))))
    await ada.type('!')
    await eventually(() => ada.errors.includes(refusal.code))
    expect(await read(store)).toBe(`${MANY}!`)
  })

  it('accepts a paste of 5 MB, and frees the space after its deletion', async () => {
    const node = await startNode()
    const store = node.sub('', bytes)
    const ada = await open(startClient(node.url))
    const paste = 'ü✓'.repeat(1_000_000)
    await ada.type(paste)
    expect((await read(store)) === paste).toBe(true)
    ada.text.delete(0, paste.length)
    await ada.provider.destroy()
    await (await open(store)).type('small')
    await eventually(async () => (await storedBytes(store)) < 1_000)
    expect(await read(store)).toBe('small')
  })

  it('keeps documents apart whose prefixes begin alike, also in a compaction', async () => {
    const { store } = await startStore()
    const names = ['a', 'ab', 'a#', 'a/', 'a/b/', 'a#old1000.0.1']
    for (const name of names) await putAll(store.sub(name), updatesOf(name + MANY))
    for (const name of names) await (await open(store.sub(name))).type('!')
    await eventually(async () => (await store.count()) < 20)
    for (const name of names) expect(await read(store.sub(name))).toBe(`${name}${MANY}!`)
  })
})

// A device needs many turns of the event loop to save. Beside the busy tests above, its storage would count as hanging.
describe('a Yjs document on a device', () => {
  it('stays deleted when a device replaces its provider without waiting, as an effect of React does', async () => {
    const { url, store } = await startStore()
    await putAll(store, updatesOf('secret'))
    const { editor, kv, mirror } = await openDevice(url, scratchFolder())
    await editor.shows('secret')
    await store.deletePrefix('#')
    await eventually(() => mirror.size === 0)
    void editor.provider.destroy()
    await (await open(kv.sub(PREFIX), editor.doc, { mirror })).provider.destroy()
    await mirror.sync()
    expect(await store.count()).toBe(0)
  })

  it.each([
    ['stays deleted when a device shows it', '', ''],
    ['returns whole when a device has edited it offline', '!', 'secret!'],
  ])('%s', async (_, edit, expected) => {
    const { url, store } = await startStore()
    const folder = scratchFolder()
    await putAll(store, updatesOf('secret'))
    const online = await openDevice(url, folder)
    await online.editor.provider.whenSynced
    await online.close()
    await store.deletePrefix('#')
    const away = await openDevice(NO_NODE, folder)
    await away.editor.type(edit)
    await away.close()
    const back = await openDevice(url, folder)
    await back.editor.provider.whenSynced
    await back.editor.provider.destroy()
    await back.mirror.sync()
    expect(await read(store)).toBe(expected)
  })

  it('never has less text on a device, wherever a catch-up breaks off', async () => {
    const { url, store } = await startStore()
    const original = scratchFolder()
    const paragraphs = Array.from({ length: 50 }, () => MANY.repeat(20))
    await putAll(store, updatesOf(paragraphs))
    await download(url, original)
    const bob = await open(store)
    await bob.type('!')
    await eventually(async () => (await store.count()) < 5)
    const cuts = depth(3, 100)
    for (let cut = 1; cut <= cuts; cut++) {
      const folder = scratchFolder()
      cpSync(original, folder, { recursive: true })
      const line = await startLine(url)
      line.up(Math.floor((100_000 * cut) / cuts))
      const catchingUp = await openDevice(line.url, folder)
      await eventually(() => line.isDown)
      await eventually(() => catchingUp.kv.status !== 'open')
      await catchingUp.close()
      const away = await openDevice(NO_NODE, folder)
      const faults = [catchingUp, away].flatMap((device) => device.faults)
      const story = `cut ${cut} left ${away.mirror.size} keys, with the errors [${faults}]`
      expect(away.editor.text.length, story).toBeGreaterThanOrEqual(100_000)
      await away.close()
      const back = await openDevice(url, folder)
      await back.mirror.sync({ timeout: Number.POSITIVE_INFINITY })
      expect([...back.mirror.keys()].sort()).toEqual(await store.keys().toArray())
      await back.close()
    }
  })

  it('shows the text of a device whose storage opens late, and keeps the edits made meanwhile', async () => {
    const folder = scratchFolder()
    const holder = await openDevice(NO_NODE, folder)
    await holder.editor.type('kept')
    const late = startDevice(NO_NODE, folder)
    await late.mirror.ready
    expect(late.editor.text.length).toBe(0)
    expect(late.mirror.storageError).toBeDefined()
    late.editor.doc.getText('title').insert(0, 'new')
    await holder.close()
    await late.editor.shows('kept')
    await late.editor.saved()
    await late.close()
    expect(late.faults).not.toEqual([])
    const { doc, text } = (await openDevice(NO_NODE, folder)).editor
    expect(text.toString()).toBe('kept')
    expect(doc.getText('title').toString()).toBe('new')
  })

  it('keeps the text on a device without a node, and compacts once it has one', async () => {
    const [dataDir, folder] = [scratchFolder(), scratchFolder()]
    const node = await startNode({ dataDir })
    await putAll(node.sub('text/', bytes), updatesOf(MANY))
    const kv = startClient(node.url, { codec: bytes })
    const start = (): [Editor, OfflineMirror<Uint8Array>] => {
      const mirror = offline(kv, { prefix: 'text/', name: 'ada', folder })
      atEnd(mirror.close)
      return [new Editor(kv.sub('text/'), undefined, { mirror }), mirror]
    }
    const [first, mirror] = start()
    await first.shows(MANY)
    await node.close()
    await eventually(() => !first.provider.synced)
    first.text.insert(100, ' offline')
    expect(await first.provider.destroy()).toBe(true)
    await mirror.close()
    const [second] = start()
    await second.shows(`${MANY} offline`)
    const back = await startNode({ dataDir, listen: node.url.slice('ws://'.length) })
    await second.provider.whenSynced
    await second.type('!')
    await eventually(async () => (await back.count()) < 5)
    expect(await read(back.sub('text/'))).toEqual(`${MANY} offline!`)
    expect(second.errors).toEqual([])
  })

  it('has few unsent keys on a device that types offline', async () => {
    const { url, store } = await startStore()
    const folder = scratchFolder()
    const away = await openDevice(NO_NODE, folder)
    for (const letter of MANY.slice(0, 40)) await away.editor.type(letter)
    await away.close()
    expect(away.mirror.unsent.size).toBeLessThan(10)
    await (await openDevice(url, folder)).mirror.sync()
    expect(await read(store)).toBe(MANY.slice(0, 40))
  })

  it('reaches the document of a device only after connect', async () => {
    const folder = scratchFolder()
    const { editor, mirror, kv } = await openDevice(NO_NODE, folder)
    await editor.type('kept')
    const late = new Editor(kv.sub(PREFIX), undefined, { mirror, connect: false })
    await editor.type('!')
    expect(late.text.length).toBe(0)
    late.provider.connect()
    expect(late.text.length).toBe(0)
    await late.shows('kept!')
  })

  it.each([
    ['the prefix of another document', { codec: bytes }, 'text/', 'its own prefix'],
    ['a codec that cannot hold bytes', {}, 'text/plan/', 'the codec bytes'],
  ])('refuses a mirror with %s', (_, options, prefix, message) => {
    const kv = startClient<Uint8Array>(NO_NODE, options)
    const mirror = offline(kv, { prefix, name: 'ada', folder: scratchFolder() })
    atEnd(mirror.close)
    expect(() => new HearsayProvider(kv.sub('text/plan/'), new Y.Doc(), { mirror })).toThrow(message)
  })
})

it('leaves no pieces of a compaction that does not fit into the store', async () => {
  const node = await startNode({ memoryBytesMax: 9_000_000 })
  const store = node.sub(PREFIX, bytes)
  const author = new Y.Doc()
  const updates = updatesOf([], author)
  for (let at = 0; at < 100; at++) author.getMap('pictures').set(`${at}`, new Uint8Array(63_000))
  for (const [at, update] of updates.entries()) await putAll(store, [update], at)
  const ada = await open(store)
  await ada.type('!')
  await ada.provider.destroy()
  await eventually(() => ada.errors.includes('ERR_MEMORY_FULL'))
  expect(await store.count()).toBe(updates.length + 1)
})

it('compacts more pieces and more keys than one batch can hold', async () => {
  const { store } = await startStore()
  const author = new Y.Doc()
  const updates = updatesOf([], author)
  for (let at = 0; at < 2_500; at++) author.getMap('pictures').set(`${at}`, new Uint8Array(1_000))
  await putAll(store, updates)
  const ada = await open(store)
  await ada.type('!')
  await ada.provider.destroy()
  expect(await store.count()).toBeLessThan(45)
  expect((await open(store)).doc.getMap('pictures').size).toBe(2_500)
})
