/** A client sends a token on every connection, survives its expiry, and can delegate some of its rights. */

import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { seededRng } from '../../../sim/seeded-rng.ts'
import { REVOKED_PREFIX } from '../../../src/access/revocation.ts'
import { readSecrets } from '../../../src/access/secret.ts'
import { checkToken, signToken, type Token } from '../../../src/access/token.ts'
import { type Client, type ConnectOptions, connectOver } from '../../../src/client/client.ts'
import { string } from '../../../src/client/codecs/codec.ts'
import { HLC_EPOCH_MS } from '../../../src/core/model/hybrid-clock.ts'
import { embeddedStore } from '../../../src/node/embedded-store.ts'
import { decodeClientFrame } from '../../../src/wire/client/codec.ts'
import { cursorToText } from '../../../src/wire/client/cursor-codec.ts'
import { DiskStage, put } from '../../host/disk-stage.ts'
import { startServer } from '../../support/session-server.ts'
import { errorOf } from '../../support/virtual-client.ts'

const SECRETS = readSecrets('S'.repeat(40), 'secret')
const [SECRET] = SECRETS.all
const A = 'ws://a:1'
const B = 'ws://b:1'

/** Two linked nodes with a secret. */
async function aCluster() {
  const stage = new DiskStage()
  const { time, net } = stage
  const access = { secrets: () => SECRETS }
  const [a, b] = [stage.host('a', undefined, [], { access }), stage.host('b', undefined, ['a'], { access })]
  await time.advance(3_000)
  const servers = [startServer(net, time, A, { host: a.host }), startServer(net, time, B, { host: b.host })]
  const tokenFor = (claims: Partial<Token> = {}): string => {
    const issuedAt = time.wallMs() / 1_000
    const rights = { read: [], write: [''], status: false, admin: false, peer: false }
    const times = { issuedAt, firstIssuedAt: issuedAt, expiresAt: issuedAt + 600 }
    if (SECRET === undefined) throw new Error('no secret')
    return signToken({ name: 'shop', ...rights, ...times, ...claims }, 'c', SECRET)
  }
  const connect = connectOver({ transport: net, timers: time, clock: time, rng: seededRng(1) })
  const client = (options: ConnectOptions<string>, urls = [A]): Client<string> => {
    const kv = connect(urls, { codec: string, ...options })
    onTestFinished(() => void kv.close())
    return kv
  }
  return { time, net, a: a.host, b: b.host, servers, tokenFor, client }
}

/** The events of a watch of `k/`, as `put k/1`, followed by the code of the error that ended it. */
function eventsOf(kv: Client<string>): readonly string[] {
  const events: string[] = []
  void (async () => {
    for await (const event of kv.watch('k/')) events.push('key' in event ? `${event.type} ${event.key}` : event.type)
  })().catch(({ code }) => events.push(code))
  return events
}

describe('a client whose token expires', () => {
  it('asks for a new one before each connection, and its watch neither misses nor repeats an event', async () => {
    const { time, a, b, tokenFor, client } = await aCluster()
    let asked = 0
    const token = async (): Promise<string> => {
      asked++
      return `${tokenFor({ expiresAt: time.wallMs() / 1_000 + 10 })}\n`
    }
    const kv = client({ token }, [A, B])
    const events = eventsOf(kv)
    await time.advance(100)
    const keys = Array.from({ length: 300 }, (_, i) => `k/${i}`)
    for (const [i, key] of keys.entries()) {
      put(i % 2 === 0 ? a : b, key, 'x')
      await time.advance(100)
    }
    await time.advance(2_000)
    expect(asked).toBeGreaterThanOrEqual(3)
    expect(events[0]).toBe('ready')
    expect(events.slice(1).toSorted()).toEqual(keys.map((key) => `put ${key}`).toSorted())
  })

  it('repeats a write that the node had not answered, and the write is made once', async () => {
    const { time, tokenFor, client, servers } = await aCluster()
    const kv = client({ token: () => tokenFor({ expiresAt: time.wallMs() / 1_000 + 5 }) })
    await time.advance(100)
    const wroteMs = time.wallMs()
    for (const end of servers[0]?.ends ?? []) end.stalled = true
    expect((await time.result(kv.put('k/1', 'x'), 8_000)).time / 4_096 + HLC_EPOCH_MS - wroteMs).toBeLessThan(1_000)
  })

  it('fails with ERR_NOT_ALLOWED when it has no other', async () => {
    const { time, tokenFor, client } = await aCluster()
    const kv = client({ token: tokenFor({ expiresAt: time.wallMs() / 1_000 + 5 }) })
    const events = eventsOf(kv)
    await time.advance(6_000)
    expect(await errorOf(kv.get('k/1'))).toMatchObject({ code: 'ERR_NOT_ALLOWED' })
    expect(events).toEqual(['ready', 'ERR_NOT_ALLOWED'])
  })
})

