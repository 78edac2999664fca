/** A fast stream of frames waits for its receiver, so that it does not outrun the inflation of its messages. */

import { describe, expect, it } from 'vitest'
import { afterRealTime } from '../../src/platform/real-timers.ts'
import { BundleSender } from '../../src/transport/bundle-sender.ts'

describe('a sender whose receiver is behind', () => {
  it('gathers frames until its ping is answered', async () => {
    const pings: (() => void)[] = []
    const sender = new BundleSender({ write: (_, written) => written(), ping: (answered) => pings.push(answered) })
    for (let count = 0; count < 100; count++) {
      sender.send(Uint8Array.of(1))
      sender.flush()
    }
    expect(pings).toHaveLength(1)
    // Timers fire in the order of their deadlines, so the usual flush would precede this one.
    const usualFlush = new Promise<void>((resolve) => afterRealTime(10, resolve))
    sender.send(Uint8Array.of(2))
    await usualFlush
    expect(sender.waitingBytes).toBeGreaterThan(0)
    pings[0]?.()
    expect(sender.waitingBytes).toBe(0)
  })
})
