/** Each step of a dial has its own timeout. These tests use real sockets under fake timers. */

import dns from 'node:dns'
import { syncBuiltinESMExports } from 'node:module'
import { connect, Socket } from 'node:net'
import { TLSSocket } from 'node:tls'
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { type Access, readSecrets } from '../../src/access/secret.ts'
import { LOOKUP_TIMEOUT_MS } from '../../src/transport/dial-deadline.ts'
import { createWsTransport } from '../../src/transport/ws-transport.ts'
import { Witness } from '../support/witness.ts'
import { DIAL_OPTIONS, dialled, exchange, tcpServer, turns, until, witnessed } from './sockets.ts'

const STEP_MS = 5_000
const OPTIONS = { ...DIAL_OPTIONS, dialTimeoutMs: STEP_MS, hasOwnRotation: true }
const secrets = readSecrets('S'.repeat(40), 'secret')
const access: Access = { secrets: () => secrets }

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] }))
afterEach(() => void vi.useRealTimers())

async function dialWithLookupOf(lookupMs: number): Promise<Witness> {
  const { port } = await witnessed()
  const found = [{ address: '127.0.0.1', family: 4 }]
  const { lookup } = dns
  Object.assign(dns, {
    lookup: (_name: string, _options: object, done: (...answer: unknown[]) => void) =>
      setTimeout(done, lookupMs, null, found),
  })
  syncBuiltinESMExports()
  const transport = createWsTransport(OPTIONS)
  Object.assign(dns, { lookup })
  syncBuiltinESMExports()
  const dial = dialled(`hub.test:${port}`, transport)
  vi.advanceTimersByTime(lookupMs)
  return (await dial).near
}

it('outwaits name servers that are down', async () => {
  expect((await dialWithLookupOf(LOOKUP_TIMEOUT_MS - 1)).reasons).toEqual([])
})

it('blames the name servers if a lookup never ends', async () => {
  expect((await dialWithLookupOf(LOOKUP_TIMEOUT_MS + 1)).reasons[0]).toContain('name servers')
})

it('opens a link with a secret although each round trip takes most of the timeout', async () => {
  const { port } = await witnessed({ tls: { ...access, certificate: undefined } })
  const line = await tcpServer((near) => {
    const far = connect(port, '127.0.0.1').on('error', () => near.destroy())
    far.on('data', () => vi.advanceTimersByTime(STEP_MS - 1))
    near.pipe(far).pipe(near)
  })
  const { near, close } = await dialled(line.port, createWsTransport(OPTIONS, access))
  expect(near.reasons).toEqual([])
  await close()
})

it('gives a peer that trickles its answer no more time', async () => {
  let peer: Socket | undefined
  const { port } = await tcpServer((socket) =>
    socket.once('data', () => {
      peer = socket
    }),
  )
  const near = new Witness()
  createWsTransport(OPTIONS).dial(`127.0.0.1:${port}`, near)
  await until(() => peer !== undefined)
  for (const letter of 'HTTP/') {
    peer?.write(letter)
    await turns(5)
    vi.advanceTimersByTime(STEP_MS / 5)
  }
  await until(() => near.isClosed)
  expect(near.reasons[0]).toContain('ETIMEDOUT')
})

it('closes an accepted connection whose TLS handshake stalls', async () => {
  const { port } = await witnessed({ tls: { ...access, certificate: undefined } })
  // Fake timers do not reach the timeouts of sockets.
  const timeouts = vi.spyOn(Socket.prototype, 'setTimeout')
  onTestFinished(() => timeouts.mockRestore())
  const accepted = (): TLSSocket | undefined => timeouts.mock.contexts.find((socket) => socket instanceof TLSSocket)
  const answer = exchange(port, Uint8Array.of(0x16, 3, 1, 2, 0))
  await until(() => accepted() !== undefined)
  accepted()?.emit('timeout')
  expect(accepted()?.destroyed).toBe(true)
  expect(await answer).toBe('')
})
