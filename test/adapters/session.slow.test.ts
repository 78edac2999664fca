/** `hearsay/session` shares sessions between servers on several nodes, and a logout is never undone. */

import { createServer } from 'node:http'
import { promisify } from 'node:util'
import express from 'express'
import session, { type SessionData } from 'express-session'
import { beforeEach, describe, expect, expectTypeOf, it, onTestFinished, vi } from 'vitest'
import { SessionStore, type SessionStoreOptions } from '../../src/adapters/session.ts'
import type { Client } from '../../src/client/client.ts'
import { string } from '../../src/client/codecs/codec.ts'
import type { Store } from '../../src/client/store/store.ts'
import { unixMsFromHlc } from '../../src/core/model/hybrid-clock.ts'
import type { HearsayNode } from '../../src/node/create-node.ts'
import { fill, SMALL } from '../support/full-store.ts'
import { listen, startClient, startCluster, startNode, until } from '../support/nodes.ts'
import { ODD_KEYS } from './odd-keys.ts'
import { recordCalls } from './store-calls.ts'

let a: HearsayNode<unknown>
let b: HearsayNode<unknown>
let client: Client<unknown>

beforeEach(async () => {
  ;[a, b] = await startCluster('ab', { faults: true })
  client = startClient(b.url, { discover: false })
})

/** Starts a server of express, and returns a function that requests a page with a cookie. */
async function serve(
  store: Store<unknown>,
  storeOptions?: SessionStoreOptions,
): Promise<(path: string, cookie?: string) => Promise<Response>> {
  const options = { secret: 's', resave: false, saveUninitialized: false, cookie: { maxAge: 60_000 } }
  const app = express().use(session({ ...options, store: new SessionStore(store, storeOptions) }))
  app.get('/', (request, response) => void response.send(Reflect.get(request.session, 'user') ?? 'nobody'))
  app.get('/login/:user', (request, response) => void response.send(Object.assign(request.session, request.params).id))
  app.get('/logout', (request, response) => void request.session.destroy(() => response.end()))
  const address = await listen(createServer(app))
  return (path, cookie = '') => fetch(`http://${address}${path}`, { headers: { cookie } })
}

function open(store: Store<unknown>, options?: SessionStoreOptions) {
  const sessions = new SessionStore(store, options)
  return {
    get: promisify(sessions.get.bind(sessions)),
    set: promisify(sessions.set.bind(sessions)),
    compareAndSet: promisify(sessions.compareAndSet.bind(sessions)),
    touch: promisify(sessions.touch.bind(sessions)),
    destroy: promisify(sessions.destroy.bind(sessions)),
    all: promisify(sessions.all.bind(sessions)),
    length: promisify(sessions.length.bind(sessions)),
    clear: promisify(sessions.clear.bind(sessions)),
  }
}

function sessionOf(user: string, expires: Date | null = null): SessionData {
  return { cookie: { originalMaxAge: null, expires }, user } as SessionData
}

