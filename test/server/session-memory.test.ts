/** What a session keeps of its requests and results is charged to the connection budget. */

import { afterEach, describe, expect, it, vi } from 'vitest'
import { SMALL_BYTES } from '../../src/budget/budget-size.ts'
import { ConnectionAccount } from '../../src/budget/connection-account.ts'
import { HearsayError } from '../../src/core/errors.ts'
import { LOGGED_AFTER_MS } from '../../src/server/running-requests.ts'
import { WRITES_IN_FLIGHT_MAX } from '../../src/server/session.ts'
import type { Request } from '../../src/wire/client/messages.ts'
import { PEER_ORIGIN } from '../suites/peer.ts'
import { BUDGET_BYTES } from '../suites/session-server.ts'
import { aNode, dial, HELLO, put } from './raw-client.ts'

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
    expect(account.holder?.standingBytes).toBe(0)
  })
})

it('the keys of a getMany are charged until its last reply', async () => {
  const { request, account, makeRoom } = await start()
  await request({ kind: 'getMany', id: 2, keys: ['big', LONG_KEY], wantValue: true })
  expect(account.holder?.arrivingBytes).toBeGreaterThan(LONG_KEY.length)
  await makeRoom()
  expect(account.holder?.arrivingBytes).toBe(0)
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

it('writes that wait long for other members are limited over all clients, even after these have gone', async () => {
  const node = aNode()
  const write = vi.spyOn(node.host, 'write').mockImplementation(() => {})
  const writes = Array.from({ length: WRITES_IN_FLIGHT_MAX }, (_, n): Request => ({ ...put(1 + n, 'k'), ack: 'all' }))
  const visit = async (...requests: Request[]) => {
    const { request, replies, link } = await dial(node)
    await request(HELLO, ...requests)
    link.close('gone')
    await node.time.advance(LOGGED_AFTER_MS)
    return replies().find(({ kind }) => kind === 'error')
  }
  const clientsMax = BUDGET_BYTES / 2_048 / writes.length
  for (let client = 0; client < clientsMax; client++) expect(await visit(...writes)).toBeUndefined()
  expect(await visit(...writes)).toMatchObject({ code: 'ERR_OVERLOADED' })
  expect(await visit(put(1, 'k'))).toBeUndefined()
  for (const [, done, , ticket] of write.mock.calls) done(new HearsayError('ERR_TIMEOUT', 'late'), undefined, ticket)
  expect(await visit(...writes)).toBeUndefined()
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
