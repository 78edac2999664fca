/** At a node without the feature `spare`, batches that read first only take longer, however many of them wait. */

import { expect, it } from 'vitest'
import { seededRng } from '../../../sim/seeded-rng.ts'
import { connectOver } from '../../../src/client/client.ts'
import { string } from '../../../src/client/codecs/codec.ts'
import type { Transport } from '../../../src/core/ports.ts'
import { featuresFor } from '../../../src/core/protocol/features.ts'
import { decodeNodeFrame, encodeNodeFrame } from '../../../src/wire/client/codec.ts'
import { rowOf } from '../../support/row-batches.ts'
import { A, virtual } from '../../support/virtual-client.ts'
import { hideWarnings } from '../../support/warnings.ts'

hideWarnings()

const ROUND_TRIP_MS = 100
const BATCHES = 30

function asOlderNode(frame: Uint8Array): Uint8Array {
  const features = featuresFor('clients', '0.7.0')
  return encodeNodeFrame(...decodeNodeFrame(frame).map((one) => (one.kind === 'hello' ? { ...one, features } : one)))
}

it.each([
  ['their checks take longer than the timeout', { timeout: 5 * ROUND_TRIP_MS }],
  ['they fill the queue', { queueMax: BATCHES + 2 }],
])('stores all batches and the calls behind them, although %s', async (_, options) => {
  const { time, net, serve } = virtual()
  serve(A)
  const transport: Transport = {
    dial: (address, events) =>
      net.dial(address, {
        ...events,
        frame: (bytes) => time.schedule(ROUND_TRIP_MS, () => events.frame(asOlderNode(bytes))),
      }),
  }
  const kv = connectOver({ transport, timers: time, clock: time, rng: seededRng(1) })(A, { codec: string, ...options })
  const batches = Array.from({ length: BATCHES }, (_, at) => kv.batch([rowOf(`row/${at}`)]))
  await time.result(
    Promise.all([...batches, kv.put('last', 'x'), kv.publish('news', 'x')]),
    2 * BATCHES * ROUND_TRIP_MS,
  )
  expect(await time.result(kv.count(), 2 * ROUND_TRIP_MS)).toBe(BATCHES + 1)
})