describe('hearsay/session', () => {
  it('shows a save that is not awaited to the next read', async () => {
    const sessions = open(client)
    await sessions.set('id', sessionOf('ada'))
    const [, found] = await Promise.all([sessions.set('id', sessionOf('eve')), sessions.get('id')])
    expect(found).toMatchObject({ user: 'eve' })
  })

  it('shows a logout that is not awaited to the next read', async () => {
    const sessions = open(client)
    await sessions.set('id', sessionOf('ada'))
    const [, found] = await Promise.all([sessions.destroy('id'), sessions.get('id')])
    expect(found).toBeNull()
  })

  it('saves a session as it was at the call', async () => {
    const sessions = open(client)
    const reused = sessionOf('ada')
    await Promise.all([sessions.set('first', reused), sessions.set('second', Object.assign(reused, { user: 'eve' }))])
    expect(await sessions.get('first')).toMatchObject({ user: 'ada' })
  })

  it('keeps the marker for the lifetime of the session if a logout is repeated', async () => {
    const sessions = open(client)
    const expires = new Date('2200-01-01')
    await sessions.set('id', sessionOf('ada', expires))
    await sessions.destroy('id')
    await sessions.destroy('id')
    expect((await client.getEntry('session/ended/id'))?.expiresAt).toBeGreaterThan(expires.getTime())
  })

  it('lists a session with its renewed expiry', async () => {
    const sessions = open(client)
    await sessions.set('id', sessionOf('ada', new Date('2200-01-01')))
    await sessions.touch('id', sessionOf('ada', new Date('2300-01-01')))
    expect(await sessions.all()).toEqual({ id: await sessions.get('id') })
  })

  it('saves and ends a session that expires at the latest possible date', async () => {
    const sessions = open(client)
    await sessions.set('id', sessionOf('ada', new Date(8.64e15)))
    expect(await sessions.length()).toBe(1)
    await sessions.destroy('id')
    expect(await sessions.length()).toBe(0)
  })

  it('lets a user log out of a store that has reached its memory limit', async () => {
    const full = await startNode(SMALL)
    const sessions = open(full)
    await sessions.set('id', sessionOf('ada'))
    await fill(full)
    await sessions.destroy('id')
    expect(await full.has('session/live/id')).toBe(false)
    expect(await full.has('session/ended/id')).toBe(true)
  })

  it('shows a login, a change and a logout to the next request at another server', async () => {
    const [one, two] = [await serve(a), await serve(client)]
    // As a browser that follows a redirect, this does not wait for the end of the response.
    const cookie = (await one('/login/ada')).headers.get('set-cookie')?.split(';')[0]
    expect(await (await two('/', cookie)).text()).toBe('ada')
    const id = await (await two('/login/eve', cookie)).text()
    expect(await (await one('/', cookie)).text()).toBe('eve')
    expect(await a.get(`session/live/${id}`)).toMatchObject({ session: { user: 'eve' } })
    await (await one('/logout', cookie)).text()
    expect(await (await two('/', cookie)).text()).toBe('nobody')
  })

  it('keeps a logout although the other side of a partition saves and touches the session later', async () => {
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    onTestFinished(() => warn.mockRestore())
    const [one, two] = [open(a), open(client)]
    await one.set('id', sessionOf('ada'))
    await client.admin.fault(['a'])
    await one.destroy('id')
    await two.set('id', sessionOf('late'))
    await two.touch('id', sessionOf('late', new Date('2100-01-01')))
    expect((await b.getEntry('session/live/id'))?.expiresAt).toBeGreaterThanOrEqual(Date.parse('2100-01-01'))
    await client.admin.fault([])
    await until('the sides agree', () => a.hasSync('session/live/id') && b.hasSync('session/ended/id'))
    await two.set('id', sessionOf('later'))
    for (const side of [one, two]) {
      expect(await side.get('id')).toBe(null)
      expect(await side.all()).toEqual({})
    }
    expect(warn.mock.calls.map(String)).toEqual([expect.stringContaining('its id was destroyed')])
  })

  it('takes the expiry from the cookie or from `ttl`, and a touch changes nothing else', async () => {
    const sessions = open(client, { prefix: 'web/', ttl: 5_000_000 })
    await sessions.set('id', sessionOf('ada'))
    const entry = await b.getEntry('web/live/id')
    expect(entry?.expiresAt).toBe(unixMsFromHlc(entry?.version.time ?? 0) + 5_000_000)
    await sessions.set('id', sessionOf('ada', new Date('2100-06-01')))
    await sessions.touch('id', sessionOf('outdated', new Date('2101-06-01')))
    expect(await sessions.get('id')).toMatchObject({ user: 'ada', cookie: { expires: expect.stringMatching(/^2101/) } })
    await sessions.touch('none', sessionOf('ada'))
    await sessions.set('id', sessionOf('ada', new Date(0)))
    await until('the session has expired', async () => (await sessions.length()) === 0)
    expect(await sessions.get('id')).toBeNull()
  })

  it('remembers a longer `maxAge` that a request has set without another change', async () => {
    const sessions = open(client)
    const lasting = (user: string, ms: number) =>
      ({ cookie: { originalMaxAge: ms, expires: new Date(Date.now() + ms) }, user }) as SessionData
    await sessions.set('id', lasting('ada', 60_000))
    await sessions.touch('id', lasting('outdated', 6_000_000))
    await sessions.touch('id', lasting('slow', 60_000))
    expect(await sessions.get('id')).toMatchObject({ user: 'ada', cookie: { originalMaxAge: 6_000_000 } })
  })

  it('treats a value that is not a session as missing, and warns', async () => {
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    onTestFinished(() => warn.mockRestore())
    const sessions = open(a)
    for (const text of ['no JSON', '{"user":"ada"}', 'null']) {
      await a.sub('', string).put('session/live/id', text)
      expect(await sessions.get('id')).toBeNull()
    }
    expect(await sessions.all()).toEqual({})
    expect(warn.mock.calls.length > 0).toBe(true)
  })

  it('lists, counts and clears sessions with any id, and leaves other keys alone', async () => {
    const sessions = open(a)
    await a.put('other', 1)
    for (const id of ODD_KEYS) await sessions.set(id, sessionOf(id))
    for (const id of ODD_KEYS) expect(await sessions.get(id)).toEqual(sessionOf(id))
    expect(await sessions.all()).toEqual(Object.fromEntries(ODD_KEYS.map((id) => [id, sessionOf(id)])))
    await sessions.destroy('x'.repeat(1_010))
    expect(await sessions.length()).toBe(ODD_KEYS.length - 1)
    await sessions.clear()
    expect(await open(b).length()).toBe(0)
    expect(await a.get('other')).toBe(1)
  })

  it('has the type of a store for a Fastify application that declares fields of its sessions', () => {
    type Done = (error: unknown, session?: { cookie: object; user: string } | null) => void
    expectTypeOf<SessionStore>().toExtend<{ get(id: string, done: Done): void }>()
  })

  it('reports a missing session under fake timers', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
    onTestFinished(() => void vi.useRealTimers())
    expect(await open(a).get('expired')).toBeNull()
  })

  it('passes errors to the callback, and refuses wrong options', async () => {
    await expect(open(a).set('id', sessionOf('x'.repeat(2 ** 21)))).rejects.toMatchObject({
      code: 'ERR_VALUE_TOO_LARGE',
    })
    for (const options of [{ ttl: 0 }, { touchAfter: -1 }, { prefix: 7 }, { maxAge: 1 }, 'web/'])
      expect(() => new SessionStore(a, options as never)).toThrow(
        expect.objectContaining({ code: 'ERR_INVALID_ARGUMENT' }),
      )
  })
})

