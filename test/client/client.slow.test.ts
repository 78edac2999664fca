/** A remote watch bounds what waits for a slow reader. */

import { describe, expect, it } from 'vitest'
import { STREAM_ITEMS_HIGH } from '../../src/client/store/watch-stream.ts'
import { type Entry, liveEntry } from '../../src/core/model/entry.ts'
import { FEED_ENTRIES_MAX } from '../../src/server/feed-queue.ts'
import { STATE_PARTS_AHEAD } from '../../src/server/session-watches.ts'
import { FEED_CHANGES_MAX, FEED_KEYS_WAITING_MAX } from '../../src/server/watch-feed.ts'
import { decodeNodeFrame } from '../../src/wire/client/codec.ts'
import { PEER_ORIGIN } from '../support/peer.ts'
import { take } from '../support/store-suite.ts'
import { A, connected, virtual } from '../support/virtual-client.ts'

describe('a remote watch', () => {
  const value = new Uint8Array(0)
  const entries = (prefix: string, count: number): Entry[] =>
    Array.from({ length: count }, (_, i) => liveEntry(prefix + i, i + 2, PEER_ORIGIN, value))

  it('ends with an overflow when its reader does not read', async () => {
    const { time, host, kv } = await connected()
    const watch = kv.watch()
    await time.settle()
    for (const [part, count] of [
      STREAM_ITEMS_HIGH + 1,
      FEED_KEYS_WAITING_MAX / 2,
      FEED_KEYS_WAITING_MAX / 2,
      1,
    ].entries()) {
      host.merge(entries(`${part}/`, count))
      await time.settle()
    }
    await expect(watch.next()).rejects.toMatchObject({ code: 'ERR_WATCH_OVERFLOW' })
    await time.settle()
    expect(host.listeners).toBe(0)
    const after = kv.watch({ key: '0/0' })
    await time.settle()
    expect(await take(after, 2)).toHaveLength(2)
  })

  it('resets instead of overflowing when very many keys change at one instant', async () => {
    const { time, client, serve } = virtual()
    const { host } = serve(A)
    const watch = client().watch()
    await time.settle()
    expect(await take(watch, 1)).toEqual([{ type: 'ready', cursor: expect.any(String) }])
    const count = 2 * FEED_CHANGES_MAX + FEED_ENTRIES_MAX
    host.merge(entries('k', count))
    await time.settle()
    expect(await take(watch, 1)).toEqual([{ type: 'reset' }])
    for (let read = 0; read < count; read += FEED_ENTRIES_MAX) {
      await take(watch, Math.min(FEED_ENTRIES_MAX, count - read))
      await time.settle()
    }
    expect(await take(watch, 1)).toEqual([{ type: 'ready', cursor: expect.any(String) }])
  })

  it('receives the state no faster than its reader reads', async () => {
    const { time, client, serve } = virtual()
    const { host, ends } = serve(A)
    const all = STATE_PARTS_AHEAD + 6
    host.merge(entries('k', all * FEED_ENTRIES_MAX))
    const watch = client().watch()
    await time.settle()
    const sent = ends[0]?.sent.flatMap((frame) => decodeNodeFrame(frame)) ?? []
    expect(sent.filter(({ kind }) => kind === 'events').length).toBeLessThan(STATE_PARTS_AHEAD + 3)
    for (let part = 0; part < all; part++) {
      expect(await take(watch, FEED_ENTRIES_MAX)).toHaveLength(FEED_ENTRIES_MAX)
      await time.settle()
    }
    expect(await take(watch, 1)).toEqual([{ type: 'ready', cursor: expect.any(String) }])
  })
})
