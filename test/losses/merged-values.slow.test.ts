/** The races in which merged values end up wrong on real nodes, each beside the setting that avoids it. */

import { expect } from 'vitest'
import { connect } from '../../src/client/connect.ts'
import { until } from '../support/nodes.ts'
import { Relay } from './relay.ts'
import { itTries, MINUTE_MS, type Trial } from './trial.ts'

itTries('a counter in a full cache loses its increments, unless its key is outside evictPrefixes', async (begin) => {
  const kv = (await begin('a', { memoryBytesMax: 1_000_000, evictPrefixes: ['cache/'] })).on('a')
  for (const key of ['cache/hits', 'hits']) await kv.counter(key).add(5)
  for (let page = 0; page < 200; page++) await kv.put(`cache/pages/${page}`, 'x'.repeat(10_000))

  expect(await kv.counter('cache/hits').add(1)).toBe(1)
  expect(await kv.counter('hits').add(1)).toBe(6)
})

itTries('a counter expires in part, unless its lifetime is longer than the partition', async (begin) => {
  const trial = await begin('ab')
  const lifetimesMs = { short: 10 * MINUTE_MS, long: 30 * MINUTE_MS }
  for (const [key, ttl] of Object.entries(lifetimesMs)) await trial.on('a').counter(key).add(1, { ttl, ack: 'all' })
  await trial.cutOff('b')
  for (const key of Object.keys(lifetimesMs)) {
    await trial.on('b').counter(key).add(10)
    await trial.on('a').touch(key, { ttl: 600 * MINUTE_MS })
  }
  trial.skip(20 * MINUTE_MS)
  await trial.heal()

  expect(await trial.agreed('short')).toBe(1)
  expect(await trial.agreed('long')).toBe(11)
})

/** A client adds a member at a, and its connection breaks before the reply. `otherUrls` are its other nodes. */
async function addWithLostReply(trial: Trial, key: string, otherUrls: readonly string[]): Promise<void> {
  const relay = await Relay.to(trial.urlOf('a'))
  const kv = connect([relay.url, ...otherUrls], { discover: false })
  try {
    await kv.has(key)
    relay.blockFrom('node')
    const adding = kv.set(key).add('ada')
    await until('a applies the write', () => trial.on('a').set(key).has('ada'))
    if (otherUrls.length > 0) relay.close()
    else relay.breakConnections()
    await adding
  } finally {
    await kv.close()
    relay.close()
  }
}

itTries(
  'a removed member returns after a retry on another node, unless its client stays on one node',
  async (begin) => {
    const trial = await begin('ab')
    // A node that has just started refuses every retry.
    trial.skip(MINUTE_MS)
    await trial.cutOff('a')
    await addWithLostReply(trial, 'moving', [trial.urlOf('b')])
    await addWithLostReply(trial, 'staying', [])
    for (const key of ['moving', 'staying']) await trial.on('a').set(key).delete('ada')
    await trial.heal()

    expect(await trial.agreed('moving')).toEqual(['ada'])
    expect(await trial.agreed('staying')).toBeUndefined()
  },
)
