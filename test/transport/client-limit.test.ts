/** A port at its limit of clients makes room only by closing idle HTTP clients, and still serves peers and health checks. */

import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { describe, expect, it, onTestFinished } from 'vitest'
import { OPEN_ACCESS } from '../../src/access/secret.ts'
import type { Holder } from '../../src/budget/connection-account.ts'
import { readCertificate } from '../../src/transport/certificate.ts'
import type { ListenOptions } from '../../src/transport/ws-listener.ts'
import { Witness } from '../support/witness.ts'
import { LOCALHOST } from './certificates.ts'
import { dialled, listen, turns } from './sockets.ts'

const SESSION: Holder = {
  protocol: 'http',
  stateBytes: 0,
  arrivingBytes: 0,
  workingBytes: 0,
  unsentBytes: 0,
  hasWaitingRequests: false,
  readsAhead: false,
  resume() {},
}
const TLS = { ...OPEN_ACCESS, certificate: readCertificate(`${LOCALHOST.cert}\n${LOCALHOST.key}`) }
const UPGRADE =
  'Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n'
const get = (path: string, headers = ''): string => `GET ${path} HTTP/1.1\r\nHost: x\r\n${headers}\r\n`

/** A port with room for one client. The answer at `/watch` never ends. */
async function start(options: Partial<ListenOptions> = {}): Promise<number> {
  async function* endless(): AsyncGenerator<string> {
    await new Promise(() => {})
  }
  const listener = await listen(() => undefined, {
    connectionsMax: 1,
    onLink: (path, _link, account) => {
      if (path === '/') account.holder = SESSION
      return new Witness()
    },
    onHttp: ({ path, admit }) => ({
      status: path === '/healthz' || admit() ? 200 : 503,
      contentType: 'text/plain',
      body: path === '/watch' ? endless() : '',
    }),
    ...options,
  })
  return listener.port
}

async function opened(port: number, isEncrypted = false): Promise<Socket> {
  const socket = isEncrypted ? connectTls({ port, host: '127.0.0.1', ca: LOCALHOST.cert }) : connect(port, '127.0.0.1')
  onTestFinished(() => void socket.destroy())
  await once(socket, isEncrypted ? 'secureConnect' : 'connect')
  await turns(5)
  return socket.on('error', () => undefined)
}

/** The status of the next response, or 0 if the connection closes instead. */
function statusOf(socket: Socket, text: string): Promise<number> {
  return new Promise((resolve) => {
    socket.once('data', (bytes) => resolve(Number(String(bytes).split(' ')[1])))
    socket.once('close', () => resolve(0))
    if (socket.destroyed) resolve(0)
    socket.write(text)
  })
}

const statusOfNewClient = async (port: number): Promise<number> => statusOf(await opened(port), get('/', UPGRADE))

describe.each([
  ['a plain port', {}, false],
  ['a port that also takes TLS', { tls: TLS }, false],
  ['TLS', { tls: TLS }, true],
])('over %s', (_, options, isEncrypted) => {
  it.each([
    ['a health check', get('/healthz'), 200],
    ['a peer', get('/peer', UPGRADE), 101],
  ])('serves %s that has connected before a client is refused', async (_, request, status) => {
    const port = await start(options)
    await statusOf(await opened(port), get('/watch'))
    const early = await opened(port, isEncrypted)
    expect(await statusOfNewClient(port)).toBe(503)
    expect(await statusOf(early, request)).toBe(status)
  })

  it('closes an idle HTTP client for a new client', async () => {
    const port = await start(options)
    const idle = await opened(port, isEncrypted)
    await statusOf(idle, get('/keys'))
    expect(await statusOfNewClient(port)).toBe(101)
    expect(await statusOf(idle, get('/keys'))).toBe(0)
  })
})

it('keeps the connection of a health check between its requests', async () => {
  const port = await start()
  await statusOf(await opened(port), get('/watch'))
  const check = await opened(port)
  await statusOf(check, get('/healthz'))
  expect(await statusOfNewClient(port)).toBe(503)
  expect(await statusOf(check, get('/healthz'))).toBe(200)
})

it('keeps an HTTP client whose next request has begun', async () => {
  const port = await start()
  const client = await opened(port)
  await statusOf(client, get('/keys'))
  client.write('GET /keys HTTP/1.1\r\n')
  expect(await statusOfNewClient(port)).toBe(503)
  expect(await statusOf(client, 'Host: x\r\n\r\n')).toBe(200)
})

it('keeps an HTTP client that has its answer, until it has sent the rest of its body', async () => {
  const port = await start()
  const client = await opened(port)
  await statusOf(client, 'PUT /keys HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n1')
  expect(await statusOfNewClient(port)).toBe(503)
  client.write('2')
  await expect.poll(() => statusOfNewClient(port)).toBe(101)
})

it('lets an HTTP client upgrade its own connection, and then keeps it', async () => {
  const port = await start()
  const client = await opened(port)
  await statusOf(client, get('/keys'))
  expect(await statusOf(client, get('/', UPGRADE))).toBe(101)
  expect(await statusOfNewClient(port)).toBe(503)
})

it('does not count peers as clients', async () => {
  const port = await start()
  await dialled(port)
  expect(await statusOfNewClient(port)).toBe(101)
})