describe('the renewal of a session', () => {
  it.each([
    [{}, ['readMany', 'write']],
    [{ touchAfter: 30_000 }, ['readMany']],
  ])('with the options %o, a request makes the calls %o', async (options, expected) => {
    const request = await serve(client, options)
    const login = await request('/login/ada')
    await login.text()
    const calls = recordCalls(client)
    await (await request('/', login.headers.get('set-cookie')?.split(';')[0])).text()
    expect(calls).toEqual(expected)
  })

  const HOUR_MS = 3_600_000
  const inHours = (hours: number): SessionData => sessionOf('ada', new Date(Date.now() + hours * HOUR_MS))

  it.each([
    ['is skipped below `touchAfter`', { touchAfter: 2, stored: 9, expected: 9 }],
    ['happens above `touchAfter`', { touchAfter: 2, stored: 7, expected: 10 }],
    ['happens after half of the lifetime, whatever `touchAfter` is', { touchAfter: 99, stored: 4, expected: 10 }],
    ['also shortens a session', { touchAfter: 2, stored: 20, expected: 10 }],
  ])('%s', async (_, hours) => {
    const sessions = open(a, { touchAfter: hours.touchAfter * HOUR_MS })
    await sessions.set('id', inHours(hours.stored))
    await sessions.touch('id', inHours(10))
    const { expiresAt = 0 } = (await a.getEntry('session/live/id')) ?? {}
    expect((expiresAt - Date.now()) / HOUR_MS).toBeCloseTo(hours.expected, 1)
  })

  it.each([
    ['keeps the expiry of a parallel save that increased `maxAge`', 100, false],
    ['keeps the expiry of a parallel save that decreased `maxAge`', 1, false],
    ['renews a session after a parallel save with the same `maxAge`', 10, true],
  ])('%s', async (_, savedHours, isRenewed) => {
    const sessions = open(client)
    const lasting = (hours: number, expires: string) =>
      ({ cookie: { originalMaxAge: hours * HOUR_MS, expires: new Date(expires) } }) as SessionData
    await sessions.set('id', lasting(10, '2300-06-01'))
    const slow = (await sessions.get('id')) as SessionData
    await sessions.set('id', lasting(savedHours, '2200-06-01'))
    await sessions.touch('id', slow)
    expect((await sessions.get('id'))?.cookie.expires).toMatch(isRenewed ? /^2300/ : /^2200/)
  })

  it('stores a longer `maxAge` of a loaded session despite `touchAfter`', async () => {
    const sessions = open(a, { touchAfter: HOUR_MS })
    await sessions.set('id', inHours(10))
    const loaded = (await sessions.get('id')) as SessionData
    loaded.cookie.originalMaxAge = HOUR_MS
    await sessions.touch('id', loaded)
    expect(await sessions.get('id')).toMatchObject({ cookie: { originalMaxAge: HOUR_MS } })
  })
})

