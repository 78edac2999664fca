/** The listeners of a provider never see the async context of the request that has caused their event. */

import { AsyncLocalStorage } from 'node:async_hooks'
import { expect, it } from 'vitest'
import * as Y from 'yjs'
import { HearsayProvider } from '../../../src/adapters/yjs.ts'
import { atEnd } from '../../support/cleanup.ts'
import { startClient, startNode } from '../../support/nodes.ts'

it.each(['embedded', 'remote'])('listeners run in the context in which their %s provider was created', async (kind) => {
  const node = await startNode()
  const store = kind === 'embedded' ? node.sub('text/') : startClient(node.url).sub('text/')
  const user = new AsyncLocalStorage<string>()
  atEnd(() => user.disable())
  const reader = user.run('ada', () => new HearsayProvider(store, new Y.Doc()))
  const writer = user.run('bob', () => new HearsayProvider(store, new Y.Doc()))
  atEnd(() => Promise.all([reader.destroy(), writer.destroy()]))
  const seen = new Set<string>()
  reader.on('sync', () => seen.add(`sync as ${user.getStore()}`))
  reader.doc.on('update', () => seen.add(`update as ${user.getStore()}`))
  reader.awareness.on('change', () => seen.add(`awareness as ${user.getStore()}`))
  await Promise.all([reader.whenSynced, writer.whenSynced])
  user.run('bob', () => writer.doc.getText().insert(0, 'a'))
  user.run('bob', () => writer.awareness.setLocalState({ name: 'bob' }))
  await expect.poll(() => seen).toEqual(new Set(['sync as ada', 'update as ada', 'awareness as ada']))
})
