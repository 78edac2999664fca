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
  // Where the counter has expired, this begins a new count, which replaces the 10.
  for (const key of Object.keys(lifetimesMs)) await trial.on('b').counter(key).add(100)
  await trial.heal()

  expect(await trial.agreed('short')).toBe(101)
  expect(await trial.agreed('long')).toBe(111)
})

/** The expiry of such a map is kept in a marker. */
async function createLargeMaps(trial: Trial, ...keys: readonly string[]): Promise<void> {
  const kv = trial.on('a')
  for (const key of keys) await Promise.all(Array.from({ length: 300 }, (_, at) => kv.map(key).set(`field-${at}`, 1)))
  await trial.heal()
}

itTries('of two expiries in one millisecond the later is lost, unless one node accepts both', async (begin) => {
  const trial = await begin('ab')
  await createLargeMaps(trial, 'two nodes', 'one node')
  await trial.cutOff('b')
  await trial.inOneMs(async () => {
    for (const key of ['one node', 'two nodes']) await trial.on('b').touch(key, { ttl: 10 * MINUTE_MS })
    await trial.on('a').touch('two nodes', { ttl: 30 * MINUTE_MS })
    await trial.on('b').touch('one node', { ttl: 30 * MINUTE_MS })
  })
  await trial.heal()
  trial.skip(20 * MINUTE_MS)

  expect(await trial.agreed('two nodes')).toBeUndefined()
  expect(await trial.agreed('one node')).toHaveProperty('field-0')
})

itTries(
  'an increment returns after a node has shown it as expired, unless the clocks are synchronized',
  async (begin) => {
    const [right, wrong] = await Promise.all([begin('ab'), begin('ab')])
    for (const trial of [right, wrong]) {
      await trial
        .on('a')
        .counter('hits')
        .add(1, { ttl: 10 * MINUTE_MS, ack: 'all' })
      await trial.cutOff('b')
    }
    wrong.setClockAhead('b', 30 * MINUTE_MS)
    await until('b believes its clock', async () => {
      await wrong.on('b').put('probe', 0, { ttl: 10 * MINUTE_MS })
      const { expiresAt = 0 } = (await wrong.on('b').getEntry('probe')) ?? {}
      return expiresAt > wrong.nowMs + 30 * MINUTE_MS
    })
    expect(await right.on('b').counter('hits').add(10)).toBe(11)
    expect(await wrong.on('b').counter('hits').add(10)).toBe(10)
    for (const trial of [right, wrong]) await trial.on('b').touch('hits', { ttl: 600 * MINUTE_MS })
    await Promise.all([right.heal(), wrong.heal()])
    await until('the first increment returns', async () => (await wrong.on('b').counter('hits').get()) === 11)
    for (const trial of [right, wrong]) trial.skip(40 * MINUTE_MS)

    expect(await right.agreed('hits')).toBe(11)
    expect(await wrong.agreed('hits')).toBe(11)
  },
)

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
