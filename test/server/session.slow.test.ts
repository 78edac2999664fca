/** A session stays responsive and bounded under large scans, watches and bursts. */

import { describe, expect, it, vi } from 'vitest'
import { liveEntry } from '../../src/core/model/entry.ts'
import { encodeClientFrame } from '../../src/wire/client/codec.ts'
import { PEER_ORIGIN } from '../support/peer.ts'
import { BUDGET_BYTES } from '../support/session-server.ts'
import { get, value } from './raw-client.ts'
import { errorReply, greeted, many } from './session-setup.ts'

describe('scans of a session', () => {
  it('and counts do not block a client that sends many writes behind them', async () => {
    const { time, link, closed, replies } = await greeted()
    link.send(encodeClientFrame(...many(50, (id) => ({ kind: 'count', id, range: {} }))))
    const large = new Uint8Array(900_000)
    const count = Math.ceil(BUDGET_BYTES / 2 / large.length) + 5
    for (let id = 51; id < 51 + count; id++) {
      link.send(encodeClientFrame({ kind: 'write', id, changes: [{ kind: 'put', key: 'a', value: large }] }))
    }
    await time.settle()
    expect(closed).toEqual([])
    expect(replies().length).toEqual(50 + count)
  })
})

describe('watches of a session', () => {
  it('end with an overflow when too many keys wait for a client that does not read', async () => {
    const { host, request, end, time, replies, closed } = await greeted()
    await request({ kind: 'watch', id: 1, range: {} })
    end.stalled = true
    for (let i = 0; i < 9; i++) host.put('big', new Uint8Array(1024 * 1024))
    for (let from = 0; from < 67_000; from += 1_000)
      host.merge(Array.from({ length: 1_000 }, (_, i) => liveEntry(`k${from + i}`, 1e6, PEER_ORIGIN, value)))
    expect(host.listeners).toBe(0)
    end.resume()
    await time.settle()
    expect(replies().at(-1)).toEqual(errorReply(1, 'ERR_WATCH_OVERFLOW'))
    expect(closed).toEqual([])
  })
})

describe('a client', () => {
  it('that sends more requests than it reads replies is disconnected', async () => {
    const { host, request, end, time, closed, logged } = await greeted()
    const large = { kind: 'put', key: 'a', value: new Uint8Array(1024 * 1024) } as const
    host.write([large], () => {})
    end.stalled = true
    for (let id = 1; id <= 10; id++) await request(get(id, 'a'))
    const most = BUDGET_BYTES / large.value.length
    for (let id = 11; id <= 11 + most; id++) await request({ kind: 'write', id, changes: [large] })
    await time.settle()
    expect(closed).toEqual(['the client holds too much memory'])
    expect(time.armed).toBe(0)
    expect(logged).toEqual(['Disconnected a client, because the connections exceed their memory budget'])
  })

  it('that sends more than the budget before it answers the ping is told to repeat its writes', async () => {
    const { time, end, host, request, replies, closed } = await greeted()
    await time.advance(5_000)
    vi.spyOn(end, 'ping').mockImplementation(() => {})
    const changes = [{ kind: 'put', key: 'a', value: new Uint8Array(2 ** 20) }] as const
    const writes = many(BUDGET_BYTES / 2 ** 20 + 2, (id) => ({ kind: 'write', id, changes }))
    for (const write of writes) await request(write)
    expect(closed).toEqual([])
    expect(replies()).toEqual(writes.map(({ id }) => errorReply(id, 'ERR_NOT_READY')))
    expect(host.reads.get('a')).toBeUndefined()
  })
})
