/**
 * The contract of every transport. A `TransportWorld` provides a transport, a way to listen, and a way to let events
 * happen, so the suite never sleeps or reads a clock. The tests of the real transport cover faults that only sockets
 * have (garbage, text frames, incomplete handshakes).
 */
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { Link, LinkEvents, Transport } from '../../src/core/ports.ts'
import { Witness } from './witness.ts'

export const SUITE_LIMITS = { frameBytesMax: 1_000_000, highWaterBytes: 64_000, lowWaterBytes: 16_000 } as const

export interface TransportWorld {
  readonly transport: Transport
  /** Listens for links and passes each to `accept`. Returns the address to dial. */
  listen(accept: (link: Link) => LinkEvents): Promise<string>
  /** Returns an address without a listener. */
  deadAddress(): Promise<string>
  /** Lets events happen until `holds` returns true. */
  until(holds: () => boolean): Promise<void>
  /** Lets all pending events happen. */
  settle(): Promise<void>
  close(): Promise<void>
}

const PATTERN = Uint8Array.from({ length: 2 * SUITE_LIMITS.frameBytesMax }, (_, i) => i & 255)

/** Returns a frame whose bytes depend on its number. */
export function numberedFrame(n: number, length: number): Uint8Array {
  const from = (n * 31) & 255
  const frame = PATTERN.slice(from, from + length)
  new DataView(frame.buffer).setUint32(0, n)
  return frame
}

/** Compares all bytes at once, which is much faster than comparing elements. */
function expectFrames(frames: readonly Uint8Array[], expected: readonly Uint8Array[]): void {
  expect(frames.map((frame) => frame.length)).toEqual(expected.map((frame) => frame.length))
  expect(Buffer.compare(Buffer.concat(frames), Buffer.concat(expected))).toBe(0)
}

/** The differences between transports. */
export interface TransportTraits {
  /** The reason with which a refused dial closes. Browsers do not learn it, so there any reason matches. */
  readonly refusal: RegExp
  /** Whether frames can wait for a slow reader. Otherwise nothing is ever queued, and `drained` never comes. */
  readonly queues: boolean
}

const OF_SOCKETS: TransportTraits = { refusal: /^ECONNREFUSED: /, queues: true }

