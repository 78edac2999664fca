/** What a session keeps of its requests and results is charged to the connection budget. */

import { afterEach, describe, expect, it, vi } from 'vitest'
import { SMALL_BYTES } from '../../src/budget/budget-size.ts'
import { ConnectionAccount } from '../../src/budget/connection-account.ts'
import { LOGGED_AFTER_MS } from '../../src/server/running-requests.ts'
import type { Request } from '../../src/wire/client/messages.ts'
import { PEER_ORIGIN } from '../support/peer.ts'
import { dial, HELLO, put } from './raw-client.ts'

const LONG_KEY = 'k'.repeat(1_000)

afterEach(() => void vi.restoreAllMocks())

async function start() {
  const update = vi.spyOn(ConnectionAccount.prototype, 'update')
  const client = await dial()
  const value = new Uint8Array(2 * SMALL_BYTES)
  await client.request(HELLO, { kind: 'write', id: 1, changes: [{ kind: 'put', key: 'big', value }] })
  client.replies()
  const account = update.mock.contexts[0] as ConnectionAccount
  const hasRoomFor = vi.spyOn(account, 'hasRoomFor').mockImplementation((bytes) => bytes <= SMALL_BYTES)
  const makeRoom = async (): Promise<void> => {
    hasRoomFor.mockRestore()
    account.resume()
    await client.time.settle()
  }
  return { ...client, account, makeRoom }
}

const CURSOR = { latestWrites: [[PEER_ORIGIN, 1]], restHash: undefined, at: 1 } as const

describe.each<[string, Request]>([
  ['the range of a watch', { kind: 'watch', id: 3, range: { gte: LONG_KEY } }],
  ['the cursor of a watch', { kind: 'watch', id: 3, range: {}, from: CURSOR }],
  ['the prefix of a subscription', { kind: 'subscribe', id: 3, prefix: LONG_KEY }],
])('%s', (_, feed) => {
  it('is charged', async () => {
    const { request, account } = await start()
    await request({ kind: 'watch', id: 2, range: {} })
    const plainBytes = account.heldBytes
    await request(feed)
    expect(account.heldBytes).toBeGreaterThan(2 * plainBytes)
  })

  it('is released at its end', async () => {
    const { request, account } = await start()
    await request(feed, { kind: 'unwatch', id: 4, watch: 3 })
    expect(account.holder?.stateBytes).toBe(0)
  })
})

it('the keys of a getMany are charged until its last reply', async () => {
  const { request, account, makeRoom } = await start()
  await request({ kind: 'getMany', id: 2, keys: ['big', LONG_KEY], wantValue: true })
  expect(account.holder?.arrivingBytes).toBeGreaterThan(LONG_KEY.length)
  await makeRoom()
  expect(account.holder?.arrivingBytes).toBe(0)
})

it('a touch waits for room for its value, and is charged for it', async () => {
  const { request, account, makeRoom, host } = await start()
  const write = vi.spyOn(host, 'write').mockImplementation(() => {})
  await request({ kind: 'write', id: 2, changes: [{ kind: 'touch', key: 'big', ttlMs: 1_000 }] })
  expect(write).not.toHaveBeenCalled()
  await makeRoom()
  expect(account.holder?.workingBytes).toBeGreaterThan(2 * SMALL_BYTES)
})

it('a closed session drops the replies that it has not sent', async () => {
  const { request, account, makeRoom, link, time } = await start()
  await makeRoom()
  const gets = Array.from({ length: 20 }, (_, n): Request => ({ kind: 'get', id: 2 + n, key: 'big', wantValue: true }))
  await request({ kind: 'pace', id: 1 }, ...gets)
  const session = account.holder
  expect(session?.unsentBytes).toBeGreaterThan(SMALL_BYTES)
  link.close('gone')
  await time.settle()
  expect(session?.unsentBytes).toBe(0)
})

describe('writes that wait for other members', () => {
  it('are soon discharged after their client has gone, however small they are', async () => {
    const { request, account, host, link, time } = await start()
    vi.spyOn(host, 'write').mockImplementation(() => {})
    await request({ ...put(2, 'k'), ack: 'all' })
    link.close('gone')
    await time.settle()
    expect(account.holder?.workingBytes).toBeGreaterThan(0)
    await time.advance(LOGGED_AFTER_MS)
    expect(account.holder?.workingBytes).toBe(0)
  })
})

describe('an agreed read whose result finds no room', () => {
  async function startRead() {
    const client = await start()
    const { host, time, request } = client
    const readAgreed = vi.spyOn(host, 'readAgreed')
    readAgreed.mockImplementation((key, _, done) => time.afterTurn(() => done(undefined, host.reads.get(key))))
    await request({ kind: 'getAgreed', id: 2, key: 'big', wantValue: true, withinMs: 1_000 })
    return { ...client, readAgreed }
  }

  it('is answered later, without asking the voters again', async () => {
    const { replies, makeRoom, readAgreed } = await startRead()
    expect(replies()).toHaveLength(0)
    await makeRoom()
    expect(replies()).toMatchObject([{ kind: 'entry', id: 2 }])
    expect(readAgreed).toHaveBeenCalledTimes(1)
  })

  it('asks the voters again if the key has changed', async () => {
    const { request, makeRoom, readAgreed } = await startRead()
    await request(put(3, 'big'))
    await makeRoom()
    expect(readAgreed).toHaveBeenCalledTimes(2)
  })
})