describe('a token function', () => {
  it.each<[string, () => unknown]>([
    [
      'throws',
      () => {
        throw new Error('bad eyJhbGciOiJIUzI1NiJ9')
      },
    ],
    ['rejects', () => Promise.reject(new Error('bad eyJhbGciOiJIUzI1NiJ9'))],
    ['never answers', () => new Promise(() => {})],
    ['returns no text', () => ({ token: 'eyJhbGciOiJIUzI1NiJ9' })],
  ])(
    'that %s delays calls until their timeout, leaks no token in the error, and may succeed later',
    async (_, broken) => {
      const { time, tokenFor, client } = await aCluster()
      let isBroken = true
      const kv = client({ token: () => (isBroken ? (broken() as string) : tokenFor()), timeout: 4_000 })
      const failed = await time.result(errorOf(kv.get('k')), 4_000)
      expect(failed).toMatchObject({ code: 'ERR_UNREACHABLE', message: expect.not.stringContaining('eyJ') })
      isBroken = false
      expect(await time.result(kv.get('k', { timeout: 20_000 }), 10_000)).toBeUndefined()
    },
  )

  const DEAD = Array.from({ length: 20 }, (_, i) => `ws://dead${i}:1`)

  it.each([1, 20])('is called once a minute while all %d nodes are down', async (nodes) => {
    const { time, tokenFor, client } = await aCluster()
    const token = vi.fn(() => tokenFor())
    client({ token }, DEAD.slice(0, nodes))
    for (let second = 0; second < 150; second++) await time.advance(1_000)
    expect(token).toHaveBeenCalledTimes(3)
  })

  it('that fails is not called more often for more addresses', async () => {
    const { time, client } = await aCluster()
    const token = vi.fn(() => Promise.reject(new Error('not logged in')))
    client({ token }, DEAD)
    for (let tenth = 0; tenth < 600; tenth++) await time.advance(100)
    expect(token.mock.calls.length).toBeLessThan(30)
  })

  it('is called again immediately if its token has expired during an outage', async () => {
    const { time, net, a, tokenFor, client } = await aCluster()
    const token = vi.fn(() => tokenFor({ expiresAt: time.wallMs() / 1_000 + 15 }))
    const kv = client({ token }, ['ws://late:1'])
    await time.advance(100)
    await time.advance(30_000)
    startServer(net, time, 'ws://late:1', { host: a })
    for (let tenth = 0; tenth < 52; tenth++) await time.advance(100)
    expect(kv.status).toBe('open')
    expect(token.mock.calls.length).toBe(2)
  })

  it('is called again if it returns a token that has just expired', async () => {
    const { time, tokenFor, client } = await aCluster()
    const ended = tokenFor({ expiresAt: time.wallMs() / 1_000 - 1 })
    const tokens = [ended, ended]
    const kv = client({ token: () => tokens.pop() ?? tokenFor() })
    const events = eventsOf(kv)
    await time.advance(2_000)
    expect(events).toEqual(['ready'])
  })

  it('that returns only expired tokens fails the calls', async () => {
    const { time, tokenFor, client } = await aCluster()
    const kv = client({ token: () => tokenFor({ expiresAt: 1 }) })
    expect(await time.result(errorOf(kv.get('k')), 5_000)).toMatchObject({ code: 'ERR_NOT_ALLOWED' })
  })
})

