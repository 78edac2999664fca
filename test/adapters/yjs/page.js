/** A page with real editors: Lexical under React, as its own documentation sets it up, or CodeMirror. */

import { EditorView } from '@codemirror/view'
import { LexicalCollaboration } from '@lexical/react/LexicalCollaborationContext'
import { CollaborationPlugin } from '@lexical/react/LexicalCollaborationPlugin'
import { LexicalComposer } from '@lexical/react/LexicalComposer'
import { ContentEditable } from '@lexical/react/LexicalContentEditable'
import { LexicalErrorBoundary } from '@lexical/react/LexicalErrorBoundary'
import { RichTextPlugin } from '@lexical/react/LexicalRichTextPlugin'
import { createElement as h, StrictMode } from 'react'
import { createRoot } from 'react-dom/client'
import { yCollab } from 'y-codemirror.next'
import * as Y from 'yjs'
import { HearsayProvider } from '../../../src/adapters/yjs.ts'
import { bytes, connect } from '../../../src/client/index.browser.ts'
import { offline } from '../../../src/offline/browser/index.ts'

function addBox(id) {
  return document.body.appendChild(Object.assign(document.createElement('div'), { id }))
}

/** With `isDevice`, the text is kept in IndexedDB. The provider is `providers[name]`. */
export async function showLexical(name, url, { isFirst = false, isDevice = false } = {}) {
  const kv = connect(url, { codec: bytes })
  const mirror = isDevice ? await offline(kv, { prefix: 'text/', name, onError() {} }).ready : undefined
  const providerFactory = (id, docs) => {
    docs.set(id, new Y.Doc())
    providers[name] = new HearsayProvider(kv.sub('text/'), docs.get(id), { connect: false, mirror })
    return providers[name]
  }
  const editor = h(
    LexicalComposer,
    { initialConfig: { namespace: name, editorState: null, onError: reportError } },
    h(RichTextPlugin, { contentEditable: h(ContentEditable), ErrorBoundary: LexicalErrorBoundary }),
    h(CollaborationPlugin, { id: 'text', providerFactory, shouldBootstrap: isFirst, username: name }),
  )
  createRoot(addBox(name)).render(h(StrictMode, null, h(LexicalCollaboration, null, editor)))
}

export async function showCodeMirror(name, url) {
  const doc = new Y.Doc()
  const provider = new HearsayProvider(connect(url).sub('text/'), doc)
  provider.awareness.setLocalStateField('user', { name })
  providers[name] = provider
  new EditorView({ parent: addBox(name), extensions: [yCollab(doc.getText(), provider.awareness)] })
  await provider.whenSynced
}

export const providers = {}
