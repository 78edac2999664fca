/** Messages whose earlier writes come late, or never. */

import { describe, expect, it } from 'vitest'
import { simulateStrictly } from '../../sim/program/simulate.ts'
import { type ErrorCode, HearsayError } from '../../src/core/errors.ts'
import { HOST_DEFAULTS } from '../../src/host/host-options.ts'
import { HeldMessages } from '../../src/host/messages/held-messages.ts'
import type { EarlierWrites } from '../../src/wire/peer/signal-content.ts'
import { VirtualTime } from '../support/virtual-time.ts'

const SERIAL = { author: 'n1/1/0/0123456789', number: 1 }
const NEXT_RUN = { author: 'n1/2/0/0123456789', number: 2 }

/** A node that never gets the writes before a message. */
function stage() {
  const time = new VirtualTime()
  const api = {
    isReplicating: true,
    covers: (after: readonly unknown[]) => after.length > 0,
    coversRest: (_: EarlierWrites): boolean => true,
    cover: (_: unknown, withinMs: number, done: (error: HearsayError | undefined) => void) =>
      void time.after(withinMs, () => done(undefined)),
  }
  const heard: string[] = []
  const held = new HeldMessages(
    api,
    time,
    time,
    () => HOST_DEFAULTS.heldMessageBytesMax,
    ({ channel }) => heard.push(`${channel} ${time.nowMs}`),
  )
  const publish = (channel: string, payloadBytes = 0): void =>
    held.add({ kind: 'message', isShard: false, channel, payload: new Uint8Array(payloadBytes), after: [] }, SERIAL)
  return { time, api, heard, held, publish }
}

it('a message waits for a minute after it has arrived, however many wait before it', async () => {
  const { time, heard, publish } = stage()
  publish('a')
  publish('b')
  await time.advance(1_000)
  publish('c')
  await time.advance(100_000)
  expect(heard).toEqual(['a 60000', 'b 60000', 'c 61000'])
})

it('a node with a full disk delivers messages immediately and in order, until space is freed', async () => {
  const { time, api, heard, publish } = stage()
  publish('a')
  await time.advance(10)
  api.isReplicating = false
  publish('b')
  expect(heard).toEqual(['a 10', 'b 10'])
  api.isReplicating = true
  publish('c')
  await time.advance(60_000)
  publish('d')
  expect(heard).toEqual(['a 10', 'b 10', 'c 60010'])
})

describe('a message of a restarted node', () => {
  const AFTER_RESTART = {
    kind: 'message',
    isShard: false,
    channel: 'new',
    payload: new Uint8Array(0),
    after: [[NEXT_RUN.author, 1]],
  } as const

  it('does not wait behind a message whose writes were lost with the former run', () => {
    const { heard, held, publish } = stage()
    publish('old')
    held.add(AFTER_RESTART, NEXT_RUN)
    expect(heard).toEqual(['new 0'])
  })

  it('follows the messages of the former run whose writes have arrived', () => {
    const { api, heard, held, publish } = stage()
    publish('old')
    api.covers = () => true
    held.add(AFTER_RESTART, NEXT_RUN)
    expect(heard).toEqual(['old 0', 'new 0'])
  })
})

/** The node ends each wait for writes at once, with this error. */
function refusing(code: ErrorCode) {
  const refused = stage()
  refused.api.cover = (_, __, done) => void refused.time.after(0, () => done(new HearsayError(code, 'refused')))
  return refused
}

it('a node that is stopping drops a message whose writes it lacks', async () => {
  const { time, heard, publish } = refusing('ERR_CLOSED')
  publish('a')
  await time.advance(100_000)
  expect(heard).toEqual([])
})

it.each(['ERR_NOT_READY', 'ERR_BEHIND', 'ERR_OVERLOADED'] as const)(
  'a message waits for its writes although the node ends the wait with %s',
  async (code) => {
    const { time, api, heard, publish } = refusing(code)
    publish('a')
    await time.advance(950)
    api.covers = () => true
    await time.advance(1_000)
    expect(heard).toEqual(['a 1000'])
  },
)

it('drops messages that would have to wait when the queue is full, but delivers those whose writes have arrived', async () => {
  const { time, heard, held, publish } = stage()
  for (let i = 0; i < 40; i++) publish(`a${i}`, 1 << 20)
  const message = { kind: 'message', isShard: false, channel: 'b', payload: new Uint8Array(0) } as const
  held.add({ ...message, after: [['n2/1/0/0123456789', 1]] }, { author: 'n2/1/0/0123456789', number: 1 })
  expect(heard).toEqual(['b 0'])
  await time.advance(60_000)
  expect(heard.length).toBeLessThan(40)
})

it("a message waits for a third node's write although the clock of its publisher is far ahead", async () => {
  const { error } = await simulateStrictly({
    seconds: 10,
    faults: [{ kind: 'clockJump', atMs: 4_000, forMs: 5_000, node: 'n2', offMs: 3_600_000, isBelieved: true }],
    async workload(cluster) {
      const subscriber = cluster.connect('n3')
      const received = subscriber.subscribe('news')[Symbol.asyncIterator]().next()
      await cluster.sleep(5_000)
      cluster.hold('n1', 'n3')
      await cluster.connect('n1').put('article', 'text', { ack: 2 })
      await cluster.connect('n2').publish('news', 'article')
      await received
      expect(await subscriber.get('article')).toBe('text')
    },
  })
  expect(error).toBeUndefined()
})

it('a message waits for the writes that its list omits', async () => {
  const { time, api, heard, publish } = stage()
  api.covers = () => true
  api.cover = (_after, _withinMs, done) => void done(undefined)
  api.coversRest = () => time.nowMs >= 500
  publish('a')
  await time.advance(1_000)
  expect(heard).toEqual(['a 500'])
})

it.each([
  ['is released by a later message of its run', { ...SERIAL, number: 2 }, ['a 100', 'b 100']],
  ['is not released by an earlier message', { ...SERIAL, number: 0 }, ['a 60000', 'b 60000']],
  ['is not released by a message of another run', NEXT_RUN, ['b 0', 'a 60000']],
])('a message with an unexplained hash %s', async (_, serial, expected) => {
  const { time, api, heard, held } = stage()
  api.covers = () => true
  api.cover = (_after, _withinMs, done) => void done(undefined)
  api.coversRest = ({ restHash }) => restHash === 'explained'
  const message = { kind: 'message', isShard: false, payload: new Uint8Array(0), after: [] } as const
  held.add({ ...message, channel: 'a', restHash: 'unexplained' }, SERIAL)
  held.add({ ...message, channel: 'b', restHash: 'explained' }, serial)
  await time.advance(60_000)
  expect(heard).toEqual(expected)
})
