/** A link compresses only when both sides have agreed, and inflates nothing before its owner has accepted the peer. */

import { once } from 'node:events'
import { setImmediate } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { WebSocket } from 'ws'
import { createWsTransport } from '../../src/transport/ws-transport.ts'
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
    for (const link of [near, far]) link.startCompression?.()
    for (const link of [near, far]) link.send(ZEROS)
    await until(() => nearSaw.frames.length + farSaw.frames.length === 2)
    for (const { frames } of [nearSaw, farSaw]) expect(Buffer.compare(frames[0]!, ZEROS)).toBe(0)
    for (const link of [near, far]) expect(link.receivedBytes < 1_000).toBe(isAccepted)
    near.close('done')
  })

  it('keeps up with a sender that has new frames in every turn', async () => {
    const { near, far, farSaw } = await linked(true)
    for (const link of [near, far]) link.startCompression?.()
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
    for (const link of [near, far]) link.startCompression?.()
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
    for (const link of [near, far]) link.startCompression?.()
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

  it.each(['near', 'far'] as const)('closes if the %s side compresses before the other accepts it', async (side) => {
    const { nearSaw, farSaw, [side]: link } = await linked(true)
    link.startCompression?.()
    link.send(ZEROS)
    await until(() => nearSaw.isClosed && farSaw.isClosed)
    expect([...nearSaw.frames, ...farSaw.frames]).toEqual([])
  })

  it('closes if a frame inflates beyond the limit', async () => {
    const { near, far, farSaw } = await linked(true)
    for (const link of [near, far]) link.startCompression?.()
    near.send(new Uint8Array(SUITE_LIMITS.frameBytesMax + 1))
    await until(() => farSaw.isClosed)
    expect(farSaw.frames).toEqual([])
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
