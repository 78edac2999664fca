/** Which calls share a frame if the platform can end a turn without a delay, as Node.js can. */

import { expect, it } from 'vitest'
import { connectOver } from '../../../src/client/client.ts'
import { closeAtOnce } from '../../../src/client/client-parts.ts'
import { decodeClientFrame } from '../../../src/wire/client/codec.ts'
import { A, errorOf, virtual } from '../../support/virtual-client.ts'

/** Lets all promises run, but neither the virtual turn nor the network. */
const nextCallback = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

async function connectedWithTurns() {
  const { time, net, serve } = virtual()
  serve(A)
  const kv = connectOver({ transport: net, timers: time, clock: time, afterTurn: (call) => time.afterTurn(call) })(A)
  await time.settle()
  const sent = net.ends[0]?.sent ?? []
  const greetings = sent.length
  const frameSizes = (): number[] => sent.slice(greetings).map((frame) => decodeClientFrame(frame).length)
  return { time, kv, frameSizes }
}

it('sends a lone call before the end of its turn', async () => {
  const { time, kv, frameSizes } = await connectedWithTurns()
  for (const expected of [[1], [1, 1]]) {
    const call = kv.get('a')
    await nextCallback()
    expect(frameSizes()).toEqual(expected)
    await time.result(call)
  }
})

it('collects the calls of later callbacks in frames, in their order', async () => {
  const { time, kv, frameSizes } = await connectedWithTurns()
  const calls: Promise<unknown>[] = []
  for (let value = 0; value < 40; value++) {
    calls.push(kv.put('a', value))
    await nextCallback()
  }
  await time.result(Promise.all(calls))
  expect(frameSizes()).toEqual([1, 16, 16, 7])
  expect(await time.result(kv.get('a'))).toBe(39)
})

it('keeps the gets of one callback in one frame while it is busy', async () => {
  const { time, kv, frameSizes } = await connectedWithTurns()
  const first = kv.get('a')
  await nextCallback()
  await time.result(Promise.all([first, ...Array.from({ length: 100 }, (_, key) => kv.get(`${key}`))]))
  expect(frameSizes()).toEqual([1, 100])
})

it('sends the waiting calls when the client closes in their turn', async () => {
  const { time, kv, frameSizes } = await connectedWithTurns()
  const errors: Promise<unknown>[] = []
  for (const key of ['a', 'b']) {
    errors.push(errorOf(kv.put(key, 1)))
    await nextCallback()
  }
  const closed = closeAtOnce(kv)
  await nextCallback()
  expect(frameSizes()).toEqual([1, 1])
  await time.result(Promise.all([closed, ...errors]))
})
