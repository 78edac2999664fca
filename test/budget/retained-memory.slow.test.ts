/** Compares what Redis clients make a real node retain with what its budget charges for them. */

import { once } from 'node:events'
import { createConnection } from 'node:net'
import { Writable } from 'node:stream'
import { setImmediate } from 'node:timers/promises'
import { describe, expect, it, vi } from 'vitest'
import { ConnectionAccount } from '../../src/budget/connection-account.ts'
import { ConnectionBudget } from '../../src/budget/connection-budget.ts'
import { OVERDUE_WRITE_BYTES } from '../../src/budget/ledger.ts'
import { MessageQueue } from '../../src/budget/message-queue.ts'
import { LASTING_SLAB_BYTES } from '../../src/core/store/table/value-slab.ts'
import { ElementIndex } from '../../src/core/values/rows/element-index.ts'
import { Host } from '../../src/host/host.ts'
import { collectGarbageNow } from '../../src/platform/garbage-collector.ts'
import { CommandMemory } from '../../src/resp/command-memory.ts'
import { parseGlob } from '../../src/resp/glob.ts'
import { Keyspace } from '../../src/resp/keyspace.ts'
import { ClusterSubscribers } from '../../src/resp/pubsub/cluster-subscribers.ts'
import { KeyNotices } from '../../src/resp/pubsub/key-notices.ts'
import { sizeOf } from '../../src/resp/pubsub/subscriptions.ts'
import { Transaction } from '../../src/resp/transaction.ts'
import { detachQueuedWrites } from '../../src/transport/queued-writes.ts'
import { redis } from '../resp/redis-socket.ts'
import { atEnd } from '../support/cleanup.ts'
import { eventually, startRedisNode } from '../support/nodes.ts'

const VALUE = 'v'.repeat(1_000_000)

async function start(options?: Parameters<typeof startRedisNode>[0]) {
  atEnd(() => vi.restoreAllMocks())
  const open = vi.spyOn(ConnectionBudget.prototype, 'open')
  const { redisUrl } = await startRedisNode(options)
  const client = redis(redisUrl)
  await client.ping()
  const budget = open.mock.contexts[0] as ConnectionBudget
  return { redisUrl, client, budget }
}

function heapBytes(): number {
  collectGarbageNow()
  return process.memoryUsage().heapUsed
}

it.each(['ab', '\\a', '[]', '??'])('a pattern of %j needs no more memory than its subscription is charged', (part) => {
  const patterns = Array.from({ length: 1_000 }, (_, at) => `${at}${part.repeat(1_000)}`)
  const formerBytes = heapBytes()
  const globs = patterns.map(parseGlob)
  expect((heapBytes() - formerBytes) / globs.length).toBeLessThan(sizeOf('pattern', part.repeat(1_000)))
})

describe('the arguments of a waiting command', () => {
  it('are charged even after its client has gone', async () => {
    const { client, budget } = await start()
    const write = vi.spyOn(KeyNotices.prototype, 'write').mockImplementation(() => {})
    client.getset('k', VALUE).catch(() => {})
    await eventually(() => write.mock.calls.length > 0)
    client.stream.resetAndDestroy()
    await eventually(() => budget.clients.count === 0)
    expect(budget.ledger.workingBytes).toBeGreaterThan(VALUE.length)
  })

  it('are charged if later commands need not wait', async () => {
    const { client, budget } = await start()
    const count = vi.spyOn(ClusterSubscribers.prototype, 'count').mockImplementation(() => {})
    client.pubsub('NUMSUB', 'c'.repeat(900)).catch(() => {})
    await eventually(() => count.mock.calls.length > 0)
    expect(budget.ledger.workingBytes).toBeGreaterThan(900)
  })

  it('are released with the reply', async () => {
    const { client, budget } = await start()
    await client.getset('k', VALUE)
    expect(budget.ledger.workingBytes).toBe(0)
  })
})

it.each([['getex', 'ex', '100'], ['getdel'], ['append', 'v'], ['expire', '100']])(
  'a waiting %s is charged for the stored value',
  async (name, ...args) => {
    const { client, budget } = await start()
    await client.set('k', VALUE)
    const write = vi.spyOn(KeyNotices.prototype, 'write').mockImplementation(() => {})
    client.call(name, 'k', ...args).catch(() => {})
    await eventually(() => write.mock.calls.length > 0)
    expect(budget.ledger.workingBytes).toBeGreaterThan(VALUE.length)
  },
)

it.each([['getex', 'ex', '100'], ['getdel']])(
  'concurrent %s commands beyond the budget take turns',
  async (name, ...args) => {
    const { client, redisUrl } = await start({ connectionBytesMax: 32 * 2 ** 20 })
    const clients = Array.from({ length: 50 }, () => redis(redisUrl))
    for (const at of clients.keys()) await client.set(`k${at}`, VALUE)
    const values = await Promise.all(clients.map((one, at) => one.call(name, `k${at}`, ...args)))
    expect(values.filter((value) => value === VALUE).length).toBe(clients.length)
  },
)

