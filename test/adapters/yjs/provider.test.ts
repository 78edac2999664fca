/** The provider for Yjs on real nodes: no edit is lost, and each failure reaches the application. */

import { cpSync } from 'node:fs'
import { expect, it } from 'vitest'
import * as Y from 'yjs'
import { HearsayProvider } from '../../src/adapters/yjs.ts'
import { bytes } from '../../src/client/codecs/codec.ts'
import type { Store } from '../../src/client/store/store.ts'
import { type ErrorCode, HearsayError } from '../../src/core/errors.ts'
import { offline } from '../../src/offline/index.ts'
import type { OfflineMirror } from '../../src/offline/offline-options.ts'
import { bundle } from '../suites/bundle.ts'
import { atEnd, describeTogether, scratchFolder } from '../suites/cleanup.ts'
import { eventually, startClient, startCluster, startNode } from '../suites/nodes.ts'

type AnyStore = Pick<Store<unknown>, 'sub'>

class Editor {
  readonly doc: Y.Doc
  readonly text: Y.Text
  readonly provider: HearsayProvider
  readonly errors: ErrorCode[] = []

  constructor(store: AnyStore, doc = new Y.Doc(), mirror?: OfflineMirror<Uint8Array>) {
    this.doc = doc
    this.text = doc.getText()
    this.provider = new HearsayProvider(store, doc, mirror && { mirror })
    this.provider.on('error', ({ code }: HearsayError) => this.errors.push(code))
    atEnd(this.provider.destroy)
  }

  saved(): Promise<unknown> {
    return eventually(() => !this.provider.hasUnsavedChanges)
  }

  shows(text: string): Promise<unknown> {
    return eventually(() => this.text.toString() === text)
  }

  async type(letters: string): Promise<void> {
    this.text.insert(this.text.length, letters)
    await this.saved()
  }
}

async function open(store: AnyStore, doc?: Y.Doc): Promise<Editor> {
  const editor = new Editor(store, doc)
  await editor.provider.whenSynced
  return editor
}

async function read(store: AnyStore): Promise<string> {
  const { provider, text } = await open(store)
  await provider.destroy()
  return text.toString()
}

async function startStore(): Promise<Store<Uint8Array>> {
  return (await startNode()).sub('text/', bytes)
}

/** The updates of an author who types these letters one by one. */
function updatesOf(letters: string, doc = new Y.Doc()): Uint8Array[] {
  const updates: Uint8Array[] = []
  doc.on('update', (update) => updates.push(update))
  for (const letter of letters) doc.getText().insert(doc.getText().length, letter)
  return updates
}

function putAll(store: Store<Uint8Array>, updates: readonly Uint8Array[]): Promise<unknown> {
  return store.batch(updates.map((value, at) => ({ type: 'put', key: `#old${1_000 + at}.0.1`, value })))
}

/** A store whose batches pass through `batch`. */
function withBatch(store: Store<Uint8Array>, batch: Store<Uint8Array>['batch']): AnyStore {
  return { sub: () => Object.assign(store.sub(''), { batch }) } as AnyStore
}

async function storedBytes(store: Store<Uint8Array>): Promise<number> {
  return (await store.scan().toArray()).reduce((sum, { value }) => sum + value.length, 0)
}

const MANY = 'x'.repeat(100)

