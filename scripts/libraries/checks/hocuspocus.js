/** Two Hocuspocus servers that share a document through their Redis extension, each at its own node. */

import { once } from 'node:events'
import { test } from 'node:test'
import { Redis } from '@hocuspocus/extension-redis'
import { HocuspocusProvider, HocuspocusProviderWebsocket } from '@hocuspocus/provider'
import { Server } from '@hocuspocus/server'
import { createClient } from 'redis'
import WebSocket from 'ws'
import { a, b, replicated, until } from './cluster.js'

const clients = await Promise.all([a, b].map((node) => createClient({ url: node.redisUrl }).connect()))
await a.setVoters(['a'])

test('Hocuspocus shows the edits of both servers, and each server saves them', async () => {
  let saved = ''
  const onStoreDocument = async ({ document }) => {
    saved = document.getText().toString()
  }
  const openEditor = async ({ redisUrl }) => {
    const extensions = [new Redis({ port: Number(new URL(redisUrl).port) })]
    const { httpServer } = new Server({ quiet: true, debounce: 50, extensions, onStoreDocument })
    await once(httpServer.listen(0, '127.0.0.1'), 'listening')
    const url = `ws://127.0.0.1:${httpServer.address().port}`
    const websocketProvider = new HocuspocusProviderWebsocket({ url, WebSocketPolyfill: WebSocket })
    const provider = new HocuspocusProvider({ websocketProvider, name: 'plan' })
    provider.attach()
    await until(() => provider.isSynced)
    return provider.document.getText()
  }
  const texts = [await openEditor(a), await openEditor(b)]
  for (const [at, text] of texts.entries()) {
    text.insert(0, 'x')
    await until(() => texts.every(({ length }) => length === at + 1))
    await until(() => saved.length === at + 1)
    // A server skips its save while the other one has the lock.
    for (const client of clients) await until(async () => (await client.exists('hocuspocus:plan:lock')) === 0)
    await replicated()
  }
})
