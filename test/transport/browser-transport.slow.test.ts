/**
 * The transport over the WebSocket of browsers passes the common suite of all transports. It also closes silent dials
 * and links with frames above the limit.
 */

import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { WebSocket } from 'ws'
import { createWebSocketTransport, type WebSocketConstructor } from '../../src/transport/browser-transport.ts'
import { numberedFrame, SUITE_LIMITS, transportSuite } from '../support/transport-suite.ts'
import { DIAL_OPTIONS, dialled, loopback, tcpServer, until, witnessed } from './sockets.ts'

// The `WebSocket` of `ws` has the interface of browsers.
const ofWs = WebSocket as unknown as WebSocketConstructor

transportSuite('WebSocket interface', () => loopback(createWebSocketTransport({ ...DIAL_OPTIONS, WebSocket: ofWs })), {
  refusal: /./,
})
transportSuite('native WebSocket', () => loopback(createWebSocketTransport(DIAL_OPTIONS)), { refusal: /./ })

describe('WebSocket transport', () => {
  it('closes a dial when the server accepts the connection but never answers', async () => {
    const mute = await tcpServer(() => undefined)
    const transport = createWebSocketTransport({ ...DIAL_OPTIONS, WebSocket: ofWs, dialTimeoutMs: 20 })
    expect((await dialled(mute.port, transport)).near.reasons[0]).toMatch(/^ETIMEDOUT: /)
  })

  it('closes the link when a frame is above the limit', async () => {
    const { port, links, saw } = await witnessed()
    const transport = createWebSocketTransport({ ...DIAL_OPTIONS, WebSocket: ofWs, frameBytesMax: 1_000 })
    const { near } = await dialled(port, transport)
    links[0]?.send(numberedFrame(1, SUITE_LIMITS.frameBytesMax))
    await until(() => near.isClosed && saw[0]?.isClosed === true)
    expect(near.reasons[0]).toMatch(/^protocol error: the frame was too large/)
    expect(near.frames).toEqual([])
  })

  it('throws an error if the runtime has no WebSocket', () => {
    vi.stubGlobal('WebSocket', undefined)
    onTestFinished(() => void vi.unstubAllGlobals())
    expect(() => createWebSocketTransport(DIAL_OPTIONS)).toThrow(
      expect.objectContaining({ code: 'ERR_INVALID_ARGUMENT' }),
    )
  })
})
