/** The Yjs provider in typical programs: services that store a document, subclasses, React effects, and visitors of rich text. */

import { setImmediate } from 'node:timers/promises'
import { expect, it } from 'vitest'
import * as Y from 'yjs'
import { HearsayProvider } from '../../../src/adapters/yjs.ts'
import { HearsayError } from '../../../src/core/errors.ts'
import { atEnd, describeTogether } from '../../support/cleanup.ts'
import { Editor, NO_NODE, open, putAll, read, remote, startStore, updatesOf, withBatch } from './editors.ts'

async function deletedDocument() {
  const { store } = await startStore()
  const ada = await open(store)
  await ada.type('plan')
  await ada.provider.destroy()
  await store.deletePrefix('#')
  return { store, doc: ada.doc }
}

/** Two authors have made overlapping ranges bold, so each reader deletes a redundant mark. */
async function richText() {
  const { store } = await startStore()
  const [plain] = updatesOf(['one two three'])
  const updates = [3, 7].map((length) => {
    const doc = new Y.Doc()
    Y.applyUpdate(doc, plain!)
    doc.getText().format(0, length, { bold: true })
    return Y.encodeStateAsUpdate(doc)
  })
  await putAll(store, updates)
  return store
}

describeTogether('a deleted document', () => {
  it('is stored again by a provider that is destroyed immediately', async () => {
    const { store, doc } = await deletedDocument()
    expect(await new HearsayProvider(store, doc).destroy()).toBe(true)
    expect(await read(store)).toBe('plan')
  })

  it('stays deleted under StrictMode, and is reported as unsaved', async () => {
    const { store, doc } = await deletedDocument()
    const errors: string[] = []
    const mount = (): HearsayProvider => {
      const provider = new HearsayProvider(store, doc)
      provider.on('error', ({ code }) => errors.push(code))
      return provider
    }
    const discarded = mount().destroy()
    const provider = mount()
    await Promise.all([discarded, provider.whenSynced])
    expect(await provider.destroy()).toBe(false)
    expect(provider.hasUnsavedChanges).toBe(true)
    expect(errors).toContain('ERR_BEHIND')
    expect(await store.count()).toBe(0)
  })

  it('does not count as saved for an editor that was open', async () => {
    const { store } = await startStore()
    await putAll(store, updatesOf('plan'))
    const ada = await open(store)
    await store.deletePrefix('#')
    await read(store)
    expect(await ada.provider.destroy()).toBe(false)
  })
})

describeTogether('a program', () => {
  it('may retry by calling destroy again', async () => {
    const { store } = await startStore()
    let fails = true
    const failure = new HearsayError('ERR_NOT_ALLOWED', 'no right')
    const ada = await open(withBatch(store, (all) => (fails ? Promise.reject(failure) : store.batch(all))))
    ada.text.insert(0, 'late')
    expect(await ada.provider.destroy()).toBe(false)
    fails = false
    expect(await ada.provider.destroy()).toBe(true)
    expect(await read(store)).toBe('late')
  })

  it('may keep its own state in the members of y-websocket', async () => {
    const { provider } = new Editor((await startStore()).store, undefined, { connect: false })
    const own = { status: 'mine', wsconnected: false, wsconnecting: true, shouldConnect: true }
    Object.assign(provider, own).connect()
    await provider.whenSynced
    expect({ ...provider }).toMatchObject(own)
  })

  it('may override connect, which the provider itself never calls', async () => {
    let calls = 0
    class Subclass extends HearsayProvider {
      override connect(): void {
        calls++
      }
    }
    const provider = new Subclass((await startStore()).store, new Y.Doc())
    atEnd(provider.destroy)
    await provider.whenSynced
    provider.connect()
    expect(calls).toBe(1)
  })

  it('gets no rejection from the provider that StrictMode discards', async () => {
    const store = remote(NO_NODE)
    const { provider } = new Editor(store)
    void provider.destroy()
    new Editor(store)
    expect(await Promise.race([provider.whenSynced, setImmediate('pending')])).toBe('pending')
  })

  it('gets no unhandled rejection if its user leaves before the first sync', async () => {
    const { provider } = new Editor(remote(NO_NODE).sub('left/'))
    const shown = provider.whenSynced.then(String).then(String)
    await provider.destroy()
    // An unhandled rejection would fail the run here.
    await setImmediate()
    await expect(shown).rejects.toMatchObject({ code: 'ERR_ABORTED' })
  })
})

describeTogether('a visitor of rich text', () => {
  it('stores nothing, also when it returns with a cached copy', async () => {
    const store = await richText()
    const visitor = await open(store)
    expect(await visitor.provider.destroy()).toBe(true)
    const cached = new Y.Doc()
    Y.applyUpdate(cached, Y.encodeStateAsUpdate(visitor.doc))
    for (const doc of [visitor.doc, cached]) expect(await (await open(store, doc)).provider.destroy()).toBe(true)
    expect(await store.count()).toBe(2)
  })

  it.each(['connected', 'away'])('saves an edit that only deletes format marks, made while %s', async (when) => {
    const store = await richText()
    const { provider, text, doc } = await open(store)
    if (when === 'away') await provider.destroy()
    text.format(0, text.length, { bold: null })
    await (when === 'away' ? await open(store, doc) : { provider }).provider.destroy()
    expect((await open(store)).text.toDelta()).toEqual([{ insert: 'one two three' }])
  })
})
