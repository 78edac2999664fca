/** Each client of a cluster with a secret gets the part that its token names, as long as the token is valid. */

import { describe, expect, it, vi } from 'vitest'
import { REVOKED_PREFIX } from '../../src/access/revocation.ts'
import { type Access, OPEN, readSecrets, type Secrets } from '../../src/access/secret.ts'
import { signToken, type Token } from '../../src/access/token.ts'
import { HearsayError } from '../../src/core/errors.ts'
import { liveEntry } from '../../src/core/model/entry.ts'
import { prefixRange } from '../../src/core/model/key-range.ts'
import { encodeClientFrame } from '../../src/wire/client/codec.ts'
import type { Request } from '../../src/wire/client/messages.ts'
import { PEER_ORIGIN } from '../support/peer.ts'
import { VirtualTime } from '../support/virtual-time.ts'
import { aNode as aPlainNode, dial, get, HELLO, put, value } from './raw-client.ts'

const TEXTS = ['S', 'T'].map((letter) => letter.repeat(40))
const SECRETS = readSecrets(TEXTS.join(), 'secret')
const NOW = new VirtualTime().wallMs() / 1_000

function tokenFor(claims: Partial<Token>, { all: [secret] }: Secrets = SECRETS): string {
  const rights = { read: [], write: [], status: false, admin: false, peer: false }
  const times = { issuedAt: NOW, firstIssuedAt: claims.issuedAt ?? NOW, expiresAt: NOW + 3_600 }
  if (secret === undefined) throw new Error('no secret')
  return signToken({ name: 'shop', ...rights, ...times, ...claims }, 'test', secret)
}

/** A node with secrets that tests can change. */
function aNode(secrets: Secrets = SECRETS) {
  const listeners = new Set<() => void>()
  const state = { secrets }
  const access: Access = {
    secrets: (): Secrets => state.secrets,
    subscribe: (changed) => {
      listeners.add(changed)
      return () => void listeners.delete(changed)
    },
  }
  const replace = async (next: Secrets): Promise<void> => {
    node.secrets = next
    for (const changed of [...listeners]) changed()
    await node.time.settle()
  }
  const node = Object.assign(state, aPlainNode(access), { listeners, replace })
  return node
}

/** Connects a client that sends its hello, and maybe a token. */
async function enter(node: ReturnType<typeof aNode>, token?: string, secretId?: string) {
  const { received, closed, request, end } = await dial(node)
  end.secretId = secretId
  await request({ ...HELLO, cluster: '', client: 'me', token })
  const ask = async (...requests: Request[]): Promise<readonly string[]> => {
    received.length = 0
    await request(...requests)
    return received.map((reply) => (reply.kind === 'error' ? reply.code : reply.kind))
  }
  return { received, closed, ask }
}

const SCAN = { kind: 'scan', id: 3, reverse: false, limit: 1, wantValues: true, wantTombstones: false } as const