it('CLIENT REPLY SKIP applies to a command that had to wait for room', async () => {
  const { client, redisUrl } = await start()
  await client.set('k', VALUE)
  const hasRoomFor = vi.spyOn(ConnectionAccount.prototype, 'hasRoomFor')
  hasRoomFor.mockImplementation((bytes) => bytes < VALUE.length)
  const socket = createConnection(Number(new URL(redisUrl).port), '127.0.0.1')
  atEnd(() => socket.destroy())
  socket.write('CLIENT REPLY SKIP\r\nEXPIRE k 60\r\nPING\r\n')
  const refusedAt = (): number => hasRoomFor.mock.results.findIndex(({ value }) => value === false)
  await eventually(() => refusedAt() >= 0)
  const account = hasRoomFor.mock.contexts[refusedAt()] as ConnectionAccount
  hasRoomFor.mockRestore()
  account.resume()
  expect(String(await once(socket, 'data'))).toBe('+PONG\r\n')
})

it('WAIT lets go of a client that has gone, and counts as overdue until the node answers', async () => {
  const { client, budget } = await start()
  const write = vi.spyOn(Host.prototype, 'write').mockImplementation(() => {})
  client.wait(1, 0).catch(() => {})
  await eventually(() => write.mock.calls.length > 0)
  client.stream.resetAndDestroy()
  await eventually(() => budget.clients.count === 0)
  expect(budget.ledger).toMatchObject({ workingBytes: 0, overdueBytes: OVERDUE_WRITE_BYTES })
  write.mock.calls[0]?.[1](undefined, undefined, undefined)
  expect(budget.ledger.overdueBytes).toBe(0)
})

it('an idle client does not keep the buffer in which its last key arrived', async () => {
  const { redisUrl } = await start()
  const clients = Array.from({ length: 3 }, () => redis(redisUrl))
  const keyOf = vi.spyOn(Keyspace.prototype, 'keyOf')
  for (const one of clients) await one.mset('large', VALUE, 'last', 'v')
  const args = keyOf.mock.calls.filter(([arg]) => String(arg) === 'last').map(([arg]) => new WeakRef(arg))
  keyOf.mockClear()
  await setImmediate()
  collectGarbageNow()
  expect(args.length).toBeGreaterThan(0)
  expect(args.filter((arg) => arg.deref() !== undefined)).toHaveLength(0)
})

it('KEYS stops and frees its reply when its client has gone', async () => {
  const { client, budget } = await start()
  const endlessPages = vi.spyOn(Keyspace.prototype, 'page').mockReturnValue({ entries: [], last: 'k' })
  client.keys('*').catch(() => {})
  await eventually(() => endlessPages.mock.calls.length > 0)
  client.stream.resetAndDestroy()
  await eventually(() => budget.ledger.workingBytes === 0)
})

describe('concurrent appends to a large value', () => {
  async function appendConcurrently() {
    const { client, redisUrl } = await start()
    await client.set('k', VALUE)
    const clients = Array.from({ length: 20 }, () => redis(redisUrl))
    await Promise.all(clients.map((one) => one.ping()))
    const write = vi.spyOn(KeyNotices.prototype, 'write')
    const lengths = await Promise.all(clients.map((one) => one.append('k', 'v')))
    return { lengths, rounds: write.mock.calls.length }
  }

  it('do not all copy it in the same round', async () => {
    const { rounds } = await appendConcurrently()
    expect(rounds).toBeGreaterThanOrEqual(4)
  })

  it('are each applied once', async () => {
    const { lengths } = await appendConcurrently()
    expect(lengths.toSorted()).toEqual(lengths.map((_, at) => VALUE.length + at + 1))
  })
})

describe('a pooled buffer is not retained by', () => {
  it('a queued command', () => {
    const transaction = new Transaction()
    transaction.begin()
    transaction.add([Buffer.from('ping')])
    expect(transaction.queued[0]?.[0]?.buffer.byteLength).toBeLessThanOrEqual(LASTING_SLAB_BYTES)
  })

  it('a queued message', async () => {
    const { client, redisUrl } = await start()
    const offer = vi.spyOn(MessageQueue.prototype, 'offer')
    await redis(redisUrl).subscribe('c')
    await client.publish('c', 'hello')
    expect(offer.mock.lastCall?.[1].buffer.byteLength).toBeLessThanOrEqual(LASTING_SLAB_BYTES)
  })

  it('a queued keyspace notification', async () => {
    const { client, redisUrl } = await start()
    const offer = vi.spyOn(MessageQueue.prototype, 'offer')
    await client.config('SET', 'notify-keyspace-events', 'KEA')
    await redis(redisUrl).psubscribe('__key*')
    await client.set('k', 'v')
    const sizes = offer.mock.calls.map(([, payload]) => payload.buffer.byteLength)
    expect(sizes).toEqual([LASTING_SLAB_BYTES, LASTING_SLAB_BYTES])
  })

  it.each([5, 30_000])('a write of %i bytes to a blocked socket', (length) => {
    const { poolSize } = Buffer
    atEnd(() => Object.assign(Buffer, { poolSize }))
    Buffer.poolSize = 65_536
    const write = vi.fn<(chunk: Buffer) => void>()
    const socket = new Writable({ write })
    detachQueuedWrites(socket, () => true)
    socket.write(Buffer.alloc(Buffer.poolSize).subarray(0, length))
    expect(write.mock.lastCall?.[0].buffer.byteLength).toBe(length)
  })
})

