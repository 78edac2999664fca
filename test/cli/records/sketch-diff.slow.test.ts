/**
 * Sketches find exactly the keys that differ, and cost a few thousand bytes if none does. Writes in transit do not
 * count. If too many keys differ, the comparison says so.
 */

import { describe, expect, it } from 'vitest'
import { compareBySketch } from '../../../src/cli/records/sketch-diff.ts'
import { connectOver } from '../../../src/client/client.ts'
import { bytes } from '../../../src/client/codecs/codec.ts'
import { type Entry, liveEntry, tombstone } from '../../../src/core/model/entry.ts'
import { MemoryNet } from '../../support/memory-net.ts'
import { PEER_ORIGIN } from '../../support/peer.ts'
import { startServer } from '../../support/session-server.ts'
import { REAL_TIME, StandaloneHost } from '../../support/standalone-host.ts'

/** A tick would collect the old tombstones of these tests. */
const WITHOUT_TICKS = { ...REAL_TIME, after: () => () => {} }

const value = new Uint8Array(1)
const live = (key: string, time: number, expiresAt?: number): Entry =>
  liveEntry(key, time, PEER_ORIGIN, value, 0, expiresAt)
const deleted = (key: string, time: number): Entry => tombstone(key, time, PEER_ORIGIN)
const many = (from: number, to: number): Entry[] =>
  Array.from({ length: to - from }, (_, i) => live(`k${from + i}`, 1 + from + i))

/** Two nodes with the same entries, to which the test adds others. */
function twoNodes(shared: readonly Entry[]) {
  const net = new MemoryNet(REAL_TIME)
  const connect = connectOver({ transport: net, timers: REAL_TIME })
  const [a, b] = ['ws://a:1', 'ws://b:1'].map((address) => {
    const { host } = startServer(net, REAL_TIME, address, { host: new StandaloneHost(WITHOUT_TICKS) })
    host.merge(shared)
    return { host, client: connect<Uint8Array>(address, { codec: bytes }) }
  })
  if (a === undefined || b === undefined) throw new Error('there are two')
  const settles: (() => void)[] = []
  const compare = (settle: () => void = () => {}) =>
    compareBySketch(a.client.admin, b.client.admin, async () => {
      settles.push(settle)
      settle()
    })
  const traffic = (): number =>
    [a, b].reduce((sum, { client: { traffic: t } }) => sum + t.sentBytes + t.receivedBytes, 0)
  return { a: a.host, b: b.host, compare, settles, traffic }
}

const keysOf = (comparison: Awaited<ReturnType<typeof compareBySketch>>) =>
  comparison?.map(({ key, difference }) => [key, difference.kind])

describe('a comparison by sketches', () => {
  it('takes one read and about 3 kB for two equal nodes', async () => {
    const { compare, settles, traffic } = twoNodes(many(0, 3_000))
    // The first comparison also connects, and the hellos grow with each feature.
    await compare()
    const formerBytes = traffic()
    expect(await compare()).toEqual([])
    expect(settles).toEqual([])
    expect(traffic() - formerBytes).toBeLessThan(3_000)
  })

  it('finds all differences in order, and which node is newer', async () => {
    const { a, b, compare } = twoNodes(many(0, 1_000))
    a.merge([live('k5', 9_001), live('only-a', 9_002), deleted('k7', 9_003)])
    b.merge([live('k6', 9_004), live('only-b', 9_005)])
    expect(keysOf(await compare())).toEqual([
      ['k5', 'newer-a'],
      ['k6', 'newer-b'],
      ['k7', 'newer-a'],
      ['only-a', 'only-a'],
      ['only-b', 'only-b'],
    ])
  })

  it('requests more cells if there are more differences', async () => {
    const { a, compare } = twoNodes(many(0, 1_000))
    a.merge(many(5_000, 8_000))
    expect(await compare()).toHaveLength(3_000)
  })

  it('counts a tombstone or an expired value as equal to a missing key', async () => {
    const { a, b, compare, settles } = twoNodes(many(0, 10))
    a.merge([deleted('x', 100), deleted('both', 101), live('old', 102, 1)])
    b.merge([deleted('both', 100)])
    expect(await compare()).toEqual([])
    expect(settles).toEqual([])
  })

  it('counts neither writes in transit nor a key that is written all the time', async () => {
    const { a, b, compare } = twoNodes(many(0, 10))
    const [late, hot, missing] = [live('late', 100), live('hot', 101), live('missing', 102)]
    a.merge([late, hot, missing])
    const comparison = await compare(() => {
      b.merge([late, hot])
      a.merge([live('hot', 200)])
    })
    expect(keysOf(comparison)).toEqual([['missing', 'only-a']])
  })

  it('returns undefined if too many keys differ', async () => {
    const { a, compare } = twoNodes([])
    for (let from = 0; from < 60_000; from += 10_000) a.merge(many(from, from + 10_000))
    expect(await compare()).toBeUndefined()
  })
})