describe('a node with a secret', () => {
  it.each<[string, string | undefined, string | undefined]>([
    ['nothing', undefined, undefined],
    ['an empty token', '', undefined],
    ['a token for nodes', tokenFor({ peer: true }), undefined],
    ['a token that has ended', tokenFor({ expiresAt: NOW }), undefined],
    ['a token of another secret', tokenFor({}, readSecrets('X'.repeat(40), 'secret')), undefined],
    ['the id of another secret', undefined, '00000000'],
  ])('refuses a client with %s', async (_, token, secretId) => {
    const { received, closed } = await enter(aNode(), token, secretId)
    expect(received).toMatchObject([{ kind: 'error', id: 0, code: 'ERR_NOT_ALLOWED' }])
    expect(closed).toHaveLength(1)
    expect(JSON.stringify(received)).not.toContain(token || 'nothing')
  })

  it('allows everything to a client whose link has proved the secret', async () => {
    const { ask } = await enter(aNode(), undefined, SECRETS.all[1]?.id)
    expect(await ask(put(2, 'hearsay/revoked/shop'), { kind: 'forget', id: 3, name: 'n2' })).toEqual([
      'written',
      'done',
    ])
  })

  it('admits every client while `none` is listed, but still enforces the rights of a token', async () => {
    const node = aNode(readSecrets(`${TEXTS[0]} none`, 'secret'))
    const [anybody, holder] = [await enter(node), await enter(node, tokenFor({ read: ['a'] }))]
    expect(await anybody.ask(get(1, 'b'))).toEqual(['entry'])
    expect(await holder.ask(get(1, 'b'))).toEqual(['ERR_NOT_ALLOWED'])
    const wish = JSON.stringify({ name: 'x', admin: true })
    expect(await anybody.ask({ kind: 'token', id: 4, wish })).toEqual(['ERR_NOT_ALLOWED'])
    node.secrets = SECRETS
    await node.time.advance(30_000)
    expect(anybody.closed.length).toBe(1)
    expect(holder.closed.length).toBe(0)
  })

  it('ends the sessions that rely on a dropped secret immediately, and no others', async () => {
    const node = aNode(readSecrets(`${TEXTS.join()} none`, 'secret'))
    const [first, second] = SECRETS.all
    const [byFirst, bySecond] = [first, second].map((secret) =>
      tokenFor({}, { ...SECRETS, all: secret ? [secret] : [] }),
    )
    const sessions = [
      await enter(node),
      await enter(node, undefined, first?.id),
      await enter(node, byFirst),
      await enter(node, undefined, second?.id),
      await enter(node, bySecond),
    ]
    const ended = (): readonly number[] => sessions.map(({ closed }) => closed.length)
    await node.replace(SECRETS)
    expect(ended()).toEqual([1, 0, 0, 0, 0])
    await node.replace(readSecrets(TEXTS[1] ?? '', 'secret'))
    expect(ended()).toEqual([1, 1, 1, 0, 0])
    expect(node.listeners.size).toBe(2)
  })

  it('accepts a token while it has no secret to check it with', async () => {
    const { ask } = await enter(aNode(OPEN), tokenFor({ read: ['a'] }))
    expect(await ask(get(1, 'b'))).toEqual(['entry'])
  })
})

