/** The Yjs provider on real nodes: it behaves like y-websocket, loses no edit, and reports each failure. */

import { setImmediate } from 'node:timers/promises'
import { isProxy, reactive } from '@vue/reactivity'
import { expect, expectTypeOf, it } from 'vitest'
import { Awareness } from 'y-protocols/awareness'
import * as Y from 'yjs'
import { HearsayProvider, type ProviderStatus } from '../../../src/adapters/yjs.ts'
import { bytes } from '../../../src/client/codecs/codec.ts'
import { HearsayError } from '../../../src/core/errors.ts'
import { bundle } from '../../support/bundle.ts'
import { atEnd, describeTogether, scratchFolder } from '../../support/cleanup.ts'
import { eventually, startClient, startNode } from '../../support/nodes.ts'
import {
  Editor,
  MANY,
  NO_NODE,
  open,
  PREFIX,
  putAll,
  read,
  remote,
  startDevice,
  startLine,
  startStore,
  trafficOf,
  updatesOf,
  withBatch,
} from './editors.ts'

function circular(): object {
  const parent: { child?: object } = {}
  parent.child = { parent }
  return parent
}

describeTogether('the Yjs provider', () => {
  it('removes the cursor of an editor whose connection is lost, and shows it again when that returns', async () => {
    const { url, store } = await startStore()
    const line = await startLine(url)
    const ada = await open(remote(line.url))
    const bob = await open(store)
    const removals: unknown[] = []
    bob.provider.awareness.on('change', ({ removed }: { removed: number[] }, origin: unknown) => {
      if (removed.length > 0) removals.push(origin)
    })
    ada.provider.awareness.setLocalState({ name: 'Ada' })
    await eventually(() => bob.others().length === 1)
    line.down()
    await eventually(() => bob.others().length === 0)
    expect(removals).toEqual([bob.provider])
    line.up()
    await eventually(() => bob.others().length === 1)
  })

  it('shows the others to a visitor whose token cannot ask for them', async () => {
    const node = await startNode({ secret: 'S'.repeat(40) })
    const ada = await open(node.sub(PREFIX))
    ada.provider.awareness.setLocalState({ name: 'Ada' })
    const guest = await open(remote(node.url, { token: await node.token({ name: 'guest', read: PREFIX }) }))
    const { lastUpdated } = ada.provider.awareness.meta.get(ada.doc.clientID)!
    // y-protocols itself would renew the state after 15 s, and only if this time is in the past.
    ada.provider.awareness.meta.get(ada.doc.clientID)!.lastUpdated = lastUpdated + 3_600_000
    await eventually(() => guest.others().length === 1)
    expect(guest.errors).toEqual([])
  })

  it.each([
    ['missing', undefined, ['ERR_BEHIND']],
    ['damaged', Uint8Array.of(1, 1), ['ERR_INVALID_VALUE', 'ERR_BEHIND']],
  ])('reports a %s update that hides later text, and accepts new text', async (_, value, errors) => {
    const { store } = await startStore()
    await putAll(store, updatesOf('abc'))
    await (value ? store.put('#old1001.0.1', value) : store.delete('#old1001.0.1'))
    const ada = await open(store)
    await ada.type('!')
    await eventually(() => ada.errors.includes('ERR_BEHIND'))
    expect(ada.errors).toEqual(errors)
    expect(await read(store)).toBe('a!')
  })

  it('sends a pending update of another provider once its dependencies arrive from the store', async () => {
    const { store } = await startStore()
    const [first, second] = updatesOf('ab')
    const ada = await open(store)
    Y.applyUpdate(ada.doc, second!, 'y-indexeddb')
    await putAll(store, [first!])
    await (await open(store)).shows('ab')
  })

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
    // A slow machine also gives `connecting` first.
    expect(events.slice(-8)).toEqual([
      status('connected'),
      true,
      true,
      true,
      false,
      status('disconnected'),
      false,
      false,
    ])
  })

  it('emits the events of a lost connection in the same order as y-websocket', async () => {
    const { url } = await startStore()
    const line = await startLine(url)
    const { provider } = await open(remote(line.url))
    const statuses: ProviderStatus[] = []
    provider.on('status', ({ status }) => statuses.push(status))
    line.down()
    await eventually(() => provider.wsconnecting)
    line.up()
    await eventually(() => provider.wsconnected)
    expect(statuses).toEqual(['disconnected', 'connecting', 'connected'])
  })

  it('emits events for disconnect and connect', async () => {
    const { provider } = await open((await startStore()).store)
    const statuses: ProviderStatus[] = []
    provider.on('status', ({ status }) => statuses.push(status))
    provider.disconnect()
    provider.connect()
    await eventually(() => provider.synced)
    expect(statuses).toEqual(['disconnected', 'connecting', 'connected'])
  })

  it('notifies a listener that it is still connecting', async () => {
    const { provider } = new Editor(remote(NO_NODE))
    expect(await new Promise((resolve) => provider.once('status', resolve))).toEqual({ status: 'connecting' })
  })

  it('exchanges nothing before connect', async () => {
    const { store } = await startStore()
    const bob = await open(store)
    const ada = new Editor(store, undefined, { connect: false })
    ada.text.insert(0, 'a')
    await bob.type('b')
    expect(await read(store)).toBe('b')
    expect(ada.text.toString()).toBe('a')
    ada.provider.connect()
    await eventually(() => ada.text.length === 2 && bob.text.length === 2)
  })

  it('saves the edits before disconnect, and keeps later ones for connect', async () => {
    const { store } = await startStore()
    const ada = await open(store)
    ada.text.insert(0, 'before')
    ada.provider.disconnect()
    await ada.saved()
    ada.text.insert(6, ' after')
    expect(await read(store)).toBe('before')
    ada.provider.connect()
    await ada.saved()
    expect(await read(store)).toBe('before after')
  })

  it('reports that destroy has not saved edits that waited for connect', async () => {
    const { store } = await startStore()
    const ada = new Editor(store, undefined, { connect: false })
    ada.text.insert(0, 'private')
    expect(await ada.provider.destroy()).toBe(false)
    expect(await store.count()).toBe(0)
    expect(ada.provider.connect).toThrow('destroyed')
  })

  it('downloads only the changes when it connects again', async () => {
    const { url, store } = await startStore()
    const bob = await open(store)
    await bob.type(MANY.repeat(1_000))
    const kv = startClient(url)
    const ada = await open(kv.sub(PREFIX))
    // The node sends one cursor to all new watches, so the one after that of `ready` shows when the provider has it.
    const watch = kv.watch('other')
    const { value: ready } = await watch.next()
    await eventually(() => watch.cursor !== ready.cursor)
    ada.provider.disconnect()
    await bob.type('!')
    const before = trafficOf(kv)
    ada.provider.connect()
    await ada.shows(bob.text.toString())
    expect(trafficOf(kv) - before).toBeLessThan(2_000)
  })

  it('shows cursors in the same awareness after disconnect and connect', async () => {
    const { store } = await startStore()
    const [ada, bob] = [await open(store), await open(store)]
    ada.provider.awareness.setLocalState({ name: 'Ada' })
    bob.provider.awareness.setLocalState({ name: 'Bob' })
    await eventually(() => ada.others().length + bob.others().length === 2)
    ada.provider.disconnect()
    expect(ada.others()).toEqual([])
    await bob.type('a round trip')
    expect(bob.others()).toEqual([])
    ada.provider.connect()
    await eventually(() => ada.others().length + bob.others().length === 2)
  })

  it('uses the awareness of the application, and leaves it to the next provider', async () => {
    const { store } = await startStore()
    const doc = new Y.Doc()
    atEnd(() => doc.destroy())
    const awareness = new Awareness(doc)
    awareness.setLocalState({ name: 'Ada' })
    await (await open(store, doc, { awareness })).provider.destroy()
    const bob = await open(store)
    expect((await open(store, doc, { awareness })).provider.awareness).toBe(awareness)
    await eventually(() => bob.others().join() === 'Ada')
  })

  it('shows a newcomer who is there, and removes and shows again an editor that leaves and returns', async () => {
    const { store } = await startStore()
    const ada = await open(store)
    for (const name of ['A', 'Ad', 'Ada']) ada.provider.awareness.setLocalState({ name })
    const states = (await open(store)).provider.awareness.getStates()
    await eventually(() => states.get(ada.doc.clientID)?.name === 'Ada')
    await ada.provider.destroy()
    await eventually(() => !states.has(ada.doc.clientID))
    new Editor(store, ada.doc).provider.awareness.setLocalState({ name: 'Ada again' })
    await eventually(() => states.get(ada.doc.clientID)?.name === 'Ada again')
  })

  it('works in the reactive state of Vue', async () => {
    const { url, store } = await startStore()
    const state = reactive({ store: remote(url), doc: new Y.Doc(), provider: undefined as unknown })
    state.provider = new Editor(state.store, state.doc as Y.Doc).provider
    const provider = state.provider as HearsayProvider
    expect(isProxy(state.doc)).toBe(true)
    await provider.whenSynced
    state.doc.getText().insert(0, 'vue')
    expect(provider.hasUnsavedChanges).toBe(true)
    const bob = await open(store)
    await bob.shows('vue')
    await bob.type('!')
    await eventually(() => state.doc.getText().toString() === 'vue!')
  })

  it('has typed events, and allows those of other providers', () => {
    const { provider } = new Editor(remote(NO_NODE), undefined, { connect: false })
    provider.on('status', (event) => expectTypeOf(event).toEqualTypeOf<{ status: ProviderStatus }>())
    provider.once('error', (error) => expectTypeOf(error).toEqualTypeOf<HearsayError>())
    provider.on('status', (_: { status: 'connected' | 'disconnected' }) => {})
    provider.on('reload', (_: Y.Doc) => {})
    void new Promise<void>((resolve) => provider.once('synced', resolve))
    // @ts-expect-error The argument is a boolean.
    provider.on('saved', (isSaved) => isSaved.length)
  })

  it('emits saved after every edit', async () => {
    const ada = await open((await startStore()).store)
    const saved: boolean[] = []
    ada.provider.on('saved', (isSaved) => saved.push(isSaved))
    for (const letter of 'abc') await ada.type(letter)
    expect(saved).toEqual([false, true, false, true, false, true])
  })

  it('sends earlier edits and those of another provider, but no copy of what the store has', async () => {
    const { store } = await startStore()
    const doc = new Y.Doc()
    updatesOf('before', doc)
    await (await open(store, doc)).saved()
    const reloaded = new Editor(store)
    Y.applyUpdate(reloaded.doc, Y.encodeStateAsUpdate(doc), 'y-indexeddb')
    await reloaded.saved()
    expect(await read(store)).toBe('before')
    expect(await store.count()).toBe(1)
  })

  it('stores nothing for visits that end before or after their first sync', async () => {
    const { store } = await startStore()
    const [first, second] = [new Y.Doc(), new Y.Doc()]
    // Each reader deletes the loser of these two values, though no update lists that delete.
    for (const doc of [first, second]) doc.getMap('title').set('is', doc.clientID)
    await putAll(store, [...updatesOf(MANY), Y.encodeStateAsUpdate(first), Y.encodeStateAsUpdate(second)])
    const cached = new Y.Doc()
    Y.applyUpdate(cached, Y.encodeStateAsUpdate((await open(store)).doc))
    const before = await store.keys().toArray()
    expect(await new Editor(store, cached).provider.destroy()).toBe(true)
    expect(await (await open(store, cached)).provider.destroy()).toBe(true)
    expect(await store.keys().toArray()).toEqual(before)
  })

  it('stores no echo if a document has two providers, as after a double render', async () => {
    const { url, store } = await startStore()
    const [kv, doc] = [remote(url), new Y.Doc()]
    const twins = [await open(kv, doc), await open(kv, doc)]
    await (await open(store)).type('once')
    await twins[0]!.shows('once')
    for (const { provider } of twins) await provider.destroy()
    expect(await store.count()).toBe(1)
  })

  it('keeps the old versions of a document with gc: false', async () => {
    const { store } = await startStore()
    const doc = new Y.Doc({ gc: false })
    doc.getText().insert(0, 'draft')
    const version = Y.snapshot(doc)
    doc.getText().delete(0, 5)
    await (await open(store, doc)).saved()
    const reader = await open(store, new Y.Doc({ gc: false }))
    expect(Y.createDocFromSnapshot(reader.doc, version).getText().toString()).toBe('draft')
  })

  it.each(['ERR_TIMEOUT', 'ERR_DISK_FULL', 'ERR_CLOSED'] as const)('reports %s, and writes again', async (code) => {
    const { store } = await startStore()
    let fails = true
    const failure = new HearsayError(code, code)
    const ada = await open(withBatch(store, (all) => (fails ? Promise.reject(failure) : store.batch(all))))
    const saved: boolean[] = []
    ada.provider.on('saved', (isSaved: boolean) => saved.push(isSaved))
    ada.text.insert(0, 'kept')
    await eventually(() => saved.length === 1)
    fails = false
    await eventually(() => saved.length === 2)
    expect(saved).toEqual([false, true])
    expect(ada.errors).toEqual([code])
    expect(await read(store)).toBe('kept')
  })

  it('saves many edits of an outage as one update, after the one that failed', async () => {
    const { store } = await startStore()
    let isFull = true
    const failure = new HearsayError('ERR_DISK_FULL', 'full')
    const ada = await open(withBatch(store, (all) => (isFull ? Promise.reject(failure) : store.batch(all))))
    ada.text.insert(0, '!')
    await eventually(() => ada.errors.length > 0)
    updatesOf(MANY, ada.doc)
    isFull = false
    await ada.saved()
    expect(await store.count()).toBe(2)
    expect(await read(store)).toBe(`!${MANY}`)
  })

  it('reports that destroy could not save, and keeps retrying', async () => {
    const { store } = await startStore()
    let fails = true
    const failure = new HearsayError('ERR_UNREACHABLE', 'no node')
    const ada = await open(withBatch(store, (all) => (fails ? Promise.reject(failure) : store.batch(all))))
    ada.text.insert(0, 'late')
    expect(await ada.provider.destroy()).toBe(false)
    fails = false
    await (await open(store)).shows('late')
  })

  it('reports unsaved changes before it has reached a node', async () => {
    const node = await startNode()
    await node.close()
    const ada = new Editor(startClient(node.url, { timeout: 50 }))
    const saved: boolean[] = []
    ada.provider.on('saved', (isSaved: boolean) => saved.push(isSaved))
    ada.text.insert(0, 'early')
    await eventually(() => saved.length > 0)
    expect(saved).toEqual([false])
    expect(ada.provider.synced).toBe(false)
  })

  it('saves a draft after destroy has timed out waiting for a node', async () => {
    const { url, store } = await startStore()
    const line = await startLine(url)
    line.down()
    const draft = new Y.Doc()
    draft.getText().insert(0, 'draft')
    expect(await new Editor(remote(line.url, { timeout: 50 }), draft).provider.destroy()).toBe(false)
    line.up()
    await (await open(store)).shows('draft')
  })

  it.each([
    ['of a text', (doc: Y.Doc, fail: () => void) => doc.getText().observe(fail)],
    ['of the event update', (doc: Y.Doc, fail: () => void) => doc.on('update', fail)],
  ])('reports an observer %s that throws, and keeps working', async (_, observe) => {
    const { store } = await startStore()
    const [ada, bob] = [await open(store), await open(store)]
    observe(ada.doc, () => {
      if (ada.text.toString() === '{') throw new SyntaxError('no JSON')
    })
    const reported = new Promise<HearsayError>((resolve) => ada.provider.once('error', resolve))
    await bob.type('{')
    expect((await reported).cause).toBeInstanceOf(SyntaxError)
    await ada.type('}')
    await bob.shows('{}')
  })

  it.each([
    ['a circular object in a map', (doc: Y.Doc) => doc.getMap('bad').set('key', circular())],
    ['a bigint in an embed', (doc: Y.Doc) => doc.getText('bad').insertEmbed(0, { id: 1n })],
  ])('reports %s, and saves the waiting edits once it is deleted', async (_, insert) => {
    const { store } = await startStore()
    const ada = await open(store)
    insert(ada.doc)
    ada.text.insert(0, 'later')
    await eventually(() => ada.errors.length > 0)
    expect(ada.errors).toEqual(['ERR_INVALID_VALUE'])
    expect(ada.provider.hasUnsavedChanges).toBe(true)
    const bad = ada.doc.share.get('bad')
    if (bad instanceof Y.Map) bad.clear()
    if (bad instanceof Y.Text) bad.delete(0, bad.length)
    await ada.saved()
    expect(await read(store)).toBe('later')
  })

  it('reports that destroy has not saved content that cannot be encoded, and leaves the document usable', async () => {
    const { store } = await startStore()
    const ada = await open(store)
    await ada.type('kept')
    ada.doc.getMap('bad').set('key', circular())
    ada.provider.disconnect()
    ada.provider.connect()
    const destroyed = ada.provider.destroy()
    ada.doc.getMap('bad').clear()
    ada.text.delete(0, ada.text.length)
    expect(await destroyed).toBe(false)
    expect(ada.errors).toEqual(['ERR_INVALID_VALUE'])
    expect(await read(store)).toBe('kept')
  })

  it('rejects whenSynced at an early destroy', async () => {
    const { provider } = new Editor(remote(NO_NODE))
    await provider.destroy()
    await expect(provider.whenSynced).rejects.toMatchObject({ code: 'ERR_ABORTED' })
  })

  it('leaves whenSynced pending after an early destroy until its mirror is closed', async () => {
    const { editor, mirror } = startDevice(NO_NODE, scratchFolder())
    await editor.provider.destroy()
    expect(await Promise.race([editor.provider.whenSynced, setImmediate('pending')])).toBe('pending')
    await mirror.close()
    await expect(editor.provider.whenSynced).rejects.toBe(await mirror.closed)
  })

  it('reports a listener of its own events or of the awareness that throws', async () => {
    const { store } = await startStore()
    const ada = new Editor(store)
    ada.provider.once('synced', () => JSON.parse('{'))
    await ada.provider.whenSynced
    ada.provider.awareness.once('change', () => JSON.parse('['))
    ;(await open(store)).provider.awareness.setLocalState({ name: 'Bob' })
    await eventually(() => ada.errors.length === 2)
    expect(ada.others()).toEqual(['Bob'])
  })

  it('reports an undecodable update, leaves it in the store, and continues', async () => {
    const { store } = await startStore()
    await putAll(store, updatesOf(MANY))
    await store.put('#bad.0.1', updatesOf('y')[0]!.slice(0, -1))
    const ada = await open(store)
    await store.publish('#', Uint8Array.of(9, 9))
    await ada.type('!')
    await eventually(async () => (await store.count()) < 5)
    expect(ada.errors[0]).toBe('ERR_INVALID_VALUE')
    expect(ada.errors.length).toBe(2)
    expect(await store.has('#bad.0.1')).toBe(true)
    expect(await read(store)).toBe(`${MANY}!`)
  })

  it('reports an update in the V2 format, and keeps it out of compactions', async () => {
    const { store } = await startStore()
    await putAll(store, updatesOf(MANY))
    await store.put('#v2.0.1', Y.convertUpdateFormatV1ToV2(updatesOf('y')[0]!))
    const ada = await open(store)
    await ada.type('!')
    await eventually(async () => (await store.count()) < 5)
    expect(ada.errors).toEqual(['ERR_INVALID_VALUE'])
    expect(await store.has('#v2.0.1')).toBe(true)
  })

  it.each([
    ['a wrong length', [1, 9, 1, 99, 123, 125]],
    ['invalid UTF-8', [1, 9, 1, 3, 34, 255, 34]],
    ['a byte order mark', [1, 9, 1, 5, 239, 187, 191, 123, 125]],
    ['a huge number', [1, ...Array(9).fill(255), 1, 1, 2, 123, 125]],
  ])('does not blame a listener for an awareness message with %s', async (_, message) => {
    const { store } = await startStore()
    const ada = await open(store)
    await store.publish('#', Uint8Array.from(message))
    await eventually(() => ada.errors.length > 0)
    expect(ada.errors).toEqual(['ERR_INVALID_VALUE'])
  })

  it('lets a token read without a write, and reports what a token may not do', async () => {
    const node = await startNode({ secret: 'S'.repeat(40) })
    await putAll(node.sub('text/', bytes), updatesOf(MANY))
    const kv = startClient(node.url, { token: await node.token({ name: 'guest', read: 'text/' }) })
    const guest = await open(kv.sub('text/'))
    await (await open(node.sub('text/'))).type('!')
    await guest.shows(`${MANY}!`)
    expect(await guest.provider.destroy()).toBe(true)
    expect(guest.errors).toEqual([])
    const writer = await open(kv.sub('text/'))
    writer.text.insert(0, 'no')
    expect(await writer.provider.destroy()).toBe(false)
    expect(writer.errors[0]).toBe('ERR_NOT_ALLOWED')
    await expect(open(kv.sub('other/'))).rejects.toMatchObject({ code: 'ERR_NOT_ALLOWED' })
  })

  it('ends with an error when its client is closed', async () => {
    const kv = startClient((await startStore()).url)
    const ada = await open(kv.sub(PREFIX))
    await kv.close()
    await eventually(() => ada.errors.length > 0)
    expect(ada.errors).toEqual(['ERR_CLOSED'])
    expect(ada.provider.status).toBe('disconnected')
  })

  it('follows the store again when a token allows it', async () => {
    const node = await startNode({ secret: 'S'.repeat(40) })
    await putAll(node.sub(PREFIX, bytes), updatesOf('a'))
    const line = await startLine(node.url)
    let token = await node.token({ name: 'ada', read: 'other/' })
    const ada = new Editor(remote(line.url, { token: () => token }))
    await expect(ada.provider.whenSynced).rejects.toMatchObject({ code: 'ERR_NOT_ALLOWED' })
    token = await node.token({ name: 'ada', read: PREFIX })
    line.down()
    line.up()
    await ada.shows('a')
  })

  it('rejects a document from another copy of Yjs', async () => {
    const { store } = await startStore()
    expect(() => new HearsayProvider(store, {} as Y.Doc)).toThrow('this copy of yjs')
  })

  it('refuses the awareness of another document', () => {
    const other = new Y.Doc()
    atEnd(() => other.destroy())
    expect(() => new Editor(remote(NO_NODE), new Y.Doc(), { awareness: new Awareness(other) })).toThrow('of this doc')
  })

  it('bundles for browsers', async () => {
    expect(await bundle('src/adapters/yjs.ts')).not.toMatch(/["`]node:/)
  })
})
