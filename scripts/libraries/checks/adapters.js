/** Each adapter with its library, on an embedded node and on a client of another node. */

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import fastifyCookie from '@fastify/cookie'
import fastifySession from '@fastify/session'
import express from 'express'
import { rateLimit } from 'express-rate-limit'
import session from 'express-session'
import fastify from 'fastify'
import { KeyvHearsay } from 'hearsay/keyv'
import { HearsayLevel } from 'hearsay/level'
import { RateLimitStore } from 'hearsay/rate-limit'
import { SessionStore } from 'hearsay/session'
import { createAdapter } from 'hearsay/socket.io'
import { HearsayProvider } from 'hearsay/yjs'
import Keyv from 'keyv'
import { Server } from 'socket.io'
import { io } from 'socket.io-client'
import * as Y from 'yjs'
import { a, checkSharedLimit, client, LIMIT, replicated, serve, until } from './cluster.js'

const STORES = [a, client]
const SESSIONS = { secret: 's'.repeat(32), saveUninitialized: false, cookie: { secure: false, maxAge: 600_000 } }

async function visit(url, cookie = '') {
  const response = await fetch(url, { headers: { cookie } })
  return { text: await response.text(), cookie: response.headers.get('set-cookie')?.split(';')[0] }
}

async function checkSessions([one, two]) {
  const ada = await visit(`${one}/login/ada`)
  assert.equal((await visit(two, ada.cookie)).text, 'ada')
  const eve = await visit(`${two}/login/eve`, ada.cookie)
  assert.equal((await visit(one, eve.cookie)).text, 'eve')
  await visit(`${one}/logout`, eve.cookie)
  assert.equal((await visit(two, eve.cookie)).text, 'nobody')
}

test('express-session', async () => {
  const start = async (store) => {
    const app = express().use(session({ ...SESSIONS, resave: false, store: new SessionStore(store) }))
    app.get('/', (request, response) => response.send(request.session.user ?? 'nobody'))
    app.get('/login/:user', (request, response) =>
      request.session.regenerate(() => {
        request.session.user = request.params.user
        request.session.save(() => response.end())
      }),
    )
    app.get('/logout', (request, response) => request.session.destroy(() => response.end()))
    return (await serve(app)).url
  }
  await checkSessions(await Promise.all(STORES.map(start)))
})

test('@fastify/session', async (t) => {
  const start = (store) => {
    const app = fastify().register(fastifyCookie)
    app.register(fastifySession, {
      ...SESSIONS,
      store: new SessionStore(store, { prefix: 'fastify/', touchAfter: 60_000 }),
    })
    app.get('/', async (request) => request.session.user ?? 'nobody')
    app.get('/login/:user', async (request) => {
      await request.session.regenerate()
      request.session.user = request.params.user
      return 'welcome'
    })
    app.get('/logout', (request) => request.session.destroy().then(() => 'bye'))
    app.get('/slow', async (request) => {
      await visit(request.query.meanwhile, request.headers.cookie)
      request.session.user = 'slow'
      return 'done'
    })
    return app.listen({ host: '127.0.0.1', port: 0 })
  }
  const [one, two] = await Promise.all(STORES.map(start))
  await checkSessions([one, two])
  const hasGenerations = 'compareAndSet' in fastifySession.MemoryStore.prototype
  for (const path of hasGenerations ? ['/logout', '/login/eve'] : ['/logout'])
    await t.test(`a slow request does not undo ${path}`, async () => {
      const { cookie } = await visit(`${one}/login/ada`)
      await visit(`${one}/slow?meanwhile=${two}${path}`, cookie)
      assert.equal((await visit(one, cookie)).text, 'nobody')
    })
  if (!hasGenerations) return
  await t.test('a request without a change writes nothing', async () => {
    const { cookie } = await visit(`${one}/login/ada`)
    const before = await a.scan('fastify/').toArray()
    await visit(one, cookie)
    assert.deepEqual(await a.scan('fastify/').toArray(), before)
  })
})

test('express-rate-limit', async () => {
  const start = async (store) => {
    const limiter = rateLimit({ limit: LIMIT, windowMs: 600_000, store: new RateLimitStore(store) })
    const { url } = await serve(express().use(limiter, (_, response) => response.end()))
    return () => fetch(url)
  }
  await checkSharedLimit(await Promise.all(STORES.map(start)))
})

test('keyv', async () => {
  const [one, two] = STORES.map(
    (store) => new Keyv({ store: new KeyvHearsay(store.sub('cache/')), namespace: 'pages' }),
  )
  await one.set('a', { title: 'A' }, 600_000)
  await one.setMany([{ key: 'b', value: 2 }])
  await replicated()
  assert.deepEqual(await two.get(['a', 'b', 'c']), [{ title: 'A' }, 2, undefined])
  assert.equal(await two.delete('a'), true)
  const entries = []
  for await (const entry of two.iterator()) entries.push(entry)
  assert.deepEqual(entries, [['b', 2]])
  await two.clear()
  assert.equal(await two.has('b'), false)
})

test('abstract-level', async () => {
  const [one, two] = STORES.map((store) =>
    new HearsayLevel(store.sub('level/')).sublevel('users', { valueEncoding: 'json' }),
  )
  await one.batch(['ada', 'bob', 'cy'].map((key, value) => ({ type: 'put', key, value })))
  await replicated()
  assert.deepEqual(await two.getMany(['bob', 'eve']), [1, undefined])
  assert.deepEqual(await two.keys({ gt: 'ada', reverse: true }).all(), ['cy', 'bob'])
  await two.clear()
  assert.equal(await two.get('ada'), undefined)
})

test('socket.io', async () => {
  const [near, far] = [await serve(), await serve()]
  const one = new Server(near.server, { adapter: createAdapter(a) })
  const two = new Server(far.server, { adapter: createAdapter(client) })
  two.on('ping', (answer) => answer('pong'))
  const browser = io(far.url, { transports: ['websocket'] }).on('question', (answer) => answer('yes'))
  await until(async () => (await one.fetchSockets()).length === 1)
  one.socketsJoin('room')
  one.to('room').emit('news', Buffer.from('bytes'))
  assert.deepEqual(await once(browser, 'news'), [Buffer.from('bytes')])
  assert.deepEqual(await one.timeout(30_000).emitWithAck('question'), ['yes'])
  assert.deepEqual(await one.serverSideEmitWithAck('ping'), ['pong'])
})

test('yjs and y-protocols', async () => {
  const [one, two] = STORES.map((store) => new HearsayProvider(store.sub('text/'), new Y.Doc()))
  one.doc.getText().insert(0, 'hello')
  one.awareness.setLocalStateField('user', 'ada')
  await until(() => two.doc.getText().toString() === 'hello')
  await until(() => two.awareness.getStates().get(one.doc.clientID)?.user === 'ada')
  two.doc.getText().delete(0, 1)
  assert.equal(await two.destroy(), true)
  await until(() => one.doc.getText().toString() === 'ello')
})
