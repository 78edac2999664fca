/** The manual's recipes for user interfaces and editors, in jsdom. */

// This comes first, because it would add its globals only to `window` if there were one.
import 'fake-indexeddb/auto'
import 'global-jsdom/register'
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Editor, Node } from '@tiptap/core'
import { Collaboration } from '@tiptap/extension-collaboration'
import { CollaborationCaret } from '@tiptap/extension-collaboration-caret'
import { offline } from 'hearsay/offline'
import { HearsayProvider } from 'hearsay/yjs'
import { schema } from 'prosemirror-schema-basic'
import { EditorState } from 'prosemirror-state'
import { EditorView } from 'prosemirror-view'
import Quill from 'quill'
import { createElement, useSyncExternalStore } from 'react'
import { createRoot } from 'react-dom/client'
import { readable } from 'svelte/store'
import { createApp, shallowRef } from 'vue'
import { IndexeddbPersistence } from 'y-indexeddb'
import { yCursorPlugin, ySyncPlugin } from 'y-prosemirror'
import { QuillBinding } from 'y-quill'
import * as Y from 'yjs'
import { a, client, until } from './cluster.js'

const newElement = () => document.body.appendChild(document.createElement('div'))
const textOf = (snapshot) => [...snapshot.values()].join()

/** Each shows the values of a mirror in an element. */
const FRAMEWORKS = {
  React(notes, element) {
    const Notes = () => textOf(useSyncExternalStore(notes.subscribe, notes.snapshot))
    createRoot(element).render(createElement(Notes))
  },
  Vue(notes, element) {
    const all = shallowRef(notes.snapshot())
    notes.subscribe(() => {
      all.value = notes.snapshot()
    })
    createApp(() => textOf(all.value)).mount(element)
  },
  Svelte(notes, element) {
    const all = readable(notes.snapshot(), (set) => notes.subscribe(() => set(notes.snapshot())))
    all.subscribe((snapshot) => element.replaceChildren(textOf(snapshot)))
  },
}
const MIRRORS = {
  plain: (prefix) => client.mirror(prefix),
  offline: (prefix) => offline(client, { name: prefix, prefix, folder: `device-${process.pid}` }),
}

for (const [framework, show] of Object.entries(FRAMEWORKS))
  for (const [kind, open] of Object.entries(MIRRORS))
    test(`${framework} with the ${kind} mirror`, async () => {
      const prefix = `${framework}/${kind}/`
      const element = newElement()
      show(open(prefix), element)
      for (const text of ['first', 'second']) {
        await a.put(`${prefix}note`, text)
        await until(() => element.textContent === text)
      }
    })

/** Each opens an editor in an element, and returns a function that types into it. */
const EDITORS = {
  Tiptap(provider, element) {
    const extensions = [
      Node.create({ name: 'doc', topNode: true, content: 'paragraph+' }),
      Node.create({ name: 'paragraph', content: 'text*', renderHTML: () => ['p', 0] }),
      Node.create({ name: 'text' }),
      Collaboration.configure({ document: provider.doc }),
      CollaborationCaret.configure({ provider, user: { name: 'Ada', color: '#0b7a75' } }),
    ]
    const editor = new Editor({ element, extensions })
    return (text) => editor.commands.insertContent(text)
  },
  ProseMirror({ doc, awareness }, element) {
    const plugins = [ySyncPlugin(doc.getXmlFragment()), yCursorPlugin(awareness)]
    const view = new EditorView(element, { state: EditorState.create({ schema, plugins }) })
    return (text) => view.dispatch(view.state.tr.insertText(text))
  },
  Quill({ doc, awareness }, element) {
    const { quill } = new QuillBinding(doc.getText(), new Quill(element), awareness)
    return (text) => quill.insertText(0, text)
  },
}

for (const [name, open] of Object.entries(EDITORS))
  test(name, async () => {
    const [one, two] = [a, client].map((store) => {
      const element = newElement()
      return { element, type: open(new HearsayProvider(store.sub(`${name}/`), new Y.Doc()), element) }
    })
    one.type('hello')
    await until(() => two.element.textContent.includes('hello'))
    two.type('again')
    await until(() => one.element.textContent.includes('again'))
  })

test('y-indexeddb', async () => {
  const earlier = await new IndexeddbPersistence('plan', new Y.Doc()).whenSynced
  earlier.doc.getText().insert(0, 'hello')
  await earlier.destroy()
  const writer = new HearsayProvider(client.sub('plan/'), new Y.Doc())
  await writer.whenSynced
  await new IndexeddbPersistence('plan', writer.doc).whenSynced
  assert.equal(await writer.destroy(), true)
  const { doc } = new HearsayProvider(a.sub('plan/'), new Y.Doc())
  await until(() => doc.getText().toString() === 'hello')
})
