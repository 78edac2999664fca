/** A link compresses only when both sides have agreed, and inflates only a hello before its owner has accepted the peer. */

import { createHook } from 'node:async_hooks'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { setImmediate } from 'node:timers/promises'
import { describe, expect, it, onTestFinished } from 'vitest'
import { type PerMessageDeflateOptions, WebSocket, WebSocketServer } from 'ws'
import { HELLO_BYTES_MAX } from '../../src/transport/unidentified-connections.ts'
import { createWsTransport } from '../../src/transport/ws-transport.ts'
import { queueZlibJob, TURN_BYTES } from '../../src/transport/zlib-queue.ts'
import { eventually, startNode } from '../support/nodes.ts'
import { SUITE_LIMITS } from '../support/transport-suite.ts'
import { Witness } from '../support/witness.ts'
import { DIAL_OPTIONS, until, witnessed } from './sockets.ts'

const ZEROS = new Uint8Array(20_000)

async function linked(mayCompress: boolean) {
  const { port, saw, links } = await witnessed({ mayCompress: () => mayCompress })
  const nearSaw = new Witness()
  const near = createWsTransport(DIAL_OPTIONS).dialCompressed!(`127.0.0.1:${port}`, nearSaw)
  await until(() => nearSaw.isOpen)
  return { near, nearSaw, far: links[0]!, farSaw: saw[0]! }
}

describe('a link with an offer of compression', () => {
  it.each([true, false])('delivers frames both ways (accepted: %s)', async (isAccepted) => {
    const { near, nearSaw, far, farSaw } = await linked(isAccepted)
    for (const link of [near, far]) link.acceptPeer?.(true)
    for (const link of [near, far]) link.send(ZEROS)
    await until(() => nearSaw.frames.length + farSaw.frames.length === 2)
    for (const { frames } of [nearSaw, farSaw]) expect(Buffer.compare(frames[0]!, ZEROS)).toBe(0)
    for (const link of [near, far]) expect(link.receivedBytes < 1_000).toBe(isAccepted)
    near.close('done')
  })

  it('keeps up with a sender that has new frames in every turn', async () => {
    const { near, far, farSaw } = await linked(true)
    for (const link of [near, far]) link.acceptPeer?.(true)
    let sentCount = 0
    const hasKeptUp = (): boolean => sentCount >= 1_000 && farSaw.frames.length > sentCount / 2
    while (!hasKeptUp() && sentCount < 500_000) {
      near.send(Uint8Array.of(1))
      sentCount++
      if (sentCount % 4 === 0) await setImmediate()
    }
    expect(hasKeptUp()).toBe(true)
    near.close('done')
  })

  it('delivers frames of all sizes in order, including those sent just before it closes', async () => {
    const { near, far, farSaw } = await linked(true)
    for (const link of [near, far]) link.acceptPeer?.(true)
    const sizes = [1, 32_763, 1, 32_764, 0, 32_766, 5, 40_000, 20_000, 20_000, 7, 8]
    const frames = sizes.map((size, at) => Buffer.alloc(size, at))
    for (const frame of frames) near.send(frame)
    near.close('done')
    await until(() => farSaw.isClosed)
    expect(farSaw.frames.map(({ length }) => length)).toEqual(sizes)
    expect(Buffer.concat(farSaw.frames).equals(Buffer.concat(frames))).toBe(true)
  })

  it.each(['c1', 'c100', 'c1000201', 'c100010100'])('leaves the malformed bundle %s to the decoder', async (hex) => {
    const { near, far, farSaw } = await linked(true)
    for (const link of [near, far]) link.acceptPeer?.(true)
    near.send(Buffer.from(hex, 'hex'))
    near.close('done')
    await until(() => farSaw.isClosed)
    expect(Buffer.concat(farSaw.frames).toString('hex')).toBe(hex)
  })

  it('sends plain frames until it starts to compress', async () => {
    const { near, far, farSaw } = await linked(true)
    near.send(ZEROS)
    await until(() => farSaw.frames.length === 1)
    expect(far.receivedBytes).toBeGreaterThan(ZEROS.length)
    near.close('done')
  })

  it.each(['near', 'far'] as const)('inflates no more than a hello before it accepts the %s side', async (side) => {
    const { nearSaw, farSaw, [side]: link } = await linked(true)
    link.acceptPeer?.(true)
    link.send(new Uint8Array(HELLO_BYTES_MAX / 2))
    link.send(new Uint8Array(HELLO_BYTES_MAX / 2 + 1))
    await until(() => nearSaw.isClosed && farSaw.isClosed)
    expect([...nearSaw.frames, ...farSaw.frames]).toHaveLength(1)
  })

  it('does not wait for the thread pool', async () => {
    const { near, far, farSaw } = await linked(true)
    for (const link of [near, far]) link.acceptPeer?.(true)
    const zlibIds = new Set<number>()
    let callbackCount = 0
    const hook = createHook({
      init: (id, type) => type === 'ZLIB' && zlibIds.add(id),
      before: (id) => zlibIds.has(id) && callbackCount++,
    }).enable()
    near.send(ZEROS)
    await until(() => farSaw.frames.length === 1)
    hook.disable()
    expect(zlibIds.size).toBeGreaterThan(0)
    expect(callbackCount).toBe(0)
    near.close('done')
  })

  it('refers to earlier messages', async () => {
    const { near, far, farSaw } = await linked(true)
    for (const link of [near, far]) link.acceptPeer?.(true)
    const frame = randomBytes(20_000).fill(0, 0, 1)
    for (let count = 0; count < 5; count++) near.send(frame)
    near.close('done')
    await until(() => farSaw.isClosed)
    expect(farSaw.frames).toHaveLength(5)
    expect(far.receivedBytes).toBeLessThan(4 * frame.length)
  })

  it('closes if a frame inflates beyond the limit', async () => {
    const { near, far, farSaw } = await linked(true)
    for (const link of [near, far]) link.acceptPeer?.(true)
    near.send(new Uint8Array(SUITE_LIMITS.frameBytesMax + 1))
    await until(() => farSaw.isClosed)
    expect(farSaw.frames).toEqual([])
  })
})