export function transportSuite(
  name: string,
  makeWorld: () => Promise<TransportWorld>,
  traits: Partial<TransportTraits> = {},
): void {
  const { refusal, queues } = { ...OF_SOCKETS, ...traits }
  describe(`transport: ${name}`, () => {
    let world: TransportWorld
    beforeEach(async () => {
      world = await makeWorld()
    })
    afterEach(async () => {
      await world.close()
    })

    /** Returns both ends of an open link. */
    async function pair(): Promise<{ near: Link; nearSaw: Witness; far: Link; farSaw: Witness }> {
      const farSaw = new Witness()
      const nearSaw = new Witness()
      const accepted: Link[] = []
      const address = await world.listen((link) => {
        accepted.push(link)
        return farSaw
      })
      const near = world.transport.dial(address, nearSaw)
      expect(nearSaw.openings).toBe(0)
      await world.until(() => nearSaw.isOpen && farSaw.isOpen)
      const [far] = accepted
      return { near, nearSaw, far: far!, farSaw }
    }

    it('carries frames in order, in both directions at once', async () => {
      const { near, nearSaw, far, farSaw } = await pair()
      const frames = Array.from({ length: 300 }, (_, n) => numberedFrame(n, 4 + ((n * 97) % 3000)))
      for (const frame of frames) {
        near.send(frame)
        far.send(frame)
      }
      await world.until(() => nearSaw.frames.length >= 300 && farSaw.frames.length >= 300)
      expectFrames(farSaw.frames, frames)
      expectFrames(nearSaw.frames, frames)
    })

    it('carries an empty frame, and a frame of the maximum size', async () => {
      const { near, farSaw } = await pair()
      const large = numberedFrame(7, SUITE_LIMITS.frameBytesMax)
      near.send(new Uint8Array())
      near.send(large)
      await world.until(() => farSaw.frames.length === 2)
      expectFrames(farSaw.frames, [new Uint8Array(), large])
    })

    it('never runs callbacks inside send, close or dial', async () => {
      const { near, nearSaw } = await pair()
      near.send(numberedFrame(1, 500_000))
      expect(nearSaw.drains).toBe(0)
      near.close('done')
      expect(nearSaw.reasons).toEqual([])
      const lost = new Witness()
      world.transport.dial('no address at all', lost)
      expect(lost.reasons).toEqual([])
      await world.until(() => nearSaw.isClosed && lost.isClosed)
      expect(lost.openings).toBe(0)
    })

    for (const side of ['dialling', 'listening'] as const) {
      it(`closes once at both ends when the ${side} side closes, and reports nothing afterwards`, async () => {
        const { near, nearSaw, far, farSaw } = await pair()
        const [closer, closerSaw, other, otherSaw] =
          side === 'dialling' ? [near, nearSaw, far, farSaw] : [far, farSaw, near, nearSaw]
        other.send(numberedFrame(1, 10))
        closer.close('the test is over')
        closer.close('again')
        closer.send(numberedFrame(2, 10))
        await world.until(() => closerSaw.isClosed && otherSaw.isClosed)
        closer.close('and again')
        other.send(numberedFrame(3, 10))
        await world.settle()
        expect(closerSaw.reasons).toEqual(['the test is over'])
        expect(otherSaw.reasons[0]).toContain('the test is over')
        expect(closerSaw.frames).toEqual([])
        expect(otherSaw.frames).toEqual([])
        expect(closer.queuedBytes).toBe(0)
      })
    }

    it('answers pings of the listening side while the link is open, and none after its close', async () => {
      const { far, farSaw } = await pair()
      let answers = 0
      far.ping(() => answers++)
      expect(answers).toBe(0)
      await world.until(() => answers === 1)
      far.ping(() => answers++)
      far.close('done')
      far.ping(() => answers++)
      await world.until(() => farSaw.isClosed)
      await world.settle()
      expect(answers).toBe(1)
    })

    it('delivers all frames that were sent before a close', async () => {
      const { near, farSaw } = await pair()
      const frames = Array.from({ length: 50 }, (_, n) => numberedFrame(n, 100))
      for (const frame of frames) near.send(frame)
      near.close('done')
      await world.until(() => farSaw.isClosed)
      expectFrames(farSaw.frames, frames)
    })

    it('closes a link that was closed before it opened', async () => {
      const farSaw = new Witness()
      const address = await world.listen(() => farSaw)
      const saw = new Witness()
      world.transport.dial(address, saw).close('changed my mind')
      await world.until(() => saw.isClosed)
      expect(saw.openings).toBe(0)
      expect(saw.reasons).toEqual(['changed my mind'])
    })

    it('closes a dial to an address without a listener, and reports the reason', async () => {
      const saw = new Witness()
      world.transport.dial(await world.deadAddress(), saw)
      await world.until(() => saw.isClosed)
      await world.settle()
      expect(saw.openings).toBe(0)
      expect(saw.reasons).toHaveLength(1)
      expect(saw.reasons[0]).toMatch(refusal)
    })

    if (queues)
      it('reports drained when the queue of a full link has emptied', async () => {
        const { near, nearSaw, farSaw } = await pair()
        near.send(numberedFrame(0, 1_000))
        await world.until(() => farSaw.frames.length === 1)
        expect(nearSaw.drains).toBe(0)
        for (let n = 1; n <= 12; n++) near.send(numberedFrame(n, 500_000))
        expect(near.queuedBytes).toBeGreaterThan(SUITE_LIMITS.highWaterBytes)
        await world.until(() => nearSaw.drains > 0)
        expect(near.queuedBytes).toBeLessThanOrEqual(SUITE_LIMITS.lowWaterBytes)
        await world.until(() => farSaw.frames.length === 13)
        expect(nearSaw.drains).toBe(1)
      })

    if (!queues)
      it('never queues frames, so it never reports drained', async () => {
        const { near, nearSaw, farSaw } = await pair()
        for (let n = 0; n < 12; n++) near.send(numberedFrame(n, 500_000))
        expect(near.queuedBytes).toBe(0)
        await world.until(() => farSaw.frames.length === 12)
        await world.settle()
        expect(nearSaw.drains).toBe(0)
      })

    it('keeps the frames of many links separate', async () => {
      const seen: Witness[] = []
      const address = await world.listen((link) => {
        const saw = new Witness()
        seen.push(saw)
        return {
          opened: () => saw.opened(),
          frame: (bytes) => {
            saw.frame(bytes)
            link.send(Uint8Array.from(bytes))
          },
          drained: () => saw.drained(),
          closed: (reason) => saw.closed(reason),
        }
      })
      const ends = Array.from({ length: 20 }, () => new Witness())
      const links = ends.map((end) => world.transport.dial(address, end))
      await world.until(() => ends.every((end) => end.isOpen))
      links.forEach((link, n) => {
        link.send(numberedFrame(n, 50))
      })
      await world.until(() => ends.every((end) => end.frames.length > 0))
      ends.forEach((end, n) => {
        expect(end.frames).toEqual([numberedFrame(n, 50)])
      })
      expect(seen).toHaveLength(20)
    })
  })
}
