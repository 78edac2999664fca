/**
 * Real sockets for the tests of the transport: listeners that close at the end of each test, and raw TCP
 * connections that can break the protocol.
 */

import { once } from 'node:events'
import * as net from 'node:net'
import { onTestFinished } from 'vitest'
import { ConnectionBudget } from '../../src/budget/connection-budget.ts'
import type { Link, LinkEvents, Logger, Transport } from '../../src/core/ports.ts'
import { systemTimers } from '../../src/platform/clock.ts'
import { type Listening, type ListenOptions, listenWs } from '../../src/transport/ws-listener.ts'
import { createWsTransport } from '../../src/transport/ws-transport.ts'
import { PATIENCE_MS } from '../support/patience.ts'
import { SUITE_LIMITS, type TransportWorld } from '../support/transport-suite.ts'
import { Witness } from '../support/witness.ts'

export const DIAL_OPTIONS = { ...SUITE_LIMITS, path: '/peer', dialTimeoutMs: 30_000 } as const

const silentLogger: Logger = { debug() {}, info() {}, warn() {}, error() {} }

/** Runs the event loop until `holds` returns true. It measures its limit by the uptime, which no test fakes. */
export async function until(holds: () => boolean): Promise<void> {
  const endSeconds = process.uptime() + PATIENCE_MS / 1_000
  while (!holds()) {
    if (process.uptime() > endSeconds) throw new Error(`This never became true: ${holds}`)
    await new Promise<void>((resolve) => setImmediate(resolve))
  }
}

export async function listen(
  accept: (path: string, link: Link) => LinkEvents | undefined,
  options: Partial<ListenOptions> = {},
): Promise<Listening> {
  const listening = await listenWs({
    ...SUITE_LIMITS,
    host: '127.0.0.1',
    port: 0,
    connectionsMax: 100,
    budget: new ConnectionBudget({ timers: systemTimers, logger: silentLogger }),
    onLink: accept,
    logger: silentLogger,
    ...options,
  })
  onTestFinished(() => listening.close())
  return listening
}

/** A listener that takes links at `/peer` and `/`, with the links and their events. */
export async function witnessed(options: Partial<ListenOptions> = {}, witnessOf = (_link: Link) => new Witness()) {
  const saw: Witness[] = []
  const links: Link[] = []
  const listener = await listen((path, link) => {
    if (path !== '/peer' && path !== '/') return undefined
    links.push(link)
    saw.push(witnessOf(link))
    return saw.at(-1)
  }, options)
  return { listener, port: listener.port, saw, links }
}

/** Dials a local port or an address, and waits until the link is open or closed. */
export async function dialled(to: number | string, transport = createWsTransport(DIAL_OPTIONS), hasToken?: boolean) {
  const near = new Witness()
  const link = transport.dial(typeof to === 'number' ? `127.0.0.1:${to}` : to, near, hasToken)
  await until(() => near.isOpen || near.isClosed)
  const close = (): Promise<void> => {
    link.close('done')
    return until(() => near.isClosed)
  }
  return { link, near, close }
}

/** The start of a binary frame with a zero mask, so that its bytes travel as they are. */
export function frameHeader(length: number): Buffer {
  const header = Buffer.alloc(14)
  header.set([0x82, 0xff])
  header.writeBigUInt64BE(BigInt(length), 2)
  return header
}

export async function tcpServer(
  accept: (socket: net.Socket) => void,
): Promise<{ port: number; close(): Promise<void> }> {
  const sockets = new Set<net.Socket>()
  const server = net.createServer((socket) => {
    sockets.add(socket)
    socket.on('error', () => undefined)
    accept(socket)
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const close = (): Promise<void> => {
    for (const socket of sockets) socket.destroy()
    return new Promise((resolve) => server.close(() => resolve()))
  }
  onTestFinished(close)
  return { port: (server.address() as net.AddressInfo).port, close }
}

/** Sends bytes over TCP, and returns all bytes that arrive until the other side closes. */
export function exchange(port: number, text: string | Uint8Array): Promise<string> {
  return new Promise((resolve) => {
    let came = ''
    const socket = net.connect(port, '127.0.0.1', () => socket.write(text))
    socket.on('data', (bytes) => {
      came += bytes.toString('latin1')
    })
    socket.on('error', () => undefined)
    socket.on('close', () => resolve(came))
  })
}

/** A connection that has upgraded to a WebSocket by hand, so that a test can send malformed frames. */
export async function rawUpgrade(port: number, path: string): Promise<net.Socket> {
  const socket = net.connect(port, '127.0.0.1')
  socket.on('error', () => undefined)
  socket.write(
    `GET ${path} HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n` +
      'Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n',
  )
  await new Promise<void>((resolve) => socket.once('data', () => resolve()))
  return socket
}

/** An environment on 127.0.0.1 for the common suite of all transports. */
export async function loopback(transport: Transport, options: Partial<ListenOptions> = {}): Promise<TransportWorld> {
  return {
    transport,
    listen: async (accept) => {
      const listener = await listen((path, link) => (path === '/peer' ? accept(link) : undefined), options)
      return `127.0.0.1:${listener.port}`
    },
    // The port belongs to an open connection of this test, so no program can listen there.
    deadAddress: async () => {
      const server = await tcpServer(() => undefined)
      onTestFinished(() => server.close())
      const holder = net.connect(server.port, '127.0.0.1')
      await once(holder, 'connect')
      return `127.0.0.1:${holder.localPort}`
    },
    until,
    settle: () => turns(50),
    close: async () => {},
  }
}

export async function turns(count: number): Promise<void> {
  await until(() => count-- <= 0)
}