describeTogether('the provider for Yjs', () => {
  it('joins a client and a node, with the events and the origin that editors expect', async () => {
    const node = await startNode()
    const [ada, bob] = [new Editor(startClient(node.url)), await open(node)]
    const events: unknown[] = []
    for (const name of ['status', 'synced', 'sync']) ada.provider.on(name, (event: unknown) => events.push(event))
    ada.doc.on('update', (_, origin) => events.push(origin === ada.provider))
    await ada.provider.whenSynced
    await bob.type('hello')
    await ada.shows('hello')
    ada.text.insert(5, '!')
    expect(await ada.provider.destroy()).toBe(true)
    await bob.shows('hello!')
    const status = (status: string) => ({ status })
    expect(events).toEqual([status('connected'), true, true, true, false, status('disconnected'), false, false])
  })

  it('sends earlier edits and those of another provider, but no copy of what the store has', async () => {
    const store = await startStore()
    const doc = new Y.Doc()
    updatesOf('before', doc)
    await (await open(store, doc)).saved()
    const reloaded = new Editor(store)
    Y.applyUpdate(reloaded.doc, Y.encodeStateAsUpdate(doc), 'y-indexeddb')
    await reloaded.saved()
    expect([await read(store), await store.count()]).toEqual(['before', 1])
  })

  it('keeps the old versions of a document with gc: false', async () => {
    const store = await startStore()
    const doc = new Y.Doc({ gc: false })
    doc.getText().insert(0, 'draft')
    const version = Y.snapshot(doc)
    doc.getText().delete(0, 5)
    await (await open(store, doc)).saved()
    const reader = await open(store, new Y.Doc({ gc: false }))
    expect(Y.createDocFromSnapshot(reader.doc, version).getText().toString()).toBe('draft')
  })

  it('sends a pending update of another provider once the store has set it free', async () => {
    const store = await startStore()
    const [first, second] = updatesOf('ab')
    const ada = await open(store)
    Y.applyUpdate(ada.doc, second!, 'y-indexeddb')
    await putAll(store, [first!])
    await (await open(store)).shows('ab')
  })

  it.each(['ERR_TIMEOUT', 'ERR_DISK_FULL', 'ERR_CLOSED'] as const)('reports %s, and writes again', async (code) => {
    const store = await startStore()
    let fails = true
    const failure = new HearsayError(code, code)
    const ada = await open(withBatch(store, (all) => (fails ? Promise.reject(failure) : store.batch(all))))
    const saved: boolean[] = []
    ada.provider.on('saved', (isSaved: boolean) => saved.push(isSaved))
    ada.text.insert(0, 'kept')
    await eventually(() => saved.length === 1)
    fails = false
    await eventually(() => saved.length === 2)
    expect([saved, ada.errors, await read(store)]).toEqual([[false, true], [code], 'kept'])
  })

  it('tells that destroy could not save, and goes on trying', async () => {
    const store = await startStore()
    let fails = true
    const failure = new HearsayError('ERR_UNREACHABLE', 'no node')
    const ada = await open(withBatch(store, (all) => (fails ? Promise.reject(failure) : store.batch(all))))
    ada.text.insert(0, 'late')
    expect(await ada.provider.destroy()).toBe(false)
    fails = false
    await (await open(store)).shows('late')
  })

  it('tells of unsaved changes before it has reached a node', async () => {
    const node = await startNode()
    await node.close()
    const ada = new Editor(startClient(node.url))
    const saved: boolean[] = []
    ada.provider.on('saved', (isSaved: boolean) => saved.push(isSaved))
    ada.text.insert(0, 'early')
    await eventually(() => saved.length > 0)
    expect([saved, ada.provider.synced]).toEqual([[false], false])
  })

  it('sends what the store has lost, also if destroy comes during a write', async () => {
    const store = await startStore()
    await putAll(store, updatesOf('old'))
    let fails = true
    const failure = new HearsayError('ERR_TIMEOUT', 'no answer')
    const ada = await open(withBatch(store, (all) => (fails ? Promise.reject(failure) : store.batch(all))))
    ada.text.insert(3, ' new')
    await eventually(() => ada.errors.length > 0)
    await store.deletePrefix('#')
    expect(await read(store)).toBe('')
    fails = false
    expect([await ada.provider.destroy(), ada.provider.hasUnsavedChanges]).toEqual([true, false])
    expect(await read(store)).toBe('old new')
  })

  it.each(['empty', 'older'])('gives its text to a node that comes back %s', async (state) => {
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

  it.each([0, 1])('folds updates and deletes that wait for a missing predecessor, beside %i large', async (large) => {
    const store = await startStore()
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
  })

  it('keeps all letters when both sides of a cut fold', async () => {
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

  it('deletes nothing while the store refuses the new value of a fold', async () => {
    const store = await startStore()
    await putAll(store, updatesOf(MANY))
    const refusal = new HearsayError('ERR_BATCH_TOO_LARGE', 'too large')
    const ada = await open(withBatch(store, (all) => (all.length > 10 ? Promise.reject(refusal) : store.batch(all))))
    await ada.type('!')
    await eventually(() => ada.errors.includes(refusal.code))
    expect(await read(store)).toBe(`${MANY}!`)
  })

  it('takes a paste of 5 MB, and gives the room back after its delete', async () => {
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

  it('keeps documents apart whose prefixes begin alike, also in a fold', async () => {
    const store = await startStore()
    const names = ['a', 'ab', 'a#', 'a/', 'a/b/', 'a#old1000.0.1']
    for (const name of names) await putAll(store.sub(name), updatesOf(name + MANY))
    for (const name of names) await (await open(store.sub(name))).type('!')
    await eventually(async () => (await store.count()) < 20)
    for (const name of names) expect(await read(store.sub(name))).toBe(`${name}${MANY}!`)
  })

  it('reports what does not decode, leaves it in the store, and goes on', async () => {
    const store = await startStore()
    await putAll(store, updatesOf(MANY))
    await store.put('#bad.0.1', updatesOf('y')[0]!.slice(0, -1))
    const ada = await open(store)
    await store.publish('#', Uint8Array.of(9, 9))
    await ada.type('!')
    await eventually(async () => (await store.count()) < 5)
    expect([ada.errors[0], ada.errors.length, await store.has('#bad.0.1')]).toEqual(['ERR_INVALID_VALUE', 2, true])
    expect(await read(store)).toBe(`${MANY}!`)
  })

  it('lets a token read without a write, and reports what a token may not do', async () => {
    const node = await startNode({ secret: 'S'.repeat(40) })
    await putAll(node.sub('text/', bytes), updatesOf(MANY))
    const kv = startClient(node.url, { token: await node.token({ name: 'guest', read: 'text/' }) })
    const guest = await open(kv.sub('text/'))
    await (await open(node.sub('text/'))).type('!')
    await guest.shows(`${MANY}!`)
    expect([await guest.provider.destroy(), guest.errors]).toEqual([true, []])
    const writer = await open(kv.sub('text/'))
    writer.text.insert(0, 'no')
    expect([await writer.provider.destroy(), writer.errors[0]]).toEqual([false, 'ERR_NOT_ALLOWED'])
    await expect(open(kv.sub('other/'))).rejects.toMatchObject({ code: 'ERR_NOT_ALLOWED' })
  })

  it('shows a newcomer who is there, and removes and shows again an editor that leaves and returns', async () => {
    const store = await startStore()
    const ada = await open(store)
    for (const name of ['A', 'Ad', 'Ada']) ada.provider.awareness.setLocalState({ name })
    const states = (await open(store)).provider.awareness.getStates()
    await eventually(() => states.get(ada.doc.clientID)?.name === 'Ada')
    await ada.provider.destroy()
    await eventually(() => !states.has(ada.doc.clientID))
    new Editor(store, ada.doc).provider.awareness.setLocalState({ name: 'Ada again' })
    await eventually(() => states.get(ada.doc.clientID)?.name === 'Ada again')
  })

  it('keeps the text on a device without a node, and folds once it has one', async () => {
    const [dataDir, folder] = [scratchFolder(), scratchFolder()]
    const node = await startNode({ dataDir })
    await putAll(node.sub('text/', bytes), updatesOf(MANY))
    const kv = startClient(node.url, { codec: bytes })
    const start = (): [Editor, OfflineMirror<Uint8Array>] => {
      const mirror = offline(kv, { prefix: 'text/', name: 'ada', folder })
      atEnd(mirror.close)
      return [new Editor(kv.sub('text/'), undefined, mirror), mirror]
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
    expect([await read(back.sub('text/')), second.errors]).toEqual([`${MANY} offline!`, []])
  })

  it('refuses a document that is not of its copy of Yjs', async () => {
    const store = await startStore()
    expect(() => new HearsayProvider(store, {} as Y.Doc)).toThrow('this copy of yjs')
  })

  it('bundles for browsers', async () => {
    expect(await bundle('src/adapters/yjs.ts')).not.toMatch(/["`]node:/)
  })
})
