/** A real node with the smallest connection budget, and clients of each protocol that want more than that. */

import { connect, type Socket } from 'node:net'
import { describe, expect, it, vi } from 'vitest'
import { WebSocket } from 'ws'
import { BUDGET_BYTES_MIN, CONNECTION_BYTES, SMALL_BYTES } from '../../src/budget/budget-size.ts'
import { ConnectionAccount } from '../../src/budget/connection-account.ts'
import { bytes } from '../../src/client/codecs/codec.ts'
import { ClusterViews } from '../../src/diagnosis/cluster-views.ts'
import { LocalReads } from '../../src/host/local-reads.ts'
import { HttpViews } from '../../src/http/http-views.ts'
import type { NodeOptions } from '../../src/node/create-node.ts'
import { collectGarbageNow } from '../../src/platform/garbage-collector.ts'
import { encodeClientFrame } from '../../src/wire/client/codec.ts'
import { WIRE_VERSION } from '../../src/wire/encoding/checked-fields.ts'
import { VALUE_BYTES_LIMIT } from '../../src/wire/encoding/limits.ts'
import { redis, redisSocket } from '../resp/redis-socket.ts'
import { atEnd } from '../support/cleanup.ts'
import { eventually, startClient, startNode, startRedisNode } from '../support/nodes.ts'

const VALUE = Buffer.alloc(1_000_000, 'v')
const CROWD = Array.from({ length: 40 }, (_, at) => at + 1)

async function start(options: NodeOptions = {}) {
  const node = await startRedisNode({ name: 'a', memoryBytesMax: 200_000_000, codec: bytes, ...options })
  await node.put('big', VALUE)
  const http = node.url.replace('ws', 'http')
  const metric = async (name: string): Promise<number> => {
    const text = await (await fetch(`${http}/metrics`)).text()
    return Number(new RegExp(`^hearsay_${name}\\S* (\\S+)$`, 'm').exec(text)?.[1])
  }
  return { node, url: node.url, redisUrl: node.redisUrl, http, metric }
}

type Started = Awaited<ReturnType<typeof start>>

/** Sends the parts, and reads nothing. */
function stall(url: string, ...parts: (string | Buffer)[]): Socket {
  const socket = connect(Number(new URL(url).port), '127.0.0.1').pause()
  atEnd(() => socket.destroy())
  for (const part of parts) socket.write(part)
  return socket.on('error', () => {})
}

function stallWebSocket(url: string, frame: Uint8Array, isComplete: boolean): void {
  const socket = new WebSocket(url).on('error', () => {})
  atEnd(() => socket.terminate())
  socket.on('open', () => {
    socket.pause()
    socket.send(encodeClientFrame({ kind: 'hello', wire: WIRE_VERSION, cluster: '', client: '' }))
    socket.send(frame, { fin: isComplete })
  })
}

const head = (line: string, length = 0): string =>
  `${line} HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: ${length}\r\n\r\n`
const SET_HEAD = `*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$${VALUE.length}\r\n`
const GETS = encodeClientFrame(...CROWD.map((id) => ({ kind: 'get', id, key: 'big', wantValue: true }) as const))

const STALLS: Record<string, (node: Started) => unknown> = {
  'an incomplete frame': ({ url }) => stallWebSocket(url, VALUE, false),
  'an incomplete body': ({ url }) => stall(url, head('PUT /kv/k', VALUE.length + 1), VALUE),
  'an incomplete command': ({ redisUrl }) => stall(redisUrl, SET_HEAD, VALUE),
  'an open transaction': ({ redisUrl }) => stall(redisUrl, 'MULTI\r\n', SET_HEAD, VALUE, '\r\n'),
  'unread WebSocket replies': ({ url }) => stallWebSocket(url, GETS, true),
  'unread HTTP answers': ({ url }) => stall(url, head('GET /kv/big').repeat(40)),
  'unread HTTP lists': ({ url }) => stall(url, head('GET /kv/').repeat(40)),
  'unread Redis replies': ({ redisUrl }) => stall(redisUrl, 'GET big\r\n'.repeat(40)),
}