describe('a token', () => {
  const HOLDER = tokenFor({ read: ['config/'], write: ['rooms/1/'] })
  const range = prefixRange('rooms/1/')

  it.each<[string, Request]>([
    ['a read below its prefix', get(1, 'config/a')],
    ['a read of keys that it may write', get(1, 'rooms/1/a')],
    ['a write', put(2, 'rooms/1/a', 'rooms/1/b')],
    ['a scan of a prefix', { ...SCAN, range }],
    ['a scan of a part', { ...SCAN, range: { gt: 'rooms/1/a', lte: 'rooms/1/b' } }],
    ['a count', { kind: 'count', id: 1, range }],
    ['a watch of changes', { kind: 'watchChanges', id: 1, range, from: undefined }],
    ['a watch', { kind: 'watch', id: 1, range }],
    ['conflicts below its prefix', { kind: 'conflicts', id: 1, prefix: 'config/x', limit: 1 }],
    ['a message to a channel that it may write', { kind: 'publish', id: 1, channel: 'rooms/1/a', payload: value }],
    ['messages below its prefix', { kind: 'subscribe', id: 1, prefix: 'config/' }],
    ['signs of life', { kind: 'ping', id: 1 }],
    ['a wait for writes', { kind: 'cover', id: 1, seen: [], withinMs: 0 }],
  ])('allows %s', async (_, request) => {
    const { ask } = await enter(aNode(), HOLDER)
    expect((await ask(request))[0]).not.toMatch(/^ERR/)
  })

  it.each<[string, Request]>([
    ['a read beside its prefix', get(1, 'rooms/10/a')],
    ['a write where it may only read', put(2, 'config/a')],
    ['a batch with one key outside', put(2, 'rooms/1/a', 'rooms/10/a')],
    ['a scan with an open end', { ...SCAN, range: { gte: 'rooms/1/' } }],
    [
      'a mirror whose progress lies before its range',
      {
        kind: 'mirror',
        id: 3,
        range,
        from: undefined,
        progress: { isLarge: false, key: 'a', cursor: { latestWrites: [], restHash: undefined, at: 0 } },
      },
    ],
    ['a scan of everything', { ...SCAN, range: {} }],
    ['a page behind one of another range', { ...SCAN, range: { gt: 'a' }, snapshot: 9 }],
    ['a wider count', { kind: 'count', id: 1, range: prefixRange('rooms/') }],
    ['a wider watch of changes', { kind: 'watchChanges', id: 1, range: prefixRange('rooms/'), from: undefined }],
    ['a wider watch', { kind: 'watch', id: 1, range: prefixRange('rooms/') }],
    [
      'a wider watch with the cursor of another session',
      { kind: 'watch', id: 1, range: {}, from: { latestWrites: [], restHash: undefined, at: 1 } },
    ],
    ['conflicts of all keys', { kind: 'conflicts', id: 1, prefix: '', limit: 1 }],
    ['a message to a channel that it may only hear', { kind: 'publish', id: 1, channel: 'config/a', payload: value }],
    ['messages of all channels', { kind: 'subscribe', id: 1, prefix: '' }],
    ['a sketch', { kind: 'sketch', id: 1, cells: 1 }],
    ['keys by their hashes', { kind: 'resolve', id: 1, keyHashes: [1] }],
    ['the status', { kind: 'status', id: 1 }],
    ['the members', { kind: 'members', id: 1 }],
    ['a sync', { kind: 'sync', id: 1, peer: 'n2' }],
    ['forgetting a member', { kind: 'forget', id: 1, name: 'n2' }],
    ['a reset of the clock', { kind: 'resetClock', id: 1 }],
    ['the end of the node', { kind: 'leave', id: 1 }],
    ['a backup', { kind: 'backup', id: 1, offset: 0 }],
    ['faults', { kind: 'fault', id: 1, refuse: [] }],
  ])('refuses %s, and nothing happens', async (_, request) => {
    const node = aNode()
    const { ask, closed } = await enter(node, HOLDER)
    expect(await ask(request)).toEqual(['ERR_NOT_ALLOWED'])
    expect(node.host.reads.get('rooms/1/a')).toBeUndefined()
    expect(node.host.commands).toEqual([])
    expect(closed).toEqual([])
  })

  it('for all keys still leaves those below hearsay/ to administrators', async () => {
    const node = aNode()
    const [writer, admin] = [await enter(node, tokenFor({ write: [''] })), await enter(node, tokenFor({ admin: true }))]
    expect(await writer.ask(put(2, 'hearsay/revoked/x'), put(2, 'a'))).toEqual(['ERR_NOT_ALLOWED', 'written'])
    expect(await admin.ask(put(2, 'hearsay/revoked/x'))).toEqual(['written'])
  })

  it('ends its session when it expires', async () => {
    const node = aNode()
    const { received, closed } = await enter(node, tokenFor({ expiresAt: NOW + 100 }))
    await node.time.advance(99_000)
    expect(closed).toHaveLength(0)
    await node.time.advance(1_000)
    expect(received.at(-1)).toMatchObject({ kind: 'error', id: 0, code: 'ERR_NOT_ALLOWED' })
    expect(closed).toHaveLength(1)
    expect(node.host.listeners).toBe(0)
  })

  it('grants no access after its expiry, even if the machine has slept and timers are late', async () => {
    const node = aNode()
    const { received } = await enter(node, tokenFor({ read: [''], expiresAt: NOW + 100 }))
    received.length = 0
    node.time.nowMs += 100_000
    node.ends[0]?.events?.frame(encodeClientFrame(get(1, 'a')))
    await node.time.settle()
    expect(received).toMatchObject([{ kind: 'error', id: 0, code: 'ERR_NOT_ALLOWED' }])
  })

  it('keeps the idempotency keys of its holder apart from those of others', async () => {
    const node = aNode()
    for (const name of ['shop', 'ada']) await (await enter(node, tokenFor({ name, write: [''] }))).ask(put(2, 'a'))
    const keys = [...node.host.idempotencyKeys.keys()]
    expect(keys).toEqual([expect.stringMatching(/^.{14}:me\/2$/), expect.stringMatching(/^.{14}:me\/2$/)])
    expect(new Set(keys).size).toBe(2)
  })

  it('leads to the same idempotency keys while `none` is listed, so a write can be retried on any node', async () => {
    const nodes = [aNode(), aNode(readSecrets(`${TEXTS[0]} none`, 'secret'))]
    for (const node of nodes) await (await enter(node, tokenFor({ write: [''] }))).ask(put(2, 'a'))
    const [closed, open] = nodes.map(({ host }) => [...host.idempotencyKeys.keys()])
    expect(open).toEqual(closed)
  })
})

