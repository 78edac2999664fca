/** A program meets the limits of real nodes under `simulate`, and its clients fail over as real ones do. */

import { describe, expect, it } from 'vitest'
import { holds } from './simulate-setup.ts'

const range = (count: number): number[] => Array.from({ length: count }, (_, at) => at)
const LARGE = 'x'.repeat(1_000_000)

describe('a program without faults', () => {
  it('makes many writes at once', () =>
    holds({
      seconds: 1,
      async workload(cluster) {
        const kv = cluster.connect()
        await Promise.all(range(500).map((id) => kv.put(`users/${id}`, 'x'.repeat(1_000), { ack: 'all' })))
      },
    }))

  it('writes a batch of the largest values, and is refused where a real node refuses', () =>
    holds({
      seconds: 1,
      async workload(cluster) {
        const kv = cluster.connect('n1')
        const batch = (count: number) =>
          range(count).map((id) => ({ type: 'put', key: `${id}`, value: LARGE }) as const)
        await kv.batch(batch(3), { ack: 'all' })
        expect(await cluster.connect('n3').scan().toArray()).toHaveLength(3)
        await expect(kv.batch(batch(5))).rejects.toMatchObject({ code: 'ERR_BATCH_TOO_LARGE' })
      },
    }))
})

it('keeps a held link that buffers a large value', async () => {
  const { counts } = await holds({
    seconds: 1,
    async workload(cluster) {
      const kv = cluster.connect('n1')
      await kv.put('first', 1, { ack: 'all' })
      const release = cluster.hold('n1', 'n2')
      await kv.put('large', LARGE)
      await cluster.sleep(500)
      release()
    },
  })
  expect(counts.queueFull ?? 0).toBe(0)
})

it('accepts a counter at the key of an expired value that cannot be collected yet', () =>
  holds({
    seed: 1,
    seconds: 1,
    async workload(cluster) {
      const kv = cluster.connect('n1')
      await cluster.sleep(2_000)
      cluster.crash('n3')
      await kv.put('k', 3, { ttl: 1_200 })
      await cluster.sleep(1_500)
      await kv.counter('k').add(1)
      await cluster.sleep(6_000)
      expect(await kv.get('k')).toBe(1)
    },
  }))

describe('a client that was given one node', () => {
  it.each([1, 2, 3])('fails over to a member that it has discovered, with seed %i', async (seed) => {
    await holds({
      seed,
      seconds: 1,
      async workload(cluster) {
        const kv = cluster.connect('n1')
        await kv.put('a', 1, { ack: 'all' })
        cluster.crash('n1')
        expect(await kv.get('a')).toBe(1)
      },
    })
  })

  it('stays on the side of its node during a partition, even for agreed calls', () =>
    holds({
      seconds: 1,
      async workload(cluster) {
        const kv = cluster.connect('n3')
        await cluster.sleep(5_000)
        await kv.put('lock', 1, { agree: true })
        await cluster.sleep(15_000)
        cluster.partition(['n1', 'n2'], ['n3'])
        await cluster.sleep(10_000)
        await expect(kv.put('lock', 2, { agree: true })).rejects.toMatchObject({ code: 'ERR_NO_MAJORITY' })
        expect(kv.node).toBe('n3')
      },
    }))
})
