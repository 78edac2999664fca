/**
 * `MeteredSocket` uses private fields of sockets. Each test fails if a version of Node.js changes one of them, which
 * would otherwise only weaken the connection budget.
 */

import { once } from 'node:events'
import * as net from 'node:net'
import { PassThrough } from 'node:stream'
import { setImmediate } from 'node:timers/promises'
import * as tls from 'node:tls'
import { describe, expect, it, vi } from 'vitest'
import { ConnectionBudget } from '../../src/budget/connection-budget.ts'
import { BUFFER_OBJECT_BYTES, MeteredSocket } from '../../src/transport/metered-socket.ts'
import { atEnd } from '../support/cleanup.ts'
import { itNeeds } from '../support/system.ts'
import { VirtualTime } from '../support/virtual-time.ts'
import { LOCALHOST } from './certificates.ts'
import { until } from './sockets.ts'

/** More than the kernel buffers for a client that does not read. */
const LONG_WRITE_BYTES = 16 * 2 ** 20
const ignore = (): void => {}

function meter(socket: net.Socket): MeteredSocket {
  const logger = { debug: ignore, info: ignore, warn: ignore, error: ignore }
  return new MeteredSocket(socket, new ConnectionBudget({ timers: new VirtualTime(), logger }))
}

async function connected(kind: string): Promise<{ socket: net.Socket; client: net.Socket }> {
  const isTls = kind === 'TLS'
  const server = isTls ? tls.createServer(LOCALHOST) : net.createServer()
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const place = { host: '127.0.0.1', port: (server.address() as net.AddressInfo).port }
  const client = isTls ? tls.connect({ ...place, rejectUnauthorized: false }) : net.connect(place)
  const [socket] = await once(server, isTls ? 'secureConnection' : 'connection')
  server.close()
  for (const end of [socket, client]) {
    end.on('error', ignore)
    atEnd(() => end.destroy())
  }
  return { socket, client }
}

describe.each(['TCP', 'TLS'])('a metered %s socket', (kind) => {
  it('reads nothing while it is stopped, and continues afterwards', async () => {
    const { socket, client } = await connected(kind)
    const metered = meter(socket)
    const received = vi.fn()
    socket.on('data', received)
    client.write('first')
    await until(() => received.mock.calls.length === 1)
    metered.setReading(false)
    await new Promise((written) => client.write('second', written))
    for (let turn = 0; turn < 10; turn++) await setImmediate()
    expect(received).toHaveBeenCalledOnce()
    metered.setReading(true)
    await until(() => received.mock.calls.length === 2)
  })

  itNeeds('linux')('reports the progress of an incomplete write', async () => {
    const { socket } = await connected(kind)
    const metered = meter(socket)
    const formerBytes = metered.sentBytes
    socket.write(Buffer.alloc(LONG_WRITE_BYTES))
    await setImmediate()
    expect(socket.writableLength).toBe(LONG_WRITE_BYTES)
    expect(metered.sentBytes).toBeGreaterThan(formerBytes)
    expect(metered.sentBytes).toBeLessThan(LONG_WRITE_BYTES)
  })

  it('charges the overhead of each queued write', async () => {
    const { socket } = await connected(kind)
    const metered = meter(socket)
    socket.cork()
    for (const text of 'abc') socket.write(text)
    expect(metered.unsentBytes).toBe(3 * (1 + BUFFER_OBJECT_BYTES))
  })

  itNeeds('linux')('knows its inode', async () => {
    const { socket } = await connected(kind)
    expect(meter(socket).inode).toBeGreaterThan(0)
  })

  itNeeds('linux')('is cut with a reset', async () => {
    const { socket, client } = await connected(kind)
    const metered = meter(socket)
    client.write('hello')
    await once(socket, 'data')
    metered.cut()
    await expect(once(client.resume(), 'close')).rejects.toMatchObject({ code: 'ECONNRESET' })
  })
})

it('a long write passes through TLS in parts', async () => {
  const { socket, client } = await connected('TLS')
  const writeParts = vi.spyOn(socket as Required<net.Socket>, '_writev')
  meter(socket)
  socket.end(Buffer.alloc(2 ** 20))
  expect(Buffer.concat(await client.toArray()).length).toBe(2 ** 20)
  expect(writeParts.mock.calls.length).toBeGreaterThan(1)
})

it.each([
  ['no handle', undefined],
  ['a handle that can only stop', { readStop: () => expect.unreachable() }],
])('a socket with %s still carries data', async (_, _handle) => {
  const socket = Object.assign(new PassThrough(), { _handle, bytesWritten: 5 })
  const metered = meter(socket as unknown as net.Socket)
  metered.setReading(false)
  metered.setReading(true)
  socket.end('hello')
  expect((await socket.toArray()).join('')).toBe('hello')
  expect(metered).toMatchObject({ sentBytes: 5, unsentBytes: 0, inode: undefined })
})