describe('a token on a link that has proved the secret', () => {
  const ID = SECRETS.all[1]?.id
  const OTHER = readSecrets('X'.repeat(40), 'secret')
  const OWN = { name: 'secret', admin: true }
  const revocation = (name: string) => liveEntry(REVOKED_PREFIX + name, 5, PEER_ORIGIN, Buffer.from(`${NOW}`))

  describe.each([TEXTS.join(), `${TEXTS.join()},none`])('of the secrets %#', (text) => {
    const secrets = readSecrets(text, 'secret')

    it.each(['shop', 'secret'])('limits the client named %s', async (name) => {
      const { ask } = await enter(aNode(secrets), tokenFor({ name, read: ['a'] }), ID)
      expect(await ask(get(1, 'a'), get(2, 'b'))).toEqual(['entry', 'ERR_NOT_ALLOWED'])
    })

    it.each([
      ['is empty', ''],
      ['is malformed', 'a.b.c'],
      ['has expired', tokenFor({ admin: true, issuedAt: NOW - 3_600, expiresAt: NOW })],
      ['has expired, and only has the name `secret`', tokenFor({ ...OWN, issuedAt: NOW - 60, expiresAt: NOW })],
      ['has another signer', tokenFor({ admin: true }, OTHER)],
    ])('is refused with advice if it %s', async (_, token) => {
      const { received } = await enter(aNode(secrets), token, ID)
      expect(received).toMatchObject([{ code: 'ERR_NOT_ALLOWED', message: expect.stringContaining('omit the token') }])
    })
  })

  it('issues only narrower tokens', async () => {
    const { ask } = await enter(aNode(), tokenFor({ read: ['a'] }), ID)
    const wish = JSON.stringify({ name: 'shop/ada', read: ['b'] })
    expect(await ask({ kind: 'token', id: 4, wish })).toEqual(['ERR_NOT_ALLOWED'])
  })

  it('ends its session when it is revoked', async () => {
    const node = aNode()
    const { closed } = await enter(node, tokenFor({}), ID)
    node.host.merge([revocation('shop')])
    await node.time.settle()
    expect(closed).toHaveLength(1)
  })

  it('ends its session when the secret of the link is removed', async () => {
    const node = aNode()
    const { closed } = await enter(node, tokenFor({}), ID)
    await node.replace(readSecrets(`${TEXTS[0]} none`, 'secret'))
    expect(closed).toHaveLength(1)
  })

  it('is no part of the idempotency keys, so a node recognizes the retry of a write that a node of 0.9.0 has applied', async () => {
    const node = aNode()
    await (await enter(node, tokenFor({ write: [''] }), ID)).ask(put(2, 'a'))
    expect([...node.host.idempotencyKeys.keys()]).toEqual(['me/2'])
  })

  it.each([
    ['a clock that is behind', tokenFor({ ...OWN, issuedAt: NOW - 7_200, expiresAt: NOW - 3_600 })],
    ['a clock that is ahead', tokenFor({ ...OWN, issuedAt: NOW + 7_200, expiresAt: NOW + 10_800 })],
    ['a first secret that the node lacks', tokenFor(OWN, OTHER)],
    ['a revoked name', tokenFor(OWN)],
  ])('keeps all rights for hours if a client of 0.9.0 has signed it, with %s', async (_, token) => {
    const node = aNode()
    node.host.merge([revocation('secret')])
    const { ask } = await enter(node, token, ID)
    node.time.nowMs += 7_200_000
    await node.replace(SECRETS)
    expect(await ask(put(2, 'hearsay/revoked/shop'))).toEqual(['written'])
  })

  it('is verified in that form too, if the link has proved nothing', async () => {
    expect((await enter(aNode(), tokenFor(OWN, OTHER))).closed).toHaveLength(1)
  })
})