it('postpones the jobs that exceed the budget of a turn', async () => {
  await setImmediate()
  let doneCount = 0
  const job = (): number => {
    doneCount++
    return TURN_BYTES / 2
  }
  for (let count = 0; count < 3; count++) queueZlibJob(job)
  await new Promise((resolve) => process.nextTick(resolve))
  expect(doneCount).toBe(2)
  await setImmediate()
  expect(doneCount).toBe(3)
})

/** Ends WebSockets and forwards each message in two fragments. It compresses with ws alone. */
async function gatewayTo(url: string, front: PerMessageDeflateOptions | boolean, back: typeof front): Promise<string> {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0, perMessageDeflate: front })
  const forward = (from: WebSocket, to: WebSocket): void => {
    for (const event of ['error', 'close']) from.on(event, () => to.terminate())
    from.on('message', (bytes: Buffer) => {
      to.send(bytes.subarray(0, bytes.length >> 1), { fin: false })
      to.send(bytes.subarray(bytes.length >> 1))
    })
  }
  server.on('connection', (near, request) => {
    const far = new WebSocket(url + request.url, { perMessageDeflate: back }).on('open', () => near.resume())
    near.pause()
    forward(near, far)
    forward(far, near)
  })
  onTestFinished(() => server.close())
  await once(server, 'listening')
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

describe('nodes behind a gateway', () => {
  const text = randomBytes(1_500).toString('hex').repeat(50)
  const noContext = { serverNoContextTakeover: true, clientNoContextTakeover: true }
  const smallWindow = { serverMaxWindowBits: 9, clientMaxWindowBits: 9 }

  it.each([
    [true, false],
    [false, true],
    [noContext, noContext],
    [smallWindow, smallWindow],
  ])('replicate if it compresses with %o in front and %o behind', async (front, back) => {
    const hub = await startNode({ name: 'hub' })
    await hub.put('down', text)
    const shop = await startNode({ name: 'shop', dialOnly: true, seeds: [await gatewayTo(hub.url, front, back)] })
    expect(shop.getSync('down')).toBe(text)
    await shop.put('up', text, { ack: 2 })
    expect(hub.getSync('up')).toBe(text)
  })

  it('do not compress if only the gateway wants that', async () => {
    const hub = await startNode({ name: 'hub' })
    await hub.put('down', text)
    const seeds = [await gatewayTo(hub.url, true, true)]
    const shop = await startNode({ name: 'shop', dialOnly: true, compression: false, seeds })
    await shop.close()
    await eventually(() => hub.status().links === 0)
    expect(hub.status().counters.wireBytesSent).toBeGreaterThan(text.length)
  })
})

describe('the option compression', () => {
  it.each([
    { hub: {}, shop: {}, isCompressed: false },
    { hub: {}, shop: { dialOnly: true }, isCompressed: true },
    { hub: {}, shop: { dialOnly: true, compression: false }, isCompressed: false },
    { hub: { compression: false }, shop: { dialOnly: true }, isCompressed: false },
    { hub: {}, shop: { compression: true }, isCompressed: true },
    { hub: { compression: true }, shop: {}, isCompressed: true },
    { hub: { compression: true }, shop: { compression: false }, isCompressed: false },
  ])('on a hub with $hub and a shop with $shop', async ({ hub, shop, isCompressed }) => {
    const office = await startNode({ name: 'hub', ...hub })
    await office.put('text', 'a'.repeat(200_000))
    const site = await startNode({ name: 'shop', seeds: [office.url], ...shop })
    const { peerBytesReceived = 0 } = site.status().counters
    expect(peerBytesReceived).toBeGreaterThan(200_000)
    await site.close()
    await eventually(() => office.status().links === 0)
    expect((office.status().counters.wireBytesSent ?? 0) < 20_000).toBe(isCompressed)
  })

  it('does not apply to clients', async () => {
    const { url } = await startNode({ compression: true })
    const client = new WebSocket(url, { perMessageDeflate: true })
    await once(client, 'open')
    expect(client.extensions).toBe('')
    client.terminate()
  })
})