describe('more elements than the process has room for', () => {
  const MEMBERS = Array.from({ length: 10_001 }, (_, at) => at)

  async function startCrowded() {
    const { client, budget } = await start({ respAllow: ['local'] })
    vi.spyOn(budget, 'turnBytesMax', 'get').mockReturnValue(1_000_000)
    return client
  }

  it('are refused in a command', async () => {
    const client = await startCrowded()
    await expect(client.sadd('s', MEMBERS)).rejects.toThrow(/change them in parts/)
  })

  it('are refused in a removal', async () => {
    const client = await startCrowded()
    await expect(client.srem('s', MEMBERS)).rejects.toThrow(/change them in parts/)
  })

  it('abort a transaction that removes them', async () => {
    const client = await startCrowded()
    await expect(client.multi().srem('s', MEMBERS).exec()).rejects.toThrow(/^EXECABORT/)
  })

  it('abort a transaction that copies them', async () => {
    const client = await startCrowded()
    await client.sadd('s', MEMBERS.slice(0, 1_000))
    await expect(client.multi().copy('s', 'a').copy('s', 'b').exec()).rejects.toThrow(/^EXECABORT/)
  })

  it('abort a transaction that copies a few large ones', async () => {
    const client = await startCrowded()
    await client.hset('h', 'field', 'v'.repeat(300_000))
    expect(await client.copy('h', 'a')).toBe(1)
    await expect(client.multi().copy('h', 'b').copy('h', 'c').exec()).rejects.toThrow(/^EXECABORT/)
  })

  it('abort a transaction that adds and renames them', async () => {
    const client = await startCrowded()
    const transaction = client.multi().sadd('s', MEMBERS.slice(0, 1_000)).rename('s', 'a')
    await expect(transaction.exec()).rejects.toThrow(/^EXECABORT/)
  })

  it('abort a transaction whose stored results add up to them', async () => {
    const client = await startCrowded()
    await client.sadd('s', MEMBERS.slice(0, 1_000))
    const transaction = client.multi().sunionstore('a', 's').sunionstore('b', 's')
    await expect(transaction.exec()).rejects.toThrow(/^EXECABORT .* in parts/)
  })

  it('abort a whole transaction', async () => {
    const client = await startCrowded()
    await expect(client.multi().del('s').sadd('s', MEMBERS).exec()).rejects.toThrow(
      /^EXECABORT .* change them in parts/,
    )
  })
})

describe('members with long names', () => {
  const MEMBERS = 5_000

  /** The node has room to change this many short members, but not long ones. */
  async function startWithRanking() {
    const { client, budget } = await start({ respAllow: ['local'] })
    for (let from = 0; from < MEMBERS; from += 1_000) {
      const scored = Array.from({ length: 1_000 }, (_, at) => [from + at, `${from + at}`.padEnd(900, '.')])
      await client.zadd('z', ...scored.flat())
    }
    vi.spyOn(budget, 'turnBytesMax', 'get').mockReturnValue(9_000_000)
    return client
  }

  it('are refused for a change before most of them are read', async () => {
    const client = await startWithRanking()
    const nameAt = vi.spyOn(ElementIndex.prototype, 'nameAt')
    for (const line of ['zremrangebyrank z 0 -1', `zpopmax z ${MEMBERS}`, 'zrangestore y z 0 -1', 'rename z y']) {
      const [name = '', ...args] = line.split(' ')
      nameAt.mockClear()
      await expect(client.call(name, args), line).rejects.toThrow(/change them in parts/)
      expect(nameAt.mock.calls.length, line).toBeLessThan(MEMBERS / 2)
    }
    await expect(client.multi().del('y').rename('z', 'y').exec()).rejects.toThrow(/^EXECABORT/)
    const popped = await client.zpopmax('z', 1_100)
    expect([popped[1], popped.at(-1)]).toEqual(['4999', '3900'])
    expect(await client.zcard('z')).toBe(3_900)
    expect(await client.zremrangebyscore('z', '-inf', 'inf')).toBe(3_900)
  })

  it('are charged with their length in a union', async () => {
    const client = await startWithRanking()
    vi.spyOn(CommandMemory.prototype, 'fits').mockImplementation(function (this: CommandMemory, bytes) {
      return this.bytes + bytes <= 4_000_000
    })
    await expect(client.zunionstore('y', 2, 'z', 'z')).rejects.toThrow(/needs too much memory/)
  })
})

it('a transaction with more commands than the process has room for is aborted', async () => {
  const { client, budget } = await start()
  vi.spyOn(budget, 'turnBytesMax', 'get').mockReturnValue(100_000)
  const commands = Array.from({ length: 100 }, () => ['set', 'k', 'v'])
  await expect(client.multi(commands).exec()).rejects.toThrow(/^EXECABORT/)
})
