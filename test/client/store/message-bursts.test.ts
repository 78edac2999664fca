/** A subscriber that keeps up gets a whole burst, and a stalled one keeps only the latest messages. */

import { expect, it } from 'vitest'
import { string } from '../../../src/client/codecs/codec.ts'
import {
  BURST_FACTOR,
  MESSAGE_BYTES_WAITING_MAX,
  MESSAGES_WAITING_MAX,
} from '../../../src/client/store/message-stream.ts'
import { embeddedStore } from '../../../src/node/embedded-store.ts'
import { connected } from '../../support/virtual-client.ts'

async function subscribed() {
  const { time, host } = await connected()
  const store = embeddedStore(host, string, async () => {}, { timers: time, clock: time })
  const subscription = store.subscribe('ticks')
  await time.result(subscription.ready)
  const seen = { gap: 0, message: 0 }
  const read = async (): Promise<void> => {
    for await (const { type } of subscription) seen[type]++
  }
  const publish = (count: number, text = 'x'): void => {
    for (let index = 0; index < count; index++) host.messages.send({ channel: 'ticks', payload: string.encode(text) })
  }
  return { time, subscription, seen, read, publish }
}

it('a loop that only counts gets every message of several bursts', async () => {
  const { time, seen, read, publish } = await subscribed()
  void read()
  for (let burst = 0; burst < 2; burst++) {
    publish(3_000)
    await time.settle()
  }
  expect(seen).toEqual({ gap: 0, message: 6_000 })
})

it('also if the burst exceeds the limit of bytes', async () => {
  const { time, seen, read, publish } = await subscribed()
  void read()
  publish(20, 'x'.repeat(MESSAGE_BYTES_WAITING_MAX / 16))
  await time.settle()
  expect(seen).toEqual({ gap: 0, message: 20 })
})

it('a burst has a limit too', async () => {
  const { time, seen, read, publish } = await subscribed()
  void read()
  publish(BURST_FACTOR * MESSAGES_WAITING_MAX + 100)
  await time.settle()
  expect(seen).toEqual({ gap: 1, message: 1 + BURST_FACTOR * MESSAGES_WAITING_MAX })
})

it.each([
  ['after the turn of its last read', 0],
  ['even within a later turn', 3_000],
])('a stalled reader keeps only the latest messages %s', async (_, laterCount) => {
  const { time, subscription, seen, read, publish } = await subscribed()
  void subscription.next()
  publish(3_000)
  await time.settle()
  publish(laterCount)
  void read()
  await time.settle()
  expect(seen).toEqual({ gap: 1, message: MESSAGES_WAITING_MAX })
})