/** Each writes a value on a new connection, and returns the length that it reads back. */
const ROUND_TRIPS: Record<string, (node: Started, value: Buffer<ArrayBuffer>) => Promise<number | undefined>> = {
  WebSocket: async ({ url }, value) => {
    const client = startClient(url, { codec: bytes, timeout: 60_000 })
    await client.put('k', value)
    return (await client.get('k'))?.length
  },
  HTTP: async ({ http }, body) => {
    await fetch(`${http}/kv/k`, { method: 'PUT', body })
    return (await (await fetch(`${http}/kv/k`)).arrayBuffer()).byteLength
  },
  Redis: async ({ redisUrl }, value) => {
    const client = redis(redisUrl)
    await client.set('k', value)
    return (await client.getBuffer('k'))?.length
  },
}

describe.each(Object.entries(ROUND_TRIPS))('over %s', (_, roundTrip) => {
  it('many clients write and read more than the budget concurrently, and nobody is disconnected', async () => {
    const node = await start()
    expect(await Promise.all(CROWD.map(() => roundTrip(node, VALUE)))).toEqual(CROWD.map(() => VALUE.length))
    expect(await node.metric('clients_disconnected_total')).toBe(0)
    await eventually(async () => (await node.metric('connection_memory_bytes')) < 2 * VALUE.length)
  })

  it('values of the maximum size are transferred', async () => {
    const node = await start({ valueBytesMax: VALUE_BYTES_LIMIT })
    const value = Buffer.alloc(VALUE_BYTES_LIMIT)
    const lengths = await Promise.all(CROWD.slice(0, 5).map(() => roundTrip(node, value)))
    expect(new Set(lengths)).toEqual(new Set([value.length]))
    expect(await node.metric('clients_disconnected_total')).toBe(0)
  })
})

it.each(Object.entries(STALLS))('clients with %s make way for others', async (_, begin) => {
  const node = await start()
  for (const _ of CROWD) begin(node)
  await eventually(async () => (await node.metric('clients_disconnected_total')) > 0)
  // The request for the metric counts too, and is accepted even if the budget is used up.
  const scrapeBytes = CONNECTION_BYTES + SMALL_BYTES
  expect(await node.metric('connection_memory_bytes')).toBeLessThanOrEqual(BUDGET_BYTES_MIN + scrapeBytes)
  const lengths = await Promise.all(Object.values(ROUND_TRIPS).map((roundTrip) => roundTrip(node, VALUE)))
  expect(new Set(lengths)).toEqual(new Set([VALUE.length]))
})

it.each([
  ['/nodes?key=big', 'look'],
  ['/history', 'histories'],
  ['/conflicts', 'conflicts'],
] as const)('a crowd that asks for %s shares its queries of the members', async (path, method) => {
  const { http } = await start()
  const answer = vi.spyOn(HttpViews.prototype, 'answer')
  const query = vi.spyOn(ClusterViews.prototype, method).mockImplementation(async (): Promise<never[]> => {
    await eventually(() => answer.mock.calls.length === CROWD.length)
    return []
  })
  atEnd(() => vi.restoreAllMocks())
  for (const response of await Promise.all(CROWD.map(() => fetch(http + path)))) expect(response.status).toBe(200)
  expect(query).toHaveBeenCalledTimes(2)
})

it('a crowd of agreed reads of a large value disconnects nobody', async () => {
  const { url, metric } = await start({ voters: ['a'] })
  const clients = CROWD.map(() => startClient(url, { codec: bytes, timeout: 60_000 }))
  await Promise.all(clients.map((client) => client.has('big', { agree: true })))
  await Promise.all(clients.map((client) => client.get('big', { agree: true })))
  expect(await metric('clients_disconnected_total')).toBe(0)
})

it('a small memory limit does not limit the clients on a large machine', async () => {
  const { redisUrl } = await start()
  expect(await redis(redisUrl).config('GET', 'maxclients')).toEqual(['maxclients', '10000'])
})

it('a large change reaches a crowd of watchers', async () => {
  const { node, url, metric } = await start()
  const watches = CROWD.map(() => startClient(url, { codec: bytes }).watch('news'))
  await Promise.all(watches.map((watch) => watch.next()))
  await node.put('news', VALUE)
  for (const watch of watches) expect((await watch.next()).value?.type).toBe('put')
  expect(await metric('clients_disconnected_total')).toBe(0)
})

