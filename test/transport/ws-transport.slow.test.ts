/**
 * The transport over `ws` passes the common suite of all transports on real sockets. A dial that cannot succeed closes
 * its link and never throws.
 */

import { describe, expect, it, onTestFinished } from 'vitest'
import { WebSocket, WebSocketServer } from 'ws'
import type { Transport } from '../../src/core/ports.ts'
import { createWebSocketTransport, type WebSocketConstructor } from '../../src/transport/browser-transport.ts'
import { createWsTransport } from '../../src/transport/ws-transport.ts'
import { numberedFrame, SUITE_LIMITS, transportSuite } from '../support/transport-suite.ts'
import { Witness } from '../support/witness.ts'
import { DIAL_OPTIONS, dialled, listen, loopback, tcpServer, turns, until } from './sockets.ts'

/** The reason with which a dial closes before it has opened. */
async function refusalOf(to: number | string, transport?: Transport): Promise<string | undefined> {
  const { near } = await dialled(to, transport)
  expect(near.openings).toBe(0)
  return near.reasons[0]
}

transportSuite('ws on loopback', () => loopback(createWsTransport(DIAL_OPTIONS)))

describe('ws transport', () => {
  it('closes a dial when the server accepts the connection but never answers', async () => {
    const mute = await tcpServer(() => undefined)
    expect(await refusalOf(mute.port, createWsTransport({ ...DIAL_OPTIONS, dialTimeoutMs: 20 }))).toMatch(
      /^ETIMEDOUT: /,
    )
  })

  it('closes a dial to a server without WebSocket', async () => {
    const other = await tcpServer((socket) => socket.end('220 mail.example.org ESMTP\r\n'))
    await refusalOf(other.port)
  })

  it.each<[string, () => Transport]>([
    ['Node.js', () => createWsTransport(DIAL_OPTIONS)],
    [
      'browsers',
      () => createWebSocketTransport({ ...DIAL_OPTIONS, WebSocket: WebSocket as unknown as WebSocketConstructor }),
    ],
  ])('tells a client in %s whether the node reads tokens, without which it offers no subprotocol', async (_, make) => {
    const listener = await listen(() => new Witness())
    const earlier = new WebSocketServer({ port: 0, host: '127.0.0.1' })
    onTestFinished(() => void earlier.close())
    const offered: unknown[] = []
    earlier.on('headers', (_headers, request) => offered.push(request.headers['sec-websocket-protocol']))
    await new Promise((resolve) => earlier.once('listening', resolve))
    const { port } = earlier.address() as { port: number }
    const takesToken = async (at: number, hasToken: boolean): Promise<unknown> => {
      const { link } = await dialled(at, make(), hasToken)
      link.close('done')
      return link.takesToken
    }
    expect(await takesToken(listener.port, true)).toBe(true)
    expect(await takesToken(port, true)).toBe(false)
    expect(await takesToken(listener.port, false)).toBe(false)
    expect(await takesToken(port, false)).toBe(false)
    expect(offered).toEqual(['hearsay,hearsay-token', undefined])
  })

  it('keeps the path of an address, and quotes the answer of the server', async () => {
    const listener = await listen(() => undefined)
    expect(await refusalOf(`ws://127.0.0.1:${listener.port}/elsewhere`)).toContain('404')
  })

  it.each(['', 'http://HOST', 'ws://a b', '127.0.0.1:99999', 'ws://HOST#x'])(
    'closes a dial to %j without throwing',
    async (address) => {
      const { port } = await listen(() => new Witness())
      await refusalOf(address.replace('HOST', `127.0.0.1:${port}`))
    },
  )

  it('reports drained only after a paused reader has continued', async () => {
    const server = new WebSocketServer({ port: 0, host: '127.0.0.1', maxPayload: 1e9 })
    await new Promise((resolve) => server.once('listening', resolve))
    onTestFinished(() => new Promise((resolve) => server.close(() => resolve())))
    let bytes = 0
    let resume = (): void => undefined
    server.on('connection', (ws) => {
      ws.pause()
      resume = () => ws.resume()
      ws.on('message', (frame: Buffer) => {
        bytes += frame.length
      })
    })
    const { link, near: saw, close } = await dialled((server.address() as { port: number }).port)
    // More than the buffers of two local sockets can hold.
    const sent = 30 * 900_000
    for (let n = 0; n < 30; n++) link.send(numberedFrame(n, 900_000))
    await turns(200)
    expect(link.queuedBytes).toBeGreaterThan(SUITE_LIMITS.highWaterBytes)
    expect(saw.drains).toBe(0)
    resume()
    await until(() => bytes === sent)
    await until(() => saw.drains === 1)
    await close()
  })
})