describe('a token of a client', () => {
  it('is not sent to a node that does not accept tokens', async () => {
    const { time, net, tokenFor, client } = await aCluster()
    net.readsTokens = false
    startServer(net, time, 'ws://old:1')
    const kv = client({ token: tokenFor() }, ['ws://old:1'])
    await time.settle()
    expect(kv.status).toBe('open')
    const [hello] = net.ends.find(({ remote }) => remote === 'ws://old:1')?.sent ?? []
    expect(hello && decodeClientFrame(hello)[0]).not.toHaveProperty('token')
  })

  it('becomes invalid on all nodes when it is revoked on one', async () => {
    const { time, a, tokenFor, client } = await aCluster()
    const [kv, other] = [client({ token: tokenFor() }, [B]), client({ token: tokenFor({ name: 'shopping' }) }, [B])]
    await time.advance(100)
    put(a, `${REVOKED_PREFIX}shop`, `${time.wallMs() / 1_000}`)
    await time.advance(1_000)
    expect(kv.status).toBe('connecting')
    expect(other.status).toBe('open')
    expect(await errorOf(kv.get('k'))).toMatchObject({ code: 'ERR_NOT_ALLOWED' })
  })

  it('allows the elements of the values with its prefix, and of no others', async () => {
    const { time, tokenFor, client } = await aCluster()
    const kv = client({ token: tokenFor({ write: ['rooms/'] }) })
    await time.result(kv.set('rooms/1').add('ada'), 100)
    expect([...(await time.result(kv.set('rooms/1').mirror().ready, 100))]).toEqual([['ada', true]])
    expect(await time.result(errorOf(kv.set('rooms').mirror().ready), 100)).toMatchObject({ code: 'ERR_NOT_ALLOWED' })
  })

  it('moves the clock of a node by a second at most', async () => {
    const { time, a, tokenFor, client } = await aCluster()
    const [narrow, admin] = [client({ token: tokenFor() }), client({ token: tokenFor({ admin: true }) })]
    const in30s = { origin: 'x/1/0/aaaaaaaaaa', time: (time.wallMs() + 30_000 - HLC_EPOCH_MS) * 4_096 }
    const from = cursorToText({ latestWrites: [], restHash: undefined, at: in30s.time })
    const aheadMs = async (kv: Client<string>, isWatch = false): Promise<number> => {
      if (isWatch) void kv.watch({ from }).next()
      else void errorOf(kv.get('k', { after: in30s, timeout: 50 }))
      await time.advance(100)
      const cursor = a.reads.cursor()
      return (cursor?.at ?? 0) / 4_096 + HLC_EPOCH_MS - time.wallMs()
    }
    expect(await aheadMs(narrow)).toBeLessThan(1_000)
    expect(await aheadMs(narrow, true)).toBeLessThan(1_000)
    expect(await aheadMs(admin, true)).toBeGreaterThan(20_000)
  })

  it('can be narrowed to the prefix of a sub-store, by clients and by the node itself', async () => {
    const { time, a, tokenFor, client } = await aCluster()
    const kv = client({ token: tokenFor({ write: ['rooms/'] }) })
    const made = await time.result(kv.sub('rooms/').token({ name: 'shop/ada', write: ['1/'], read: '2/' }), 100)
    const checked = checkToken(made, 'c', SECRETS, time.wallMs())
    expect(checked).toMatchObject({ token: { name: 'shop/ada', write: ['rooms/1/'], read: ['rooms/2/'] } })
    const wider = await time.result(errorOf(kv.token({ name: 'shop/ada', write: [''] })), 100)
    expect(wider).toMatchObject({ code: 'ERR_NOT_ALLOWED' })
    expect(await errorOf(kv.token({ name: 'shop/ada', read: 'x'.repeat(9_000) }))).toMatchObject({
      code: 'ERR_INVALID_ARGUMENT',
    })
    const own = embeddedStore(a, string, async () => {}, { timers: time })
    expect(checkToken(await own.token({ name: 'x', admin: true }), 'c', SECRETS, Date.now())).toMatchObject({
      token: { name: 'x', admin: true },
    })
  })

  it('is required to issue other tokens', async () => {
    const { time, net, client } = await aCluster()
    startServer(net, time, 'ws://open:1')
    const failed = await time.result(errorOf(client({}, ['ws://open:1']).token({ name: 'x' })), 100)
    expect(failed).toMatchObject({ code: 'ERR_NOT_ALLOWED' })
  })
})