describe('compareAndSet', () => {
  const generation = (name: string, user = 'ada'): SessionData =>
    ({ ...sessionOf(user), __fastifySessionMetadata: { generation: name } }) as SessionData
  const GONE = { code: 'ENOENT' }

  it('treats the id as the generation of a session that has none', async () => {
    const sessions = open(client)
    await sessions.set('id', sessionOf('ada'))
    await sessions.compareAndSet('id', 'id', generation('id', 'eve'))
    expect(await open(a).get('id')).toMatchObject({ user: 'eve' })
  })

  it('refuses a session that is missing, regenerated or destroyed', async () => {
    const [one, two] = [open(a), open(client)]
    await expect(two.compareAndSet('id', 'old', generation('old'))).rejects.toMatchObject(GONE)
    await one.set('id', generation('old'))
    await one.compareAndSet('id', 'old', generation('new'))
    await expect(two.compareAndSet('id', 'old', generation('old'))).rejects.toMatchObject(GONE)
    await one.destroy('id')
    await expect(two.compareAndSet('id', 'new', generation('new'))).rejects.toMatchObject(GONE)
  })

  it('lets exactly one of the concurrent regenerations on two nodes succeed', async () => {
    await open(a).set('id', generation('old'))
    const results = await Promise.allSettled(
      [a, b, client, a].map((store, index) => open(store).compareAndSet('id', 'old', generation(`new ${index}`))),
    )
    const winners = results.flatMap(({ status }, index) => (status === 'fulfilled' ? [generation(`new ${index}`)] : []))
    expect(winners).toEqual([await open(a).get('id')])
  })

  it('keeps a regeneration that races with a save on another node', async () => {
    await open(a).set('id', generation('old'))
    await Promise.allSettled([
      open(a).compareAndSet('id', 'old', generation('new')),
      open(b).compareAndSet('id', 'old', generation('old', 'slow')),
    ])
    expect(await open(b).get('id')).toEqual(generation('new'))
  })

  it('regenerates a session with a token for only live/ and ended/', async () => {
    const node = await startNode({ secret: 'S'.repeat(40) })
    const token = await node.token({ name: 'web', ttl: 600_000, write: ['session/live/', 'session/ended/'] })
    const sessions = open(startClient(node.url, { token }))
    await sessions.set('id', generation('old'))
    await sessions.compareAndSet('id', 'old', generation('new'))
    expect(await sessions.get('id')).toEqual(generation('new'))
  })

  it('saves a change after a renewal', async () => {
    const sessions = open(client)
    await sessions.set('id', generation('old'))
    await sessions.compareAndSet('id', 'old', generation('old'))
    await sessions.compareAndSet('id', 'old', generation('old', 'eve'))
    expect(await sessions.get('id')).toMatchObject({ user: 'eve' })
  })

  it.each([
    ['keeps a change that a slow request has not seen', { isSaved: false, originalMaxAge: null, user: 'nobody' }],
    ['also if that request changes its cookie', { isSaved: false, originalMaxAge: 60_000, user: 'nobody' }],
    ['stores what a request has changed during its own save', { isSaved: true, originalMaxAge: null, user: 'ada' }],
  ])('for a session that Fastify reports as unmodified: %s', async (_, { isSaved, originalMaxAge, user }) => {
    await open(a).set('id', generation('old', 'nobody'))
    const methods = { isModified: () => false, isSaved: () => isSaved }
    const slow = Object.assign(Object.create(methods), generation('old'), { cookie: { originalMaxAge, expires: null } })
    await open(client).compareAndSet('id', 'old', slow)
    expect(await open(b).get('id')).toMatchObject({ user, cookie: { originalMaxAge } })
  })

  it('fails none of many parallel saves', async () => {
    const sessions = open(client)
    await sessions.set('id', generation('old'))
    const users = Array.from({ length: 30 }, (_, index) => `user ${index}`)
    await Promise.all(users.map((user) => sessions.compareAndSet('id', 'old', generation('old', user))))
    expect(await sessions.get('id')).toMatchObject({ user: expect.stringMatching(/^user/) })
  })

  it('does not write an unchanged session within `touchAfter`', async () => {
    const sessions = open(client, { touchAfter: 600_000 })
    await sessions.set('id', generation('old'))
    const calls = recordCalls(client)
    await sessions.compareAndSet('id', 'old', generation('old'))
    expect(calls).not.toContain('write')
  })

  it('hides a replaced generation that the other side of a partition saves later', async () => {
    const [one, two] = [open(a), open(client)]
    await one.set('id', generation('old'))
    await client.admin.fault(['a'])
    await one.compareAndSet('id', 'old', generation('new'))
    await two.compareAndSet('id', 'old', generation('old', 'late'))
    await client.admin.fault([])
    await until('the marker arrives', async () => (await b.count('session/ended/')) === 1)
    expect(await two.get('id')).toBeNull()
    expect(await two.length()).toBe(0)
  })
})

it('lists the sessions of Express with a token for only live/ and ended/', async () => {
  const node = await startNode({ secret: 'S'.repeat(40) })
  const token = await node.token({ name: 'web', ttl: 600_000, write: ['session/live/', 'session/ended/'] })
  const sessions = open(startClient(node.url, { token }))
  await sessions.set('id', sessionOf('ada'))
  expect(await sessions.length()).toBe(1)
})
