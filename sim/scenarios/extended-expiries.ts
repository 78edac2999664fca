/**
 * One side of a partition keeps a counter alive, while the other adds to it and then sees its old expiry pass. A rate limit
 * beside it begins a new window instead. The totals after the heal must be exact.
 */

import { anyOf, between, shuffled } from '../faults/family/draw.ts'
import { Violation } from '../history/violation.ts'
import type { Program } from '../program/program.ts'
import { planWith, type StoryFamily } from './scenario.ts'

const WINDOW_MS = 6_000
const LONG_MS = 600_000
const SETTLE_MS = 15_000
const TOTALS = { id: 'I30', rule: 'an extension keeps the changes of a value, and restores no window that has ended' }

export const extendedExpiries: StoryFamily = {
  name: 'extended-expiries',
  text: 'Counters are renewed on one side of a partition, and expire on the other. They keep its increments and deletes, and no rate limit regains an old count.',
  draw: (seed) => planWith({ seed, nodes: 3, clients: 0, lengthMs: 30_000, steps: [] }),
  async program(given) {
    const cluster = given as Program
    const expected = await changeCounters(cluster)
    void cluster.heal()
    await cluster.sleep(SETTLE_MS)
    for (const node of cluster.nodes) {
      const client = cluster.connect(node, { discover: false })
      for (const [key, total] of Object.entries(expected)) {
        const found = await client.counter(key).get()
        if (found !== total)
          throw new Violation(TOTALS, `${node} has the total ${found} at ${key}, instead of ${total}`)
      }
    }
  },
}

/** Returns the total that each counter must have after the heal. */
async function changeCounters(cluster: Program): Promise<Readonly<Record<string, number>>> {
  const { random } = cluster
  const [first = '', second = '', third = ''] = shuffled(random, cluster.nodes)
  const renewing = cluster.connect(first, { discover: false })
  const other = cluster.connect(second, { discover: false })
  const window = { ttl: WINDOW_MS, ack: 'all' } as const
  await other.counter('alone').add(1, window)
  await renewing.put('set', 1, window)
  for (const key of ['shared', 'deleted', 'begun-again', 'limit'])
    for (const client of [renewing, other]) await client.counter(key).add(1, window)
  cluster.partition(
    ...anyOf(random, [
      [[first, third], [second]],
      [[first], [second, third]],
      [[first], [second], [third]],
    ]),
  )

  const extended = ['alone', 'set', 'shared', 'deleted', 'begun-again']
  for (const key of [...extended, 'limit']) await other.counter(key).add(1)
  for (const key of ['deleted', 'begun-again']) await other.delete(key)
  for (let renewals = anyOf(random, [0, 1, 5]); renewals > 0; renewals--) {
    for (const key of extended) await renewing.touch(key, { ttl: WINDOW_MS })
    await cluster.sleep(between(random, 0.2, 0.5) * WINDOW_MS)
  }
  for (const key of extended) {
    await renewing.touch(key, { ttl: LONG_MS })
    cluster.count('expiriesExtended')
  }
  await cluster.sleep(between(random, 1.1, 4) * WINDOW_MS)
  await other.counter('begun-again').add(1)
  await renewing.counter('limit').add(1, { ttl: WINDOW_MS })
  await renewing.touch('limit', { ttl: LONG_MS })
  if (random() < 0.5) {
    const node = anyOf(random, cluster.nodes)
    await cluster.stop(node)
    void cluster.start(node)
  }
  return { alone: 2, set: 2, shared: 3, deleted: 0, 'begun-again': 1, limit: 1 }
}