it('an HTTP write that waits for an absent member is no longer charged', async () => {
  const { node, url, metric } = await start()
  const member = await startNode({ name: 'b', seeds: [url] })
  await node.put('joined', VALUE, { ack: 2 })
  await member.close()
  const socket = stall(url, head('PUT /kv/k?ack=2', VALUE.length), VALUE).resume()
  await eventually(() => node.has('k'))
  await eventually(async () => (await metric('connection_memory_bytes')) < VALUE.length)
  expect(socket.bytesRead).toBe(0)
})

it('a postponed Redis read waits for a value that has become unreadable meanwhile', async () => {
  const client = redis((await start()).redisUrl)
  await client.ping()
  atEnd(() => vi.restoreAllMocks())
  const isReadable = vi.spyOn(LocalReads.prototype, 'isReadable')
  const whenReadable = vi.spyOn(LocalReads.prototype, 'whenReadable').mockImplementation((_, done) => {
    isReadable.mockRestore()
    setImmediate(done)
  })
  const hasRoomFor = vi.spyOn(ConnectionAccount.prototype, 'hasRoomFor')
  hasRoomFor.mockImplementation(function (this: ConnectionAccount, replyBytes) {
    if (replyBytes < VALUE.length) return true
    hasRoomFor.mockRestore()
    isReadable.mockReturnValue(false)
    setImmediate(() => this.resume())
    return false
  })
  expect((await client.getBuffer('big'))?.length).toBe(VALUE.length)
  expect(whenReadable).toHaveBeenCalledOnce()
})

it('a transaction that outgrows the budget is aborted, and its connection stays usable', async () => {
  const client = redis((await start()).redisUrl)
  await expect(client.multi(CROWD.map(() => ['set', 'k', VALUE])).exec()).rejects.toThrow('EXECABORT')
  expect(await client.exists('k')).toBe(0)
})

it('a pipelined HTTP request sees the write before it, and none runs after the connection closes', async () => {
  const { node, url } = await start()
  const closing = 'POST / HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n'
  const socket = stall(url, `${head('PUT /kv/k', 5)}first${head('GET /kv/k')}${closing}${head('DELETE /kv/k')}`)
  expect((await socket.toArray()).join('')).toMatch(/201 Created.*200 OK.*first.*405/s)
  expect(await node.has('k')).toBe(true)
})

it('a node with all its clients refuses more, but not peers, health checks or metrics', async () => {
  const { url, redisUrl, http, metric } = await start({ connectionBytesMax: BUDGET_BYTES_MIN })
  const [, clientsMax] = (await redis(redisUrl).config('GET', 'maxclients')) as string[]
  for (let count = 1; count < Number(clientsMax); count++) await redisSocket(redisUrl)
  expect((await stall(redisUrl).toArray()).join('')).toBe('-ERR max number of clients reached\r\n')
  expect((await fetch(`${http}/kv/big`)).status).toBe(503)
  expect((await fetch(`${http}/readyz`)).status).toBe(200)
  expect(await metric('clients_refused_total')).toBe(2)
  const peer = await startNode({ name: 'b', seeds: [url] })
  expect(await peer.has('big')).toBe(true)
})

it('idle Redis clients do not retain the names of unknown commands', async () => {
  const { redisUrl } = await start()
  const bufferBytes = (): number => {
    collectGarbageNow()
    return process.memoryUsage().arrayBuffers
  }
  const formerBytes = bufferBytes()
  for (const _ of CROWD) {
    const { ask } = await redisSocket(redisUrl)
    await ask(`*1\r\n$${VALUE.length}\r\n${VALUE}\r\n`, '\r\n')
  }
  expect(bufferBytes() - formerBytes).toBeLessThan(5 * VALUE.length)
})

it('INFO is answered while clients have used up the file descriptors', async () => {
  const { redisUrl } = await start()
  atEnd(() => vi.restoreAllMocks())
  vi.spyOn(process.memoryUsage, 'rss').mockImplementation(() => {
    throw new Error('EMFILE')
  })
  expect(await redis(redisUrl).info('memory')).toContain('used_memory_rss:0')
})

it('a Redis client that has closed its sending side gets the replies that take time', async () => {
  const { redisUrl } = await start()
  const socket = stall(redisUrl, 'SET k v\r\nWAIT 1 50\r\n').end()
  expect((await socket.toArray()).join('')).toBe('+OK\r\n:0\r\n')
})
