/** `PUBSUB` reports the subscribers of all nodes. */

import { describe, expect, it, vi } from 'vitest'
import { Channels } from '../../src/resp/pubsub/channels.ts'
import { ClusterSubscribers } from '../../src/resp/pubsub/cluster-subscribers.ts'
import type { ListRequest, SignalContent } from '../../src/wire/peer/signal-content.ts'
import { eventually } from '../support/nodes.ts'
import { pair } from './redis-clients-setup.ts'
import { redis } from './redis-socket.ts'

it('PUBSUB reports the channels, patterns and subscribers of two nodes', async () => {
  const [first, second] = await pair({ respPrefix: 'app/' })
  const [client, near, far] = [redis(first), redis(first), redis(second)]
  await Promise.all([near.subscribe('news', 'near'), near.psubscribe('n*')])
  await Promise.all([far.subscribe('news', 'far'), far.psubscribe('n*', 'f*'), far.ssubscribe('shard')])
  await eventually(async () => (await client.pubsub('NUMSUB', 'far'))[1] === 1)
  expect((await client.pubsub('CHANNELS')).sort()).toEqual(['far', 'near', 'news'])
  expect(await client.pubsub('CHANNELS', 'f?r')).toEqual(['far'])
  expect(await client.pubsub('SHARDCHANNELS')).toEqual(['shard'])
  expect(await client.pubsub('NUMPAT')).toBe(2)
  expect(await client.pubsub('NUMSUB', 'news', 'shard')).toEqual(['news', 2, 'shard', 0])
  expect(await client.pubsub('SHARDNUMSUB', 'shard')).toEqual(['shard', 1])
  expect(await client.multi().pubsub('NUMPAT').ping().exec()).toEqual([
    [null, 2],
    [null, 'PONG'],
  ])
})

it('PUBSUB CHANNELS omits a channel to which the client subscribes later in its pipeline', async () => {
  const [first, second] = await pair()
  const client = redis(first)
  await redis(second).subscribe('far')
  await eventually(async () => (await client.pubsub('NUMSUB', 'far'))[1] === 1)
  const [names] = await Promise.all([client.pubsub('CHANNELS'), client.subscribe('later')])
  expect(names).not.toContain('later')
})

describe('a list of channels', () => {
  /** More than half of what all open questions may collect. */
  const MANY = Array.from({ length: 1_100 }, (_, at) => String(at).padEnd(4_000))

  /** A node with one channel of its own, whose two peers respond as the test says. */
  function start() {
    const channels = new Channels({ publish: () => 0, listen: vi.fn() }, '')
    channels.add('channel', 'own', { message() {} })
    const signals = { members: ['b', 'c'], hasRoomFor: vi.fn(() => true), send: vi.fn(), listen: vi.fn() }
    const after = vi.fn((_: number, __: () => void) => () => {})
    const subscribers = new ClusterSubscribers(channels, signals, { after }, '')
    const receive = (content: SignalContent): void => signals.listen.mock.lastCall?.[0]('b', content)
    const ask = () => {
      const done = vi.fn()
      subscribers.listRemote('channel', '', done)
      const request: ListRequest = signals.send.mock.lastCall?.[0]
      const respond = (names?: readonly string[]): void => receive({ kind: 'listing', number: request.number, names })
      return { done, respond, timeOut: after.mock.lastCall?.[1] }
    }
    return { channels, signals, receive, ask }
  }

  it('omits a node that does not respond', () => {
    const { done, respond, timeOut } = start().ask()
    respond(['far'])
    expect(done).not.toHaveBeenCalled()
    timeOut?.()
    expect(done).toHaveBeenCalledWith(['far'])
  })

  it('fails if another node has too many', () => {
    const { done, respond } = start().ask()
    respond(undefined)
    respond(['far'])
    expect(done).toHaveBeenCalledWith(undefined)
  })

  it('fails while the open questions together have collected too many', () => {
    const { ask } = start()
    const [first, second, third] = [ask(), ask(), ask()]
    for (const { respond } of [first, second, first, second, third, third]) respond(MANY)
    expect(first.done.mock.lastCall?.[0]).toHaveLength(MANY.length)
    expect(second.done).toHaveBeenCalledWith(undefined)
    expect(third.done.mock.lastCall?.[0]).toHaveLength(MANY.length)
  })

  it('is not sent over a congested link', () => {
    const { signals, receive } = start()
    signals.hasRoomFor.mockReturnValue(false)
    receive({ kind: 'listRequest', number: 1, channelKind: 'channel', prefix: '' })
    expect(signals.send).toHaveBeenLastCalledWith({ kind: 'listing', number: 1, names: undefined }, 'b')
  })

  it('is not sent to another node if it is too long', () => {
    const { channels, signals, receive } = start()
    for (const name of MANY.slice(0, 300)) channels.add('channel', name, { message() {} })
    receive({ kind: 'listRequest', number: 1, channelKind: 'channel', prefix: '' })
    expect(signals.send).toHaveBeenLastCalledWith({ kind: 'listing', number: 1, names: undefined }, 'b')
    receive({ kind: 'listRequest', number: 2, channelKind: 'channel', prefix: 'o' })
    expect(signals.send).toHaveBeenLastCalledWith({ kind: 'listing', number: 2, names: ['own'] }, 'b')
  })
})