describe('a revocation', () => {
  const revoke = (name: string, at: unknown = NOW) =>
    liveEntry(REVOKED_PREFIX + name, 5, PEER_ORIGIN, new TextEncoder().encode(JSON.stringify(at)))

  it('that arrives by gossip ends the sessions of its name and of names below it, and no others', async () => {
    const node = aNode()
    const names = ['shop', 'shop/ada', 'shopping', 'other']
    const sessions = await Promise.all(names.map((name) => enter(node, tokenFor({ name }))))
    node.host.merge([revoke('shop')])
    await node.time.settle()
    expect(sessions.map(({ closed }) => closed.length)).toEqual([1, 1, 0, 0])
    expect(node.host.revocations.listeners.size).toBe(2)
    expect((await enter(node, tokenFor({ name: 'shop/ada' }))).closed).toHaveLength(1)
  })

  it('that a starting node may lack makes requests fail with ERR_NOT_READY', async () => {
    const node = aNode()
    vi.spyOn(node.host.revocations, 'areAwaited', 'get').mockReturnValue(true)
    const { ask } = await enter(node, tokenFor({ write: [''] }))
    expect(await ask(put(2, 'a'), get(3, 'a'))).toEqual(['ERR_NOT_READY', 'ERR_NOT_READY'])
  })

  it('spares tokens that are issued later, unless they descend from a revoked one', async () => {
    const node = aNode()
    node.host.merge([revoke('shop', NOW - 9)])
    const later = { name: 'shop/ada', issuedAt: NOW - 8 }
    const [fresh, derived] = [tokenFor(later), tokenFor({ ...later, firstIssuedAt: NOW - 10 })]
    expect((await enter(node, fresh)).closed.length).toBe(0)
    expect((await enter(node, derived)).closed.length).toBe(1)
  })

  it('without a time ends all tokens of the name', async () => {
    const node = aNode()
    node.host.merge([revoke('shop', 'gone')])
    expect((await enter(node, tokenFor({}))).closed).toHaveLength(1)
  })

  it('takes effect before the first request, even if the node reads it after the hello', async () => {
    const node = aNode()
    node.host.notReady = new HearsayError('ERR_NOT_READY', 'the node starts')
    const { ask, closed } = await enter(node, tokenFor({ write: [''] }))
    // A node that starts tells no subscriber of its entries.
    node.host.reads.get = (key) => (key === `${REVOKED_PREFIX}shop` ? revoke('shop') : undefined)
    node.host.notReady = undefined
    expect(await ask(put(2, 'a'))).toEqual(['ERR_NOT_ALLOWED'])
    expect(closed.length).toBe(1)
    expect(node.host.idempotencyKeys.size).toBe(0)
  })
})
